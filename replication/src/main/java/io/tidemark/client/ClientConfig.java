package io.tidemark.client;

import io.tidemark.coordination.CoordinationSecurity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The immutable configuration of a {@link Client}. Create one with {@link #builder()}.
 *
 * @param connectTimeout the maximum time to reach the first broker; default 10 s
 * @param requestTimeout the maximum wait for a reply or an {@link Admin} call; default 30 s
 * @param coordinationSecurity credentials and TLS settings for looking up brokers in the coordination service; default:
 *     neither
 */
public record ClientConfig(
        Duration connectTimeout, Duration requestTimeout, CoordinationSecurity coordinationSecurity) {
    /** Returns a builder with default values. */
    public static Builder builder() {
        return new Builder();
    }

    /** Builds the configuration. Not thread-safe. */
    public static final class Builder {
        private Duration connectTimeout = Duration.ofSeconds(10);
        private Duration requestTimeout = Duration.ofSeconds(30);
        private CoordinationSecurity coordinationSecurity = CoordinationSecurity.none();

        private Builder() {}

        /** Sets the maximum time to reach the first broker. Must be positive; default 10 s. */
        public Builder connectTimeout(Duration value) {
            connectTimeout = value;
            return this;
        }

        /** Sets the maximum wait for a reply or an {@link Admin} call. Must be positive; default 30 s. */
        public Builder requestTimeout(Duration value) {
            requestTimeout = value;
            return this;
        }

        /** Sets the credentials and TLS settings for the coordination service. Default: neither. */
        public Builder coordinationSecurity(CoordinationSecurity value) {
            coordinationSecurity = value;
            return this;
        }

        /**
         * Validates the values and returns the configuration.
         *
         * @throws IllegalArgumentException listing every invalid value
         */
        public ClientConfig build() {
            List<String> problems = new ArrayList<>();
            if (connectTimeout.isNegative() || connectTimeout.isZero()) {
                problems.add("connectTimeout=" + connectTimeout + ", allowed: above zero");
            }
            if (requestTimeout.isNegative() || requestTimeout.isZero()) {
                problems.add("requestTimeout=" + requestTimeout + ", allowed: above zero");
            }
            if (!problems.isEmpty()) {
                throw new IllegalArgumentException("ClientConfig: " + String.join("; ", problems));
            }
            return new ClientConfig(connectTimeout, requestTimeout, coordinationSecurity);
        }
    }
}
