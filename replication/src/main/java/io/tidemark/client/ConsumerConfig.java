package io.tidemark.client;

import io.tidemark.client.internal.ClientSetting;
import java.nio.charset.StandardCharsets;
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
 * The immutable configuration of a {@link Consumer}. Create one with {@link #builder()} or {@link #from(Properties)}.
 *
 * <p>The methods of {@link Builder} describe the settings. The manual's page {@code docs/reference/config.md} has
 * their keys.
 */
public record ConsumerConfig(
        int fetchMaxBytes,
        Duration fetchMaxWait,
        int maxPollRecords,
        OffsetReset autoOffsetReset,
        boolean readInPlace,
        @Nullable String groupId,
        @Nullable String groupInstanceId,
        Duration sessionTimeout,
        Duration heartbeatInterval,
        Duration maxPollInterval,
        boolean enableAutoCommit,
        Duration autoCommitInterval,
        ReadFrom readFrom,
        @Nullable String clientRack,
        IsolationLevel isolationLevel) {
    private static final int NAME_BYTES_MAX = 255;
    private static final int GROUP_POLL_RECORDS = 500;

    /** Returns a builder with default values. */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns a builder with the values of this configuration. */
    public Builder toBuilder() {
        Builder builder = builder();
        // A default stays one, so that it follows a change of the group id.
        if (maxPollRecords != defaultPollRecords(groupId)) {
            builder.maxPollRecords(maxPollRecords);
        }
        return builder.fetchMaxBytes(fetchMaxBytes)
                .fetchMaxWait(fetchMaxWait)
                .autoOffsetReset(autoOffsetReset)
                .readInPlace(readInPlace)
                .groupId(groupId)
                .groupInstanceId(groupInstanceId)
                .sessionTimeout(sessionTimeout)
                .heartbeatInterval(heartbeatInterval)
                .maxPollInterval(maxPollInterval)
                .enableAutoCommit(enableAutoCommit)
                .autoCommitInterval(autoCommitInterval)
                .readFrom(readFrom)
                .clientRack(clientRack)
                .isolationLevel(isolationLevel);
    }

    /** A member must process the records of a poll within {@code maxPollInterval}. */
    private static int defaultPollRecords(@Nullable String groupId) {
        return groupId == null ? Integer.MAX_VALUE : GROUP_POLL_RECORDS;
    }

    /**
     * Reads a configuration from Kafka's keys, such as {@code group.id}. Other keys are ignored, so that one file can
     * configure a client, a producer and a consumer.
     *
     * @throws IllegalArgumentException listing every invalid value, misspelled key and unsupported security key
     */
    public static ConsumerConfig from(Properties properties) {
        ClientProperties source = new ClientProperties(properties);
        Builder builder = builder();
        Map<String, Boolean> flags = Map.of("true", true, "false", false);
        Map<String, OffsetReset> policies =
                new HashMap<>(Map.of("smallest", OffsetReset.EARLIEST, "largest", OffsetReset.LATEST));
        for (OffsetReset policy : OffsetReset.values()) {
            policies.put(policy.name().toLowerCase(Locale.ROOT), policy);
        }
        source.text(ClientSetting.FETCH_MAX_BYTES.key(), text -> builder.fetchMaxBytes(Integer.parseInt(text)));
        source.millis(ClientSetting.FETCH_MAX_WAIT.key(), builder::fetchMaxWait);
        source.text(ClientSetting.MAX_POLL_RECORDS.key(), text -> builder.maxPollRecords(Integer.parseInt(text)));
        source.choice(ClientSetting.AUTO_OFFSET_RESET.key(), policies, builder::autoOffsetReset);
        source.choice(ClientSetting.READ_IN_PLACE.key(), flags, builder::readInPlace);
        source.text(ClientSetting.GROUP_ID.key(), builder::groupId);
        source.text(ClientSetting.GROUP_INSTANCE_ID.key(), builder::groupInstanceId);
        source.millis(ClientSetting.SESSION_TIMEOUT.key(), builder::sessionTimeout);
        source.millis(ClientSetting.HEARTBEAT_INTERVAL.key(), builder::heartbeatInterval);
        source.millis(ClientSetting.MAX_POLL_INTERVAL.key(), builder::maxPollInterval);
        source.choice(ClientSetting.ENABLE_AUTO_COMMIT.key(), flags, builder::enableAutoCommit);
        source.millis(ClientSetting.AUTO_COMMIT_INTERVAL.key(), builder::autoCommitInterval);
        source.choice(
                ClientSetting.READ_FROM.key(),
                Map.of("leader", ReadFrom.LEADER, "nearest", ReadFrom.NEAREST),
                builder::readFrom);
        source.text(ClientSetting.CLIENT_RACK.key(), text -> builder.clientRack(text.isEmpty() ? null : text));
        source.choice(
                ClientSetting.ISOLATION_LEVEL.key(),
                Map.of(
                        "read_uncommitted",
                        IsolationLevel.READ_UNCOMMITTED,
                        "read_committed",
                        IsolationLevel.READ_COMMITTED),
                builder::isolationLevel);
        return builder.build(source.problems());
    }

    /** Builds the configuration. Not thread-safe. */
    public static final class Builder {
        private int fetchMaxBytes = ClientSetting.FETCH_MAX_BYTES.defaultValue();
        private Duration fetchMaxWait = ClientSetting.FETCH_MAX_WAIT.defaultValue();
        private @Nullable Integer maxPollRecords;
        private OffsetReset autoOffsetReset = ClientSetting.AUTO_OFFSET_RESET.defaultValue();
        private boolean readInPlace = ClientSetting.READ_IN_PLACE.defaultValue();
        private @Nullable String groupId;
        private @Nullable String groupInstanceId;
        private Duration sessionTimeout = ClientSetting.SESSION_TIMEOUT.defaultValue();
        private Duration heartbeatInterval = ClientSetting.HEARTBEAT_INTERVAL.defaultValue();
        private Duration maxPollInterval = ClientSetting.MAX_POLL_INTERVAL.defaultValue();
        private boolean enableAutoCommit = ClientSetting.ENABLE_AUTO_COMMIT.defaultValue();
        private Duration autoCommitInterval = ClientSetting.AUTO_COMMIT_INTERVAL.defaultValue();
        private ReadFrom readFrom = ClientSetting.READ_FROM.defaultValue();
        private @Nullable String clientRack;
        private IsolationLevel isolationLevel = ClientSetting.ISOLATION_LEVEL.defaultValue();

        private Builder() {}

        /**
         * Sets the maximum bytes per fetch and partition, which a single batch may exceed: 1 KiB to 8 MiB, default 1
         * MiB.
         */
        public Builder fetchMaxBytes(int value) {
            fetchMaxBytes = value;
            return this;
        }

        /**
         * Sets how long a broker waits for new records before it sends an empty reply: 0 to 1 min, default 500 ms.
         * If 100 or more of the consumer's partitions wait on one connection, those without records wait longer, up to
         * 10 s. A new record always ends the wait.
         */
        public Builder fetchMaxWait(Duration value) {
            fetchMaxWait = value;
            return this;
        }

        /**
         * Sets the maximum number of records per poll; default: 500 with a group id, otherwise no limit.
         */
        public Builder maxPollRecords(int value) {
            maxPollRecords = value;
            return this;
        }

        /**
         * Sets where to read when there is no valid position; default {@link OffsetReset#DEFAULT}.
         */
        public Builder autoOffsetReset(OffsetReset value) {
            autoOffsetReset = value;
            return this;
        }

        /**
         * Sets whether the handler of an embedded consumer reads the mapped segment instead of a copy of the batch,
         * and so keeps that segment on disk while it blocks; default false.
         */
        public Builder readInPlace(boolean value) {
            readInPlace = value;
            return this;
        }

        /**
         * Sets the group to join and to commit for; default: none.
         */
        public Builder groupId(@Nullable String value) {
            groupId = value;
            return this;
        }

        /**
         * Sets a name, unique in the group, under which a restarted member gets its partitions back; default: none.
         */
        public Builder groupInstanceId(@Nullable String value) {
            groupInstanceId = value;
            return this;
        }

        /**
         * Sets how long the group waits for a heartbeat before it removes the member; default 10 s.
         */
        public Builder sessionTimeout(Duration value) {
            sessionTimeout = value;
            return this;
        }

        /**
         * Sets the time between heartbeats, capped at a third of the session timeout; default 500 ms.
         */
        public Builder heartbeatInterval(Duration value) {
            heartbeatInterval = value;
            return this;
        }

        /**
         * Sets how long a member may go without polling before it leaves the group; default 5 min.
         */
        public Builder maxPollInterval(Duration value) {
            maxPollInterval = value;
            return this;
        }

        /**
         * Sets whether {@code poll} and {@code close} commit the records of earlier polls; default false.
         */
        public Builder enableAutoCommit(boolean value) {
            enableAutoCommit = value;
            return this;
        }

        /**
         * Sets the time between automatic commits; default 5 s.
         */
        public Builder autoCommitInterval(Duration value) {
            autoCommitInterval = value;
            return this;
        }

        /** Sets the replica to read from; default {@link ReadFrom#LEADER}. */
        public Builder readFrom(ReadFrom value) {
            readFrom = value;
            return this;
        }

        /** Sets the rack that {@link ReadFrom#NEAREST} prefers; default: that of the embedded broker, if any. */
        public Builder clientRack(@Nullable String value) {
            clientRack = value;
            return this;
        }

        /** Sets which records of transactions are read; default {@link IsolationLevel#READ_COMMITTED}. */
        public Builder isolationLevel(IsolationLevel value) {
            isolationLevel = Objects.requireNonNull(value, "isolationLevel");
            return this;
        }

        /**
         * Validates the values and returns the configuration.
         *
         * @throws IllegalArgumentException listing every invalid value
         */
        public ConsumerConfig build() {
            return build(new ArrayList<>());
        }

        private ConsumerConfig build(List<String> problems) {
            ClientSetting.check(ClientSetting.FETCH_MAX_BYTES, fetchMaxBytes, problems);
            if (fetchMaxWait == null || fetchMaxWait.isNegative() || fetchMaxWait.toSeconds() > 60) {
                problems.add("fetchMaxWait=" + fetchMaxWait + ", allowed: zero to one minute");
            }
            if (maxPollRecords != null && maxPollRecords < 1) {
                problems.add("maxPollRecords=" + maxPollRecords + ", allowed: 1 or more");
            }
            if (autoOffsetReset == null) {
                problems.add("autoOffsetReset=null, allowed: " + List.of(OffsetReset.values()));
            }
            if (readFrom == null) {
                problems.add("readFrom=null, allowed: " + List.of(ReadFrom.values()));
            }
            checkName("clientRack", clientRack, problems);
            checkGroup(problems);
            if (!problems.isEmpty()) {
                throw new IllegalArgumentException("ConsumerConfig: " + String.join("; ", problems));
            }
            return new ConsumerConfig(
                    fetchMaxBytes,
                    fetchMaxWait,
                    maxPollRecords == null ? defaultPollRecords(groupId) : maxPollRecords,
                    autoOffsetReset,
                    readInPlace,
                    groupId,
                    groupInstanceId,
                    sessionTimeout,
                    heartbeatInterval,
                    maxPollInterval,
                    enableAutoCommit,
                    autoCommitInterval,
                    readFrom,
                    clientRack,
                    isolationLevel);
        }

        private void checkGroup(List<String> problems) {
            checkName("groupId", groupId, problems);
            checkName("groupInstanceId", groupInstanceId, problems);
            if (groupId == null && (groupInstanceId != null || enableAutoCommit)) {
                problems.add("groupId=null, but groupInstanceId and enableAutoCommit need a group");
            }
            ClientSetting.check(ClientSetting.SESSION_TIMEOUT, sessionTimeout, problems);
            checkPositive("heartbeatInterval", heartbeatInterval, problems);
            checkPositive("maxPollInterval", maxPollInterval, problems);
            checkPositive("autoCommitInterval", autoCommitInterval, problems);
        }

        private static void checkName(String name, @Nullable String value, List<String> problems) {
            if (value != null && (value.isEmpty() || value.getBytes(StandardCharsets.UTF_8).length > NAME_BYTES_MAX)) {
                problems.add(name + "='" + value + "', allowed: 1 to " + NAME_BYTES_MAX + " bytes");
            }
        }

        private static void checkPositive(String name, Duration value, List<String> problems) {
            if (value == null || value.compareTo(Duration.ofMillis(1)) < 0) {
                problems.add(name + "=" + value + ", allowed: 1 ms or more");
            }
        }
    }
}
