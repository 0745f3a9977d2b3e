package io.tidemark.coordination.postgres;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.postgresql.ssl.DefaultJavaSSLFactory;

/** Translates the parameters of a URI, which have libpq's or the JDBC driver's names, to the driver's properties. */
final class UriParameters {
    private static final Map<String, Property> PROPERTIES = Map.of(
            "ssl", new Property("ssl", "true|false"),
            "currentSchema", new Property("currentSchema", ".+"),
            "sslmode", new Property("sslmode", "disable|allow|prefer|require|verify-ca|verify-full"),
            "sslrootcert", new Property("sslrootcert", ".+"),
            "sslnegotiation", new Property("sslNegotiation", "postgres|direct"),
            "channel_binding", new Property("channelBinding", "disable|prefer|require"),
            "gssencmode", new Property("gssEncMode", "disable|prefer|require"),
            "options", new Property("options", ".+"),
            "application_name", new Property("ApplicationName", ".+"));

    /** Hints for other clients, and what this one decides itself. None affects security or the place of the tables. */
    private static final Pattern IGNORED = Pattern.compile("connect_timeout|target_session_attrs|keepalives\\w*"
            + "|client_encoding|pgbouncer|connection_limit|pool_timeout|supa|uselibpqcompat"
            + "|(connect|login|socket)Timeout|targetServerType|loadBalanceHosts|hostRecheckSeconds|tcpKeepAlive"
            + "|prepareThreshold|preparedStatementCache\\w+|reWriteBatchedInserts|stringtype|assumeMinServerVersion");

    private record Property(String name, String values) {}

    private UriParameters() {}

    static Map<String, String> toProperties(Map<String, String> parameters) {
        Map<String, String> properties = new HashMap<>();
        parameters.forEach((name, value) -> {
            if (IGNORED.matcher(name).matches()) {
                return;
            }
            Property known = find(name);
            if (!value.matches(known.values())) {
                throw PostgresAddress.invalid(name + " must be " + known.values());
            }
            if (properties.put(known.name(), value) != null) {
                throw PostgresAddress.invalid("it has two spellings of " + known.name());
            }
        });
        // libpq would verify nothing, and so send the password to anyone. This is what the JDBC driver does.
        if ("true".equals(properties.remove("ssl"))) {
            properties.putIfAbsent("sslmode", "verify-full");
        }
        chooseTrust(properties);
        return Map.copyOf(properties);
    }

    private static Property find(String name) {
        return PROPERTIES.entrySet().stream()
                .filter(known ->
                        known.getKey().equals(name) || known.getValue().name().equals(name))
                .map(Map.Entry::getValue)
                .findAny()
                .orElseThrow(() -> PostgresAddress.invalid("the parameter " + name
                        + " is none of schema, user, password and " + new TreeSet<>(PROPERTIES.keySet())
                        + "; a client certificate belongs in the tls settings"));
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
