package io.tidemark.coordination.postgres;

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
 */
record PostgresAddress(List<String> hosts, String database, String user, Location location) {
    private static final Pattern HOST = Pattern.compile("([\\w.-]+|\\[[0-9a-fA-F:.]+])(?::(\\d{1,5}))?");
    private static final Pattern PATH = Pattern.compile("/([^/]+)(?:/(.+?))??/?");
    private static final int DEFAULT_PORT = 5432;
    private static final int PORT_MAX = 65_535;
    private static final int HOSTS_MAX = 16;

    static PostgresAddress parse(URI uri) {
        String authority = Objects.requireNonNullElse(uri.getRawAuthority(), "");
        if (authority.indexOf('@') >= 0) {
            throw invalid(
                    "it contains credentials; remove the part before the '@', and give them in a credentials file");
        }
        List<String> hosts = Stream.of(authority.split(",", -1))
                .map(PostgresAddress::host)
                .distinct()
                .toList();
        if (hosts.size() > HOSTS_MAX) {
            throw invalid("it has more than " + HOSTS_MAX + " hosts");
        }
        Matcher path = PATH.matcher(uri.getPath());
        if (!path.matches()) {
            throw invalid("it names no database");
        }
        Map<String, String> options = options(uri);
        return new PostgresAddress(
                hosts,
                path.group(1),
                options.getOrDefault("user", ""),
                Location.of(options.getOrDefault("schema", ""), Objects.requireNonNullElse(path.group(2), "tidemark")));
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
        if (uri.getRawFragment() != null) {
            throw invalid("it contains a '#'");
        }
        for (String option :
                uri.getQuery() == null ? new String[0] : uri.getQuery().split("&", -1)) {
            String[] parts = option.split("=", 2);
            if (!option.matches("(schema|user)=.+") || options.put(parts[0], parts[1]) != null) {
                throw invalid("its only options are schema=NAME and user=NAME, once each; give a password in a"
                        + " credentials file, and TLS in the tls settings");
            }
        }
        return options;
    }

    private static IllegalArgumentException invalid(String why) {
        return new IllegalArgumentException(
                "invalid PostgreSQL URI: " + why + "; use postgresql://HOST:5432,HOST:5432/DATABASE/CLUSTER");
    }
}
