package io.tidemark.client.internal.listener;

import io.tidemark.client.Admin;
import io.tidemark.client.AuthorizationException;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.DeadLetter;
import io.tidemark.client.Listener;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.support.RetryTopics;
import io.tidemark.log.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** One run of {@link Listener#forEachDeliverable}. Not thread-safe. */
final class DeliverableRecords {
    /** Reads a topic as {@link StoredRecords} does. */
    interface TopicReader {
        void read(String topic, Predicate<List<ConsumedRecord>> wantsMore);
    }

    private final Admin admin;
    private final Supplier<Consumer> consumers;
    private final TopicReader reader;
    private final ListenerSettings settings;
    private final java.util.function.Consumer<ConsumedRecord> action;

    DeliverableRecords(
            Admin admin,
            Supplier<Consumer> consumers,
            TopicReader reader,
            ListenerSettings settings,
            java.util.function.Consumer<ConsumedRecord> action) {
        this.admin = admin;
        this.consumers = consumers;
        this.reader = reader;
        this.settings = settings;
        this.action = action;
    }

    /**
     * Copies move while this reads. A dead letter that is resent meanwhile is found before the topic is read or in it,
     * and a record that fails meanwhile is found in the topic or after it.
     */
    boolean read() {
        if (!mayHaveDeleted()) {
            return false;
        }
        readCopies();
        reader.read(settings.topic(), records -> {
            records.forEach(action);
            return true;
        });
        readCopies();
        return true;
    }

    private boolean mayHaveDeleted() {
        TopicDescription topic = admin.describeTopic(settings.topic());
        boolean isCompacted =
                topic.settings().getOrDefault("cleanup.policy", "").contains("compact");
        List<TopicPartition> partitions = topic.partitions().stream()
                .map(partition -> new TopicPartition(settings.topic(), partition.partition()))
                .toList();
        try (Consumer consumer = consumers.get()) {
            // A topic that has never had a record may still wait for its restore.
            Map<TopicPartition, Long> offsets =
                    isCompacted ? consumer.endOffsets(partitions) : consumer.beginningOffsets(partitions);
            return offsets.values().stream().anyMatch(offset -> offset > 0);
        }
    }

    /** Any group's dead letter returns to all groups, and nothing lists the topics that have such letters. */
    private void readCopies() {
        List<String> others = admin.listTopics().stream()
                .filter(topic -> !topic.equals(settings.topic()))
                .toList();
        // Records move from retry topics to dead letters, so they are read in that order.
        others.stream().filter(RetryTopics::matches).forEach(this::readIfCopies);
        others.stream().filter(topic -> !RetryTopics.matches(topic)).forEach(this::readIfCopies);
    }

    /** Leaves a topic after its first records, unless one is a copy, or it takes this listener's dead letters. */
    private void readIfCopies(String topic) {
        AtomicBoolean hasCopies = new AtomicBoolean(topic.equals(settings.deadLetters()));
        try {
            reader.read(topic, records -> {
                for (ConsumedRecord record : records) {
                    if (isCopy(record)) {
                        hasCopies.set(true);
                        action.accept(originalOf(record));
                    }
                }
                return hasCopies.get();
            });
        } catch (AuthorizationException | UnknownTopicException unreadable) {
            // It belongs to another application, or was deleted meanwhile.
        }
    }

    private static boolean isCopy(ConsumedRecord record) {
        return RetryTopics.matches(record.topic())
                || record.header(DeadLetter.Origin.HEADER) != null
                || DeadLetter.of(record).isPresent();
    }

    private ConsumedRecord originalOf(ConsumedRecord copy) {
        if (RetryTopics.matches(copy.topic())) {
            return History.of(copy, settings).original();
        }
        return DeadLetter.of(copy)
                .map(letter -> new ConsumedRecord(
                        new RecordPosition(letter.topic(), letter.partition(), letter.offset()),
                        letter.timestamp(),
                        copy.key(),
                        copy.value(),
                        DeadLetter.originalHeaders(copy)))
                .orElse(copy);
    }
}
