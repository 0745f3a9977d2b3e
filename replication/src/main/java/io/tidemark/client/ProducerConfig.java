package io.tidemark.client;

import io.tidemark.log.Compression;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The immutable configuration of a {@link Producer}. Create one with {@link #builder()}.
 *
 * @param acks the required acknowledgement; default ALL
 * @param deliveryTimeout the maximum time from a send to its completion, including retries; default 2 min
 * @param linger how long a batch waits for more records; default 0, because batches also fill while five are in flight
 * @param batchBytes the maximum size of a batch, and so of a record with its overhead; default 64 KiB
 * @param bufferBytes the memory for incomplete sends; default 32 MiB
 * @param blockTimeout how long a send may block for memory or a topic's first metadata; default 60 s
 * @param idempotent whether retried batches are deduplicated; applies only with acks ALL; default true
 * @param compression the codec, applied on the client thread; default NONE. A batch that would not shrink is sent
 *     uncompressed. SNAPPY, LZ4 and ZSTD need their libraries on producers, brokers and consumers
 */
public record ProducerConfig(
        Acks acks,
        Duration deliveryTimeout,
        Duration linger,
        int batchBytes,
        long bufferBytes,
        Duration blockTimeout,
        boolean idempotent,
        Compression compression) {
    /** Returns a builder with default values. */
    public static Builder builder() {
        return new Builder();
    }

    /** Builds the configuration. Not thread-safe. */
    public static final class Builder {
        private Acks acks = Acks.ALL;
        private Duration deliveryTimeout = Duration.ofMinutes(2);
        private Duration linger = Duration.ZERO;
        private int batchBytes = 64 * 1024;
        private long bufferBytes = 32L * 1024 * 1024;
        private Duration blockTimeout = Duration.ofSeconds(60);
        private boolean idempotent = true;
        private Compression compression = Compression.NONE;

        private Builder() {}

        /** Sets the required acknowledgement. Default {@link Acks#ALL}. */
        public Builder acks(Acks value) {
            acks = value;
            return this;
        }

        /** Sets the maximum time from a send to its completion, including retries. Default 2 min. */
        public Builder deliveryTimeout(Duration value) {
            deliveryTimeout = value;
            return this;
        }

        /** Sets how long a batch waits for more records. Default 0. */
        public Builder linger(Duration value) {
            linger = value;
            return this;
        }

        /** Sets the maximum size of a batch, and so of a record with its overhead: 1 KiB to 8 MiB, default 64 KiB. */
        public Builder batchBytes(int value) {
            batchBytes = value;
            return this;
        }

        /** Sets the memory for incomplete sends: at least one batch, default 32 MiB. */
        public Builder bufferBytes(long value) {
            bufferBytes = value;
            return this;
        }

        /** Sets how long a send may block for memory or a topic's first metadata. Default 60 s. */
        public Builder blockTimeout(Duration value) {
            blockTimeout = value;
            return this;
        }

        /** Sets whether retried batches are deduplicated. Applies only with {@link Acks#ALL}; default true. */
        public Builder idempotent(boolean value) {
            idempotent = value;
            return this;
        }

        /** Sets the compression codec. Default {@code NONE}. */
        public Builder compression(Compression value) {
            compression = value;
            return this;
        }

        /**
         * Validates the values and returns the configuration.
         *
         * @throws IllegalArgumentException listing every invalid value
         */
        public ProducerConfig build() {
            List<String> problems = new ArrayList<>();
            if (deliveryTimeout.isNegative()) {
                problems.add("deliveryTimeout=" + deliveryTimeout + ", allowed: zero or more");
            }
            if (linger.isNegative()) {
                problems.add("linger=" + linger + ", allowed: zero or more");
            }
            if (batchBytes < 1024 || batchBytes > 8 * 1024 * 1024) {
                problems.add("batchBytes=" + batchBytes + ", allowed: 1 KiB to 8 MiB");
            }
            if (bufferBytes < batchBytes) {
                problems.add("bufferBytes=" + bufferBytes + ", allowed: batchBytes or more");
            }
            if (blockTimeout.isNegative()) {
                problems.add("blockTimeout=" + blockTimeout + ", allowed: zero or more");
            }
            if (!problems.isEmpty()) {
                throw new IllegalArgumentException("ProducerConfig: " + String.join("; ", problems));
            }
            return new ProducerConfig(
                    acks, deliveryTimeout, linger, batchBytes, bufferBytes, blockTimeout, idempotent, compression);
        }
    }
}
