package io.tidemark.coordination.postgres;

import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.internal.TlsCache;
import io.tidemark.coordination.postgres.internal.DriverSockets;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the primary among the hosts of a URI. The client stays with a host for as long as that one is writable and
 * replies. Otherwise it asks all hosts, because it cannot tell which of two primaries has the cluster's data.
 */
final class Hosts implements Connector {
    /** A silent host must leave time for the others. */
    private static final int SEARCH_TIMEOUT_S = 2;

    private final PostgresAddress address;
    private final CoordinationConfig config;
    private final CoordinationSecurity security;
    private final Optional<TlsCache> tls;
    private volatile @Nullable String primary;

    Hosts(PostgresAddress address, CoordinationConfig config, CoordinationSecurity security) {
        this.address = address;
        this.config = config;
        this.security = security;
        this.tls = security.tls().map(TlsCache::new);
        if (tls.isPresent() && address.properties().containsKey("sslrootcert")) {
            throw new IllegalArgumentException(
                    "the PostgreSQL URI has sslrootcert, and there are tls settings; remove one");
        }
        security.credentials().ifPresent(credentials -> {
            if (credentials.method() != Credentials.Method.PASSWORD) {
                throw new IllegalArgumentException("PostgreSQL needs credentials with method=password, also for SCRAM");
            }
            if (!address.user().isEmpty() && !address.user().equals(credentials.user())) {
                throw new IllegalArgumentException(
                        "the PostgreSQL URI and the credentials name different users; remove user= from the URI");
            }
        });
    }

    @Override
    public void connect(Link link) {
        String known = address.hosts().size() == 1 ? address.hosts().get(0) : primary;
        try {
            connect(link, known == null ? search(link) : known);
        } catch (CoordinationException unusable) {
            suspect();
            throw unusable;
        }
    }

    private String search(Link link) {
        // Keyed by the server's identity, because two hosts may be proxies of one server.
        Map<String, String> writable = new LinkedHashMap<>();
        List<CoordinationException> failures = new ArrayList<>();
        for (String host : address.hosts()) {
            try {
                connect(link, host);
                writable.putIfAbsent(link.server(), host);
            } catch (CoordinationException unusable) {
                failures.add(unusable);
            } finally {
                link.release();
            }
        }
        if (writable.size() > 1) {
            throw new CoordinationException("several PostgreSQL servers are writable: hosts=" + writable.values()
                    + "; stop the former primary, or make it a standby");
        }
        if (writable.isEmpty()) {
            List<CoordinationException> rejections =
                    failures.stream().filter(SqlErrors::isRejection).toList();
            throw 2 * rejections.size() >= failures.size()
                    ? rejections.get(0)
                    : new ConnectionLostException(
                            failures.stream().map(Throwable::getMessage).collect(Collectors.joining(" | ")));
        }
        String found = writable.values().iterator().next();
        primary = found;
        return found;
    }

    private void connect(Link link, String host) {
        String url = "jdbc:postgresql://" + host + "/" + URLEncoder.encode(address.database(), StandardCharsets.UTF_8);
        var sockets = new DriverSockets.Settings(
                link::attach, tls.map(files -> files.get().context()).orElse(null));
        Properties properties = properties();
        link.open(host, () -> sockets.connect(url, properties));
    }

    private Properties properties() {
        long timeoutS = config.connectTimeout().plusMillis(999).toSeconds();
        String timeout = Long.toString(address.hosts().size() > 1 ? Math.min(timeoutS, SEARCH_TIMEOUT_S) : timeoutS);
        Properties properties = new Properties();
        properties.setProperty("ApplicationName", config.clientName());
        // PgBouncer would not pass on settings that the driver sends after the login.
        properties.setProperty("assumeMinServerVersion", "12");
        properties.setProperty("connectTimeout", timeout);
        properties.setProperty("socketTimeout", timeout);
        // Any other value, which DriverManager may supply, makes the driver connect on a thread of its own.
        properties.setProperty("loginTimeout", "0");
        properties.setProperty("socketFactory", DriverSockets.class.getName());
        properties.putAll(address.properties());
        if (tls.isPresent()) {
            properties.compute("sslmode", (name, mode) -> "verify-full".equals(mode) ? mode : "require");
            properties.setProperty("sslfactory", DriverSockets.class.getName());
        }
        if (!address.user().isEmpty()) {
            properties.setProperty("user", address.user());
        }
        security.credentials().ifPresent(credentials -> {
            properties.setProperty("user", credentials.user());
            properties.setProperty("password", credentials.password().reveal());
        });
        return properties;
    }

    @Override
    public void suspect() {
        primary = null;
    }

    @Override
    public String servers() {
        return String.join(",", address.hosts());
    }
}
