package io.tidemark.statemachine;

import io.tidemark.client.Admin;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the two topics, and rejects existing ones that could lose records. */
final class Topics {
    private static final Logger LOG = LoggerFactory.getLogger(Topics.class);

    /** Trimming frees whole segments. */
    private static final int SEGMENT_BYTES = 32 << 20;

    /** Holds the host's own records, and the smallest chunk of a snapshot. */
    private static final int RECORD_BYTES_MIN = 256;

    private static final String RECORD_BYTES = "max.message.bytes";
    private static final String CLEANUP_POLICY = "cleanup.policy";
    private static final String UNCLEAN_ELECTION = "unclean.leader.election.enable";
    private static final String RECOVERY_QUORUM = "recovery.quorum";
    private static final String MAJORITY = "majority";

    private Topics() {}

    /**
     * Returns the description of a topic, which is created if necessary.
     *
     * @throws TidemarkException a retriable one while there are too few brokers
     */
    static TopicDescription ensure(Admin admin, String name, Settings settings) {
        // Describing a missing topic would wait for it to appear.
        if (!admin.listTopics().contains(name)) {
            create(admin, name, settings);
        }
        return admin.describeTopic(name);
    }

    /** Returns whether a fsynced topic has no recovery quorum, as when an earlier release created it. */
    static boolean lacksQuorum(TopicDescription topic) {
        return topic.partitions().get(0).durability() == NewTopic.Durability.FSYNCED
                && !topic.settings().containsKey(RECOVERY_QUORUM);
    }

    /** Lets a majority recover the topic. Returns false if it is worth trying again later. */
    static boolean setQuorum(Admin admin, String name) {
        try {
            if (lacksQuorum(admin.describeTopic(name))) {
                admin.alterTopic(name, Map.of(RECOVERY_QUORUM, MAJORITY));
                LOG.info("set {}={} on topic {}", RECOVERY_QUORUM, MAJORITY, name);
            }
        } catch (ClientClosedException e) {
            throw e;
        } catch (TidemarkException e) {
            if (e.retriable()) {
                LOG.debug("cannot set {} on topic {} yet", RECOVERY_QUORUM, name, e);
                return false;
            }
            LOG.warn(
                    "after a power failure, topic {} will wait for all its replicas: {}; set {}={} on it",
                    name,
                    e.getMessage(),
                    RECOVERY_QUORUM,
                    MAJORITY);
        }
        return true;
    }

    private static void create(Admin admin, String name, Settings settings) {
        final NewTopic.Builder topic = NewTopic.builder(name)
                .partitions(1)
                .durability(settings.durability())
                .setting(CLEANUP_POLICY, "none")
                .setting(UNCLEAN_ELECTION, "false")
                .setting("segment.bytes", Integer.toString(SEGMENT_BYTES))
                .ifNotExists();
        if (settings.durability() == NewTopic.Durability.FSYNCED) {
            topic.setting(RECOVERY_QUORUM, MAJORITY);
        }
        if (settings.replicas() > 0) {
            requireBrokers(admin, settings.replicas(), null);
            topic.replicationFactor(settings.replicas()).minIsr(settings.replicas() / 2 + 1);
        }
        try {
            admin.createTopic(topic.build());
        } catch (TidemarkException e) {
            if (e.reason() != ErrorCode.REPLICAS_NOT_READY && e.reason() != ErrorCode.TOPIC_EXISTS) {
                // A broker may have left meanwhile.
                requireBrokers(admin, settings.replicas(), e);
                throw e;
            }
        }
    }

    private static void requireBrokers(Admin admin, int replicas, @Nullable Throwable cause) {
        final int brokers = admin.describeCluster().brokers().size();
        if (brokers < replicas) {
            throw new TidemarkException(
                    ErrorCode.NOT_ENOUGH_REPLICAS,
                    "too few brokers to create the topics: brokers=" + brokers + ", replicas=" + replicas
                            + "; start more brokers, or set replicas(" + Math.max(1, brokers) + ")",
                    cause);
        }
    }

    /** Throws an {@link IllegalStateException} if the topic's settings are unsafe or impossible. */
    static void check(TopicDescription topic, Settings settings) {
        if (topic.partitions().isEmpty()) {
            throw new TidemarkException(
                    ErrorCode.UNKNOWN_TOPIC, "the topic has no partition yet: topic=" + topic.name(), null);
        }
        final List<String> problems = new ArrayList<>();
        final PartitionDescription partition = topic.partitions().get(0);
        final String policy = topic.settings().getOrDefault(CLEANUP_POLICY, "delete");
        if (topic.partitions().size() != 1) {
            problems.add("partitions=" + topic.partitions().size() + ", required: 1");
        }
        if (!policy.equals("none")) {
            problems.add(CLEANUP_POLICY + "=" + policy + ", required: none");
        }
        final String recordBytes = topic.settings().get(RECORD_BYTES);
        if (recordBytes != null
                && recordBytes.matches("\\d{1,3}")
                && Integer.parseInt(recordBytes) < RECORD_BYTES_MIN) {
            problems.add(RECORD_BYTES + "=" + recordBytes + ", required: " + RECORD_BYTES_MIN + " or more");
        }
        if (Boolean.parseBoolean(topic.settings().get(UNCLEAN_ELECTION))) {
            problems.add(UNCLEAN_ELECTION + "=true, required: false");
        }
        if (settings.durability() == NewTopic.Durability.FSYNCED && partition.durability() != settings.durability()) {
            // Hosts set the quorum only on fsynced topics. After a rebuild of the metadata, brokers describe those as
            // replicated until the ISR has fsynced the log.
            if (topic.settings().containsKey(RECOVERY_QUORUM)) {
                throw new TidemarkException(
                        ErrorCode.NOT_ENOUGH_REPLICAS,
                        "the topic is not fsynced yet: topic=" + topic.name()
                                + "; start its brokers; if it was altered, set durability=fsynced again",
                        null);
            }
            problems.add("durability=" + partition.durability().name().toLowerCase(Locale.ROOT)
                    + ", required: fsynced, or durability(REPLICATED) in the builder");
        }
        if (topic.replicationFactor() < settings.replicas()) {
            problems.add("replicas=" + topic.replicationFactor() + ", required: " + settings.replicas()
                    + ", or replicas(" + topic.replicationFactor() + ") in the builder");
        } else if (partition.minIsr() < Math.min(2, settings.replicas())) {
            problems.add("min.isr=" + partition.minIsr() + ", required: 2 or more");
        }
        if (!problems.isEmpty()) {
            throw new IllegalStateException("the topic is unsafe for a state machine: topic=" + topic.name() + "; "
                    + String.join("; ", problems) + "; alter the topic, or use another name");
        }
    }
}
