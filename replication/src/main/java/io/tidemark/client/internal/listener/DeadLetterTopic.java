package io.tidemark.client.internal.listener;

import io.tidemark.client.Admin;
import io.tidemark.client.AuthorizationException;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.DeadLetter;
import io.tidemark.client.Listener;
import io.tidemark.client.NewTopic;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.agent.BatchLimit;
import io.tidemark.client.internal.support.RecordSizes;
import io.tidemark.log.RecordHeaders;
import io.tidemark.wire.ErrorCode;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes dead letters, and sees to it that their topic exists and accepts them. Thread-safe. */
final class DeadLetterTopic {
    private static final Logger LOG = LoggerFactory.getLogger(Listener.class);
    private static final String SIZE_LIMIT = "max.message.bytes";
    private static final int ERROR_LENGTH_MAX = 2000;
    private static final int CAUSES_MAX = 5;
    private static final int CHECKS_MAX = 100;
    private static final long CHECK_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(20);

    /** Covers the header of a batch, and the longest origin and error. */
    private static final int MARGIN_BYTES = 16 * 1024;

    /** With these, a topic accepts every copy and deletes none. */
    static final Map<String, String> SETTINGS =
            Map.of("cleanup.policy", "none", SIZE_LIMIT, Integer.toString(BatchLimit.HIGHEST_BYTES));

    private final Admin admin;
    private final ListenerSettings settings;

    /** 0 until the topic is known to exist. */
    private volatile int partitions;

    DeadLetterTopic(Admin admin, ListenerSettings settings) {
        this.admin = admin;
        this.settings = settings;
    }

    /** Returns the record to send. Blocks for the first dead letter, and after a failed one. */
    ProducerRecord letterOf(ConsumedRecord failed, Retry retry) {
        final History history = History.of(failed, settings);
        final ConsumedRecord record = history.original();
        final String name = Objects.requireNonNull(settings.deadLetters());
        if (partitions == 0 || retry.outages() > 0) {
            final TopicDescription topic = describeOrCreate(name);
            ensureFsynced(topic);
            if (Outputs.hasReason(retry.error(), ErrorCode.BATCH_TOO_LARGE) && retry.outages() > 0) {
                raiseLimit(topic, RecordSizes.of(record) + MARGIN_BYTES);
            }
            partitions = topic.partitions().size();
        }
        // One partition keeps the dead letters of each original partition in order.
        final ProducerRecord copy = new ProducerRecord(
                        name, record.partition() % partitions, record.key(), record.value())
                .withHeaders(record.headers());
        final String error = describe(Objects.requireNonNull(retry.finalError()), room(record, copy));
        return copy.withHeaders(new DeadLetter(
                        record.topic(),
                        record.partition(),
                        record.offset(),
                        record.timestamp(),
                        settings.group(),
                        history.attempts() + retry.attempts(),
                        error)
                .toHeaders());
    }

    /** Returns how many characters of an error fit beside a record that is near a limit which no setting raises. */
    private static int room(ConsumedRecord record, ProducerRecord copy) {
        final long headerBytes = Objects.requireNonNull(copy.headers()).sizeInBytes();
        final long freeBytes =
                Math.min(RecordHeaders.BYTES_MAX - headerBytes, BatchLimit.HIGHEST_BYTES - RecordSizes.of(record));
        // The origin takes less than 1 KiB, and a character at most 3 bytes.
        return (int) Math.max(0, Math.min(ERROR_LENGTH_MAX, (freeBytes - 1024) / 3));
    }

    private static String describe(Throwable error, int lengthMax) {
        final StringBuilder text = new StringBuilder();
        Throwable next = error;
        for (int depth = 0; next != null && depth < CAUSES_MAX; depth++, next = next.getCause()) {
            final String part = (depth == 0 ? "" : "; caused by ") + next;
            text.append(part, 0, Math.min(part.length(), lengthMax - text.length()));
        }
        return text.toString();
    }

    /** Looks first, so that a listener needs the right to create the topic only if it is missing. */
    private TopicDescription describeOrCreate(String name) {
        try {
            return admin.describeTopic(name);
        } catch (UnknownTopicException missing) {
            admin.createTopic(forCopies(name).partitions(1).build());
            return admin.describeTopic(name);
        }
    }

    /**
     * Up to release 0.9, a listener gave this topic the durability of its own. The size limit tells it from a topic of
     * the user's, which keeps its durability. So does one that the listener may not alter, and so has not created.
     */
    private void ensureFsynced(TopicDescription topic) {
        if (isFsynced(topic)
                || !Objects.equals(SETTINGS.get(SIZE_LIMIT), topic.settings().get(SIZE_LIMIT))) {
            return;
        }
        try {
            admin.alterTopic(topic.name(), Map.of("durability", "fsynced"));
        } catch (AuthorizationException denied) {
            LOG.warn(
                    "the listener may not make its dead letter topic fsynced, so a power failure can lose dead letters:"
                            + " {}, deadLetters={}; set durability=fsynced on that topic",
                    settings.describe(),
                    topic.name());
            return;
        } catch (TidemarkException e) {
            // Another member may have been first.
            if (e.reason() != ErrorCode.NO_CHANGE) {
                throw e;
            }
        }
        awaitFsynced(topic.name());
    }

    /** The leaders hear of the change after the reply. A failure makes the listener try the dead letter again. */
    private void awaitFsynced(String name) {
        for (int checks = 1; !isFsynced(admin.describeTopic(name)); checks++) {
            if (checks == CHECKS_MAX) {
                throw new TidemarkException(
                        ErrorCode.NOT_ENOUGH_REPLICAS,
                        "the dead letter topic is not fsynced yet: topic=" + name + "; start its brokers",
                        null);
            }
            LockSupport.parkNanos(CHECK_PAUSE_NS);
        }
    }

    private static boolean isFsynced(TopicDescription topic) {
        return topic.partitions().stream().allMatch(partition -> partition.durability() == NewTopic.Durability.FSYNCED);
    }

    /** Describes a topic for copies of the records of another. */
    static NewTopic.Builder forCopies(String name) {
        final NewTopic.Builder topic =
                NewTopic.builder(name).durability(NewTopic.Durability.FSYNCED).ifNotExists();
        SETTINGS.forEach(topic::setting);
        return topic;
    }

    private void raiseLimit(TopicDescription topic, long bytes) {
        if (Long.parseLong(topic.settings().getOrDefault(SIZE_LIMIT, "0")) < bytes) {
            admin.alterTopic(topic.name(), Map.of(SIZE_LIMIT, Long.toString(bytes)));
            LOG.warn(
                    "the listener raised the size limit of its dead letter topic, so that a record fits: {},"
                            + " deadLetters={}, max.message.bytes={}",
                    settings.describe(),
                    topic.name(),
                    bytes);
        }
    }
}
