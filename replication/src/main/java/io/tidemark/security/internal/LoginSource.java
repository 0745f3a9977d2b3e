package io.tidemark.security.internal;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.security.SecurityConfig;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The configured login for outgoing connections, whose password may be rotated. Thread-safe. */
public final class LoginSource {
    private static final Logger LOG = LoggerFactory.getLogger(LoginSource.class);

    private final SecurityConfig config;
    private volatile ScramLogin current;
    private boolean hasWarned;

    /** Reads the password, or throws {@link IllegalArgumentException}. */
    LoginSource(SecurityConfig config) {
        this.config = config;
        this.current = read(config);
    }

    /** Returns a client's logins, which read the password for each connection, or null if it does not log in. */
    public static @Nullable Supplier<ScramLogin> ofClient(SecurityConfig config) {
        if (config.protocol().usesSasl()) {
            return new LoginSource(config)::reload;
        }
        if (config.username().isPresent()) {
            throw new IllegalArgumentException("a login is configured, but security.protocol=" + config.protocol()
                    + " would not use it; set SASL_SSL or SASL_PLAINTEXT, or remove the login");
        }
        return null;
    }

    /** Does not block. */
    public ScramLogin current() {
        return current;
    }

    /** Reads the password again. Keeps the previous one if that fails. */
    synchronized ScramLogin reload() {
        try {
            ScramLogin latest = read(config);
            hasWarned = false;
            if (!latest.hasSamePassword(current)) {
                current = latest;
            }
        } catch (IllegalArgumentException e) {
            if (!hasWarned) {
                LOG.warn("keeping the previous password: {}", e.getMessage());
            }
            hasWarned = true;
        }
        return current;
    }

    private static ScramLogin read(SecurityConfig config) {
        try {
            return new ScramLogin(
                    config.username().orElseThrow(),
                    config.password().orElseThrow().reveal().toCharArray());
        } catch (CoordinationException e) {
            throw new IllegalArgumentException("sasl.password cannot be used: " + e.getMessage(), e);
        }
    }
}
