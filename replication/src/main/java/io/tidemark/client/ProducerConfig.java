package io.tidemark.client;

import io.tidemark.client.internal.ClientSetting;
import io.tidemark.log.Compression;
import io.tidemark.wire.TransactionRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * The immutable configuration of a {@link Producer}. Create one with {@link #builder()}.
 *
 * <p>The methods of {@link Builder} describe the settings. The manual's page {@code docs/reference/config.md} has
 * their keys.
 *
 * @param batchGrowth whether a partition with a backlog gets batches of up to 16 times {@code batchBytes}; true
 *     unless {@link Builder#batchBytes} was called
 */
public record ProducerConfig(
        Acks acks,
        Duration deliveryTimeout,
        Duration linger,
        int batchBytes,
        long bufferBytes,
        Duration blockTimeout,
        boolean idempotent,
        Compression compression,
        int retries,
        @Nullable Partitioner partitioner,
        boolean batchGrowth,
        @Nullable String transactionalId,
        Duration transactionTimeout) {

    /** Rejects null values. {@link Builder#build} also checks the ranges. */
    public ProducerConfig {
        Objects.requireNonNull(acks, "acks");
        Objects.requireNonNull(deliveryTimeout, "deliveryTimeout");
        Objects.requireNonNull(linger, "linger");
        Objects.requireNonNull(blockTimeout, "blockTimeout");
        Objects.requireNonNull(compression, "compression");
        Objects.requireNonNull(transactionTimeout, "transactionTimeout");
    }

    /** Returns a builder with default values. */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Reads a configuration from Kafka's keys, such as {@code linger.ms}. Other keys are ignored, so that one
     * file can configure a client, a producer and a consumer.
     *
     * @throws IllegalArgumentException listing every invalid value, misspelled key and unsupported security key
     */
    public static ProducerConfig from(Properties properties) {
        final ClientProperties source = new ClientProperties(properties);
        final Builder builder = builder();
        source.choice(
                ClientSetting.ACKS.key(),
                Map.of(
                        "0",
                        Acks.NONE,
                        "none",
                        Acks.NONE,
                        "1",
                        Acks.LEADER,
                        "leader",
                        Acks.LEADER,
                        "-1",
                        Acks.ALL,
                        "all",
                        Acks.ALL),
                builder::acks);
        source.millis(ClientSetting.DELIVERY_TIMEOUT.key(), builder::deliveryTimeout);
        source.millis(ClientSetting.LINGER.key(), builder::linger);
        source.millis(ClientSetting.BLOCK_TIMEOUT.key(), builder::blockTimeout);
        source.text(ClientSetting.BATCH_BYTES.key(), text -> builder.batchBytes(Integer.parseInt(text)));
        source.text(ClientSetting.BUFFER_BYTES.key(), text -> builder.bufferBytes(Long.parseLong(text)));
        source.text(ClientSetting.RETRIES.key(), text -> builder.retries(Integer.parseInt(text)));
        source.choice(ClientSetting.IDEMPOTENT.key(), Map.of("true", true, "false", false), builder::idempotent);
        final Map<String, Compression> codecs = new HashMap<>();
        for (Compression codec : Compression.values()) {
            codecs.put(codec.name().toLowerCase(Locale.ROOT), codec);
        }
        // Kafka 0.8 also numbered its codecs.
        codecs.putAll(
                Map.of("0", Compression.NONE, "1", Compression.GZIP, "2", Compression.SNAPPY, "3", Compression.LZ4));
        source.choice(ClientSetting.COMPRESSION.key(), codecs, builder::compression);
        source.instance(ClientSetting.PARTITIONER.key(), Partitioner.class, builder::partitioner);
        source.text(
                ClientSetting.TRANSACTIONAL_ID.key(), text -> builder.transactionalId(text.isEmpty() ? null : text));
        source.millis(ClientSetting.TRANSACTION_TIMEOUT.key(), builder::transactionTimeout);
        return builder.build(source.problems());
    }

    /** Builds the configuration. Not thread-safe. */
    public static final class Builder {
        private Acks acks = ClientSetting.ACKS.defaultValue();
        private Duration deliveryTimeout = ClientSetting.DELIVERY_TIMEOUT.defaultValue();
        private Duration linger = ClientSetting.LINGER.defaultValue();
        private int batchBytes = ClientSetting.BATCH_BYTES.defaultValue();
        private long bufferBytes = ClientSetting.BUFFER_BYTES.defaultValue();
        private Duration blockTimeout = ClientSetting.BLOCK_TIMEOUT.defaultValue();
        private boolean idempotent = ClientSetting.IDEMPOTENT.defaultValue();
        private boolean batchGrowth = true;
        private Compression compression = ClientSetting.COMPRESSION.defaultValue();
        private int retries = ClientSetting.RETRIES.defaultValue();
        private @Nullable Partitioner partitioner;
        private @Nullable String transactionalId;
        private Duration transactionTimeout = ClientSetting.TRANSACTION_TIMEOUT.defaultValue();

        private Builder() {}

        /** Sets the required acknowledgement. Default {@link Acks#ALL}. */
        public Builder acks(Acks value) {
            acks = Objects.requireNonNull(value, "acks");
            return this;
        }

        /** Sets the maximum time from a send to its completion, including retries. Default 2 min. */
        public Builder deliveryTimeout(Duration value) {
            deliveryTimeout = Objects.requireNonNull(value, "deliveryTimeout");
            return this;
        }

        /** Sets how long a batch waits for more records, capped at half the delivery timeout. Default 0. */
        public Builder linger(Duration value) {
            linger = Objects.requireNonNull(value, "linger");
            return this;
        }

        /**
         * Sets the size of a batch, which only a single record may exceed: 1 KiB to 8 MiB. By default it is 64 KiB, or
         * up to 1 MiB while a partition has a backlog.
         */
        public Builder batchBytes(int value) {
            batchBytes = value;
            batchGrowth = false;
            return this;
        }

        /** Sets the memory for incomplete sends: at least one batch, default 32 MiB. */
        public Builder bufferBytes(long value) {
            bufferBytes = value;
            return this;
        }

        /** Sets how long a send may block for memory or a topic's first metadata. Default 60 s. */
        public Builder blockTimeout(Duration value) {
            blockTimeout = Objects.requireNonNull(value, "blockTimeout");
            return this;
        }

        /** Sets whether retried batches are deduplicated. Applies only with {@link Acks#ALL}; default true. */
        public Builder idempotent(boolean value) {
            idempotent = value;
            return this;
        }

        /** Sets the compression codec. Default {@code NONE}. */
        public Builder compression(Compression value) {
            compression = Objects.requireNonNull(value, "compression");
            return this;
        }

        /**
         * Limits how often a failed batch is sent again; its records then fail as at the delivery timeout. Waiting for
         * a leader or a connection is not an attempt. Default: no limit.
         */
        public Builder retries(int value) {
            retries = value;
            return this;
        }

        /** Sets the partitioner for records that name no partition, or null for the default rules. */
        public Builder partitioner(@Nullable Partitioner value) {
            partitioner = value;
            return this;
        }

        /** Sets the name under which the producer runs transactions: 1 to 1,024 characters, or null for none. */
        public Builder transactionalId(@Nullable String value) {
            transactionalId = value;
            return this;
        }

        /** Sets the time after which the brokers abort an open transaction: 1 ms to 24 h, default 60 s. */
        public Builder transactionTimeout(Duration value) {
            transactionTimeout = Objects.requireNonNull(value, "transactionTimeout");
            return this;
        }

        /**
         * Validates the values and returns the configuration.
         *
         * @throws IllegalArgumentException listing every invalid value
         */
        public ProducerConfig build() {
            return build(new ArrayList<>());
        }

        private ProducerConfig build(List<String> problems) {
            if (deliveryTimeout.isNegative()) {
                problems.add("deliveryTimeout=" + deliveryTimeout + ", allowed: zero or more");
            }
            if (linger.isNegative()) {
                problems.add("linger=" + linger + ", allowed: zero or more");
            }
            ClientSetting.check(ClientSetting.BATCH_BYTES, batchBytes, problems);
            if (bufferBytes < batchBytes) {
                problems.add("bufferBytes=" + bufferBytes + ", allowed: batchBytes or more");
            }
            if (blockTimeout.isNegative()) {
                problems.add("blockTimeout=" + blockTimeout + ", allowed: zero or more");
            }
            if (retries < 0) {
                problems.add("retries=" + retries + ", allowed: zero or more");
            }
            checkTransactions(problems);
            if (!problems.isEmpty()) {
                throw new IllegalArgumentException("ProducerConfig: " + String.join("; ", problems));
            }
            return new ProducerConfig(
                    acks,
                    deliveryTimeout,
                    linger,
                    batchBytes,
                    bufferBytes,
                    blockTimeout,
                    idempotent,
                    compression,
                    retries,
                    partitioner,
                    batchGrowth,
                    transactionalId,
                    transactionTimeout);
        }

        private void checkTransactions(List<String> problems) {
            if (transactionalId != null
                    && (transactionalId.isEmpty() || transactionalId.length() > TransactionRequest.ID_LENGTH_MAX)) {
                problems.add("transactionalId has " + transactionalId.length() + " characters, allowed: 1 to "
                        + TransactionRequest.ID_LENGTH_MAX);
            }
            if (transactionalId != null && (acks != Acks.ALL || !idempotent)) {
                problems.add(
                        "acks=" + acks + ", idempotent=" + idempotent + ", but a transactionalId needs ALL and true");
            }
            ClientSetting.check(ClientSetting.TRANSACTION_TIMEOUT, transactionTimeout, problems);
        }
    }
}
