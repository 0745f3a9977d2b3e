package io.tidemark.coordination.postgres;

import io.tidemark.coordination.internal.UriLogin;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A parsed {@code postgresql://} URI. No error quotes the URI, because users paste connection strings with passwords.
 *
 * @param hosts each with its port, in the order in which they are tried
 * @param user the role to use if there are no credentials; empty for the name of the operating system's user
 * @param properties for the driver
 */
record PostgresAddress(
        List<String> hosts, String database, String user, Location location, Map<String, String> properties) {
    private static final Pattern HOST = Pattern.compile("([\\w.-]+|\\[[0-9a-fA-F:.]+])(?::(\\d{1,5}))?");
    private static final Pattern PATH = Pattern.compile("/([^/]+)(?:/(.+?))??/?");
    private static final int DEFAULT_PORT = 5432;
    private static final int PORT_MAX = 65_535;
    private static final int HOSTS_MAX = 16;

    static PostgresAddress parse(UriLogin login) {
        URI uri = URI.create(login.uri());
        String authority = Objects.requireNonNullElse(uri.getRawAuthority(), "");
        List<String> hosts = Stream.of(authority.split(",", -1))
                .map(PostgresAddress::host)
                .distinct()
                .toList();
        if (hosts.size() > HOSTS_MAX) {
            throw invalid("it has more than " + HOSTS_MAX + " hosts");
        }
        Map<String, String> options = options(uri);
        String user = Objects.requireNonNullElse(options.remove("user"), "");
        String schema = Objects.requireNonNullElse(options.remove("schema"), "");
        // As in libpq, the default database has the user's name.
        Matcher path = PATH.matcher(uri.getPath().length() > 1 ? uri.getPath() : "/" + user);
        if (!path.matches()) {
            throw invalid("it names no database");
        }
        Location location = Location.of(schema, Objects.requireNonNullElse(path.group(2), "tidemark"));
        return new PostgresAddress(hosts, path.group(1), user, location, UriParameters.toProperties(options));
    }

    private static String host(String text) {
        Matcher host = HOST.matcher(text);
        int port = !host.matches() ? 0 : host.group(2) == null ? DEFAULT_PORT : Integer.parseInt(host.group(2));
        if (port < 1 || port > PORT_MAX) {
            throw invalid("a host is missing, or is not NAME or NAME:PORT");
        }
        return host.group(1) + ":" + port;
    }

    private static Map<String, String> options(URI uri) {
        Map<String, String> options = new HashMap<>();
        for (String option :
                uri.getRawQuery() == null ? new String[0] : uri.getRawQuery().split("&", -1)) {
            String[] parts = option.split("=", 2);
            if (parts[1].isEmpty()) {
                throw invalid("a parameter has no value");
            }
            options.put(parts[0], UriLogin.decode(parts[1]));
        }
        return options;
    }

    static IllegalArgumentException invalid(String why) {
        return new IllegalArgumentException(
                "invalid PostgreSQL URI: " + why + "; use postgresql://HOST:5432,HOST:5432/DATABASE/CLUSTER");
    }
}
