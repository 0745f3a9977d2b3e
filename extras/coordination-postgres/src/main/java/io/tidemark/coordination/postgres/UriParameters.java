package io.tidemark.coordination.postgres;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.postgresql.ssl.DefaultJavaSSLFactory;

/** Translates the parameters of a URI, which have libpq's names, to properties of the JDBC driver. */
final class UriParameters {
    private static final Map<String, Property> PROPERTIES = Map.of(
            "sslmode", new Property("sslmode", "disable|allow|prefer|require|verify-ca|verify-full"),
            "sslrootcert", new Property("sslrootcert", ".+"),
            "sslnegotiation", new Property("sslNegotiation", "postgres|direct"),
            "channel_binding", new Property("channelBinding", "disable|prefer|require"),
            "gssencmode", new Property("gssEncMode", "disable|prefer|require"),
            "options", new Property("options", ".+"),
            "application_name", new Property("ApplicationName", ".+"));

    /** Hints for other clients, and what this one decides itself. None affects security or the place of the tables. */
    private static final Pattern IGNORED = Pattern.compile("connect_timeout|target_session_attrs|keepalives\\w*"
            + "|client_encoding|pgbouncer|connection_limit|pool_timeout|supa|uselibpqcompat");

    private record Property(String name, String values) {}

    private UriParameters() {}

    static Map<String, String> toProperties(Map<String, String> parameters) {
        Map<String, String> properties = new HashMap<>();
        parameters.forEach((name, value) -> {
            Property known = PROPERTIES.get(name);
            if (known != null && value.matches(known.values())) {
                properties.put(known.name(), value);
            } else if (known != null) {
                throw PostgresAddress.invalid(name + " must be " + known.values());
            } else if (name.equals("ssl") && value.equals("true")) {
                properties.putIfAbsent("sslmode", "require");
            } else if (!IGNORED.matcher(name).matches()) {
                throw PostgresAddress.invalid("it has a parameter other than schema, user, password and "
                        + new TreeSet<>(PROPERTIES.keySet()) + "; a client certificate belongs in the tls settings");
            }
        });
        chooseTrust(properties);
        return Map.copyOf(properties);
    }

    /** As in libpq, trusted certificates imply verification. The JDK's prove nothing without the host name. */
    private static void chooseTrust(Map<String, String> properties) {
        String mode = properties.getOrDefault("sslmode", "require");
        String roots = properties.getOrDefault("sslrootcert", mode.equals("verify-full") ? "system" : "");
        if (roots.equals("system")) {
            properties.put("sslmode", "verify-full");
            properties.put("sslfactory", DefaultJavaSSLFactory.class.getName());
        } else if (!roots.isEmpty() && mode.equals("require")) {
            properties.put("sslmode", "verify-ca");
        }
    }
}
