package io.tidemark.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The immutable configuration of a {@link Consumer}. Create one with {@link #builder()}.
 *
 * @param fetchMaxBytes the maximum bytes per fetch and partition; a larger single batch is still returned; default 1
 *     MiB
 * @param fetchMaxWait how long a broker waits for new records before it sends an empty reply; default 500 ms
 */
public record ConsumerConfig(int fetchMaxBytes, Duration fetchMaxWait) {
    /** Returns a builder with default values. */
    public static Builder builder() {
        return new Builder();
    }

    /** Builds the configuration. Not thread-safe. */
    public static final class Builder {
        private int fetchMaxBytes = 1024 * 1024;
        private Duration fetchMaxWait = Duration.ofMillis(500);

        private Builder() {}

        /**
         * Sets the maximum bytes per fetch and partition: 1 KiB to 8 MiB, default 1 MiB. A larger single batch is still
         * returned.
         */
        public Builder fetchMaxBytes(int value) {
            fetchMaxBytes = value;
            return this;
        }

        /** Sets how long a broker waits for new records before it sends an empty reply: 0 to 1 min, default 500 ms. */
        public Builder fetchMaxWait(Duration value) {
            fetchMaxWait = value;
            return this;
        }

        /**
         * Validates the values and returns the configuration.
         *
         * @throws IllegalArgumentException listing every invalid value
         */
        public ConsumerConfig build() {
            List<String> problems = new ArrayList<>();
            if (fetchMaxBytes < 1024 || fetchMaxBytes > 8 * 1024 * 1024) {
                problems.add("fetchMaxBytes=" + fetchMaxBytes + ", allowed: 1 KiB to 8 MiB");
            }
            if (fetchMaxWait.isNegative() || fetchMaxWait.toSeconds() > 60) {
                problems.add("fetchMaxWait=" + fetchMaxWait + ", allowed: zero to one minute");
            }
            if (!problems.isEmpty()) {
                throw new IllegalArgumentException("ConsumerConfig: " + String.join("; ", problems));
            }
            return new ConsumerConfig(fetchMaxBytes, fetchMaxWait);
        }
    }
}
