package io.tidemark.client;

import io.tidemark.client.internal.ClientSetting;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.security.SecurityConfig;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;

/**
 * The immutable configuration of a {@link Client}. Create one with {@link #builder()}.
 *
 * <p>The methods of {@link Builder} describe the settings. The manual's page {@code docs/reference/config.md} has
 * their keys.
 *
 * @param coordinationSecurity credentials and TLS settings for looking up brokers in the coordination service; default:
 *     neither
 * @param security the security settings for connections to brokers; default: none
 */
public record ClientConfig(
        Duration connectTimeout,
        Duration requestTimeout,
        CoordinationSecurity coordinationSecurity,
        SecurityConfig security,
        long prefetchBytes,
        Duration idleYield) {
    /** Rejects null values and an invalid {@code idleYield}. {@link Builder#build} also checks the other ranges. */
    public ClientConfig {
        Objects.requireNonNull(connectTimeout, "connectTimeout");
        Objects.requireNonNull(requestTimeout, "requestTimeout");
        Objects.requireNonNull(coordinationSecurity, "coordinationSecurity");
        Objects.requireNonNull(security, "security");
        final List<String> problems = new ArrayList<>();
        ClientSetting.check(ClientSetting.IDLE_YIELD, Objects.requireNonNull(idleYield, "idleYield"), problems);
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException("ClientConfig: " + problems.get(0));
        }
    }

    /** Returns a builder with default values. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Reads a configuration from Kafka's keys, such as {@code request.timeout.ms}. One file can configure a client, a
     * producer and a consumer; keys that none of them reads are ignored with a warning.
     *
     * @throws IllegalArgumentException listing every invalid value, misspelled key and unsupported security key
     */
    public static ClientConfig from(Properties properties) {
        final ClientProperties source = new ClientProperties(properties);
        final Builder builder = builder();
        source.millis(ClientSetting.CONNECT_TIMEOUT.key(), builder::connectTimeout);
        source.millis(ClientSetting.REQUEST_TIMEOUT.key(), builder::requestTimeout);
        source.text(ClientSetting.PREFETCH_BYTES.key(), text -> builder.prefetchBytes(Long.parseLong(text)));
        source.text(
                ClientSetting.IDLE_YIELD.key(),
                text -> builder.idleYield(Duration.of(Long.parseLong(text), ChronoUnit.MICROS)));
        final Map<String, String> security = new HashMap<>();
        for (String name : CoordinationSecurity.SETTINGS) {
            source.text("coordination." + name, text -> security.put(name, text));
        }
        try {
            builder.coordinationSecurity(CoordinationSecurity.from(security));
        } catch (IllegalArgumentException e) {
            source.problems().add("coordination security: " + e.getMessage());
        }
        try {
            builder.security(SecurityConfig.from(source.normalized()));
        } catch (IllegalArgumentException e) {
            source.problems().add(String.valueOf(e.getMessage()));
        }
        final ClientConfig config = builder.build(source.problems());
        source.warnOfUnread();
        return config;
    }

    /** Returns the sorted properties keys that {@link #from} reads. */
    public static Set<String> keys() {
        final Set<String> keys = new TreeSet<>(SecurityConfig.KEYS);
        ClientSetting.all().stream()
                .filter(setting -> setting.section().equals(ClientSetting.CLIENT))
                .forEach(setting -> keys.add(setting.key()));
        CoordinationSecurity.SETTINGS.forEach(name -> keys.add("coordination." + name));
        return keys;
    }

    /** Builds the configuration. Not thread-safe. */
    public static final class Builder {
        private Duration connectTimeout = ClientSetting.CONNECT_TIMEOUT.defaultValue();
        private Duration requestTimeout = ClientSetting.REQUEST_TIMEOUT.defaultValue();
        private CoordinationSecurity coordinationSecurity = CoordinationSecurity.none();
        private SecurityConfig security = SecurityConfig.none();
        private long prefetchBytes = ClientSetting.PREFETCH_BYTES.defaultValue();
        private Duration idleYield = ClientSetting.IDLE_YIELD.defaultValue();

        private Builder() {}

        /** Sets the maximum time to reach the first broker. Must be positive; default 10 s. */
        public Builder connectTimeout(Duration value) {
            connectTimeout = Objects.requireNonNull(value, "connectTimeout");
            return this;
        }

        /** Sets the maximum wait for a reply or an {@link Admin} call. Must be positive; default 30 s. */
        public Builder requestTimeout(Duration value) {
            requestTimeout = Objects.requireNonNull(value, "requestTimeout");
            return this;
        }

        /** Sets the credentials and TLS settings for the coordination service. Default: neither. */
        public Builder coordinationSecurity(CoordinationSecurity value) {
            coordinationSecurity = Objects.requireNonNull(value, "coordinationSecurity");
            return this;
        }

        /** Sets the security settings for connections to brokers. Default: none, or an embedding broker's own. */
        public Builder security(SecurityConfig value) {
            security = Objects.requireNonNull(value, "security");
            return this;
        }

        /**
         * Sets the heap for records that the client's consumers have fetched or requested. A larger batch is still
         * fetched, alone. Default: 1/32 of the maximum heap, from 4 to 64 MiB.
         */
        public Builder prefetchBytes(long value) {
            prefetchBytes = value;
            return this;
        }

        /**
         * Sets how long the client's thread, and a caller that waits for a send's future, yield before they park. This
         * lowers latency and costs processor time. 0 to 1 ms; default 0, or an embedding broker's own setting.
         */
        public Builder idleYield(Duration value) {
            idleYield = Objects.requireNonNull(value, "idleYield");
            return this;
        }

        /**
         * Validates the values and returns the configuration.
         *
         * @throws IllegalArgumentException listing every invalid value
         */
        public ClientConfig build() {
            return build(new ArrayList<>());
        }

        private ClientConfig build(List<String> problems) {
            if (connectTimeout.isNegative() || connectTimeout.isZero()) {
                problems.add("connectTimeout=" + connectTimeout + ", allowed: above zero");
            }
            if (requestTimeout.isNegative() || requestTimeout.isZero()) {
                problems.add("requestTimeout=" + requestTimeout + ", allowed: above zero");
            }
            ClientSetting.check(ClientSetting.PREFETCH_BYTES, prefetchBytes, problems);
            ClientSetting.check(ClientSetting.IDLE_YIELD, idleYield, problems);
            if (!problems.isEmpty()) {
                throw new IllegalArgumentException("ClientConfig: " + String.join("; ", problems));
            }
            return new ClientConfig(
                    connectTimeout, requestTimeout, coordinationSecurity, security, prefetchBytes, idleYield);
        }
    }
}
