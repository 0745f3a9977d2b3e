package io.tidemark.coordination.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.Secret;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A coordination URI, separated from its password. Code that receives a URI from a user calls {@link #of} first, and
 * then logs, stores and compares only {@link #uri}. Only PostgreSQL's URIs can have a password.
 *
 * @param uri for PostgreSQL, it has the scheme {@code postgresql}, and the user is a parameter
 * @param credentials empty if the URI had no password
 */
public record UriLogin(String uri, Optional<Credentials> credentials) {
    /** Includes mistyped URIs and other forms of connection strings, which must not reach a message either. */
    private static final Pattern CONNECTION_STRING =
            Pattern.compile("(?is)(?!local:)(\\s*(jdbc:)?postgres(ql)?:/.*|.*password=.*|[^/:]*:[^/]*@.*)");

    private static final String HOST = "(?:[\\w.-]+|\\[[\\w:.]+])?(?::\\d+)?";

    /** Strict after the login, so that a password with an unescaped delimiter is not taken for another part. */
    private static final Pattern POSTGRES = Pattern.compile("(?i)postgres(?:ql)?://"
            + "(?:(?<user>[^:/?]*)(?::(?<password>[^/?]*))?@)?"
            + "(?<place>" + HOST + "(?:," + HOST + "){0,99}(?:/[^?#@=]*)?)(?:\\?(?<query>[^#]*))?");

    private static final Pattern PARAMETER = Pattern.compile("password=.*|(?!.*(?i:password=))(user=.*|\\w+=[^@]*)");

    /** Returns whether a text may contain a database's password, whether or not it is a valid URI. */
    public static boolean isConnectionString(String text) {
        return CONNECTION_STRING.matcher(text).matches();
    }

    /**
     * Separates a URI. That of another back end stays as it is.
     *
     * @throws IllegalArgumentException if it is unclear which part is the password; the message quotes nothing
     */
    public static UriLogin of(String text) {
        if (!isConnectionString(text)) {
            return new UriLogin(text, Optional.empty());
        }
        Matcher parts = POSTGRES.matcher(text.strip());
        require(parts.matches(), "it is malformed, or a JDBC URL");
        Map<String, String> parameters = new LinkedHashMap<>();
        put(parameters, "user", parts.group("user"));
        put(parameters, "password", parts.group("password"));
        String query = parts.group("query");
        for (String parameter : query == null || query.isEmpty() ? new String[0] : query.split("&", -1)) {
            require(PARAMETER.matcher(parameter).matches(), "a parameter is malformed, or is another password");
            String[] pair = parameter.split("=", 2);
            put(parameters, pair[0], pair[1]);
        }
        Optional<Credentials> credentials = Optional.ofNullable(parameters.remove("password"))
                .filter(password -> !password.isEmpty())
                .map(password ->
                        Credentials.password(decode(parameters.getOrDefault("user", "")), Secret.of(decode(password))));
        String rest = parameters.entrySet().stream()
                .map(parameter -> parameter.getKey() + "=" + parameter.getValue())
                .collect(Collectors.joining("&"));
        return new UriLogin("postgresql://" + parts.group("place") + (rest.isEmpty() ? "" : "?" + rest), credentials);
    }

    private static void put(Map<String, String> parameters, String name, @Nullable String value) {
        require(value == null || parameters.put(name, value.replace("&", "%26")) == null, "give parameters once each");
    }

    /** Decodes a part of a URI. As in libpq, a {@code +} is not a space. */
    public static String decode(String part) {
        require(!part.matches("(?s).*%(?!\\p{XDigit}{2}).*"), "a % does not begin an escape");
        return URLDecoder.decode(part.replace("+", "%2B"), UTF_8);
    }

    private static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new IllegalArgumentException("not a coordination URI: " + otherwise
                    + "; use postgresql://USER:PASSWORD@NAME:PORT/DATABASE, and write / ? % in the password as"
                    + " %2F %3F %25, or give the password in a credentials file");
        }
    }

    /**
     * Returns the settings with this URI's credentials.
     *
     * @throws IllegalArgumentException if both have credentials
     */
    public CoordinationSecurity addTo(CoordinationSecurity security) {
        if (credentials.isPresent() && security.credentials().isPresent()) {
            throw new IllegalArgumentException(
                    "the coordination URI has a password, and credentials are set too; remove one");
        }
        return credentials.map(security::with).orElse(security);
    }

    /** Returns the URI with its password, for the back end alone. */
    public String reveal() {
        return credentials
                .map(login -> URLEncoder.encode(login.password().reveal(), UTF_8))
                .map(password -> uri + "&password=" + password.replace("+", "%20"))
                .orElse(uri);
    }
}
