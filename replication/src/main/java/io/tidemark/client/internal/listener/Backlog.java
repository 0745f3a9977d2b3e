package io.tidemark.client.internal.listener;

import io.tidemark.client.Consumer;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.RecordView;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.log.TopicPartition;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One partition of a listener. Decides when the consumer reads it, and leaves the unfinished records to its
 * {@link Ordering}. Only the dispatcher's thread writes. The status reads the volatile fields.
 */
final class Backlog {
    private final TopicPartition name;
    private final boolean holdsCopies;
    private final Function<String, @Nullable TopicDescription> topics;
    private final Ordering ordering;
    private final LossCheck lossCheck = new LossCheck();
    private @Nullable Consumer consumer;
    private volatile @Nullable TidemarkException readFailure;
    private boolean isPaused;

    /**
     * How long new records may use the workers before the next copy does. It starts at the duration of this backlog's
     * last turn. If the two merely alternated on one worker, a copy that times out after 2 s would follow each slice of
     * 50 ms, and the new records would get about 2 % of the time.
     */
    private long owedNs;

    Backlog(
            TopicPartition name,
            Turn.Context shared,
            ListenerReport report,
            Function<String, @Nullable TopicDescription> topics,
            KeyBudget keyBudget) {
        final Turn.Context context = shared.forPartition(name);
        this.name = name;
        this.holdsCopies = context.settings().holdsCopies();
        this.topics = topics;
        this.ordering = context.settings().isOrderedByKey()
                ? new KeyOrdering(name, context, report, topics, keyBudget)
                : new PartitionOrdering(name, context, report);
    }

    TopicPartition name() {
        return name;
    }

    Ordering ordering() {
        return ordering;
    }

    /** Returns whether this is a partition of the retry topic. */
    boolean holdsCopies() {
        return holdsCopies;
    }

    /** The consumer has resumed the partition. */
    void onAssigned(Consumer owner) {
        consumer = owner;
        lossCheck.onAssigned(leaderEpoch());
        isPaused = false;
        readFailure = null;
        ordering.onAssigned(owner);
    }

    /** Returns the partition's leader epoch in the client's metadata, or -1. */
    private int leaderEpoch() {
        final TopicDescription topic = topics.apply(name.topic());
        return topic == null || name.partition() >= topic.partitions().size()
                ? -1
                : topic.partitions().get(name.partition()).leaderEpoch();
    }

    /** Takes the record that the consumer is delivering. Returns the memory that it needs. */
    long add(RecordView record) {
        lossCheck.onRead();
        return ordering.add(record);
    }

    /** The log has lost the records from an offset on, and the consumer continues there. */
    void onRecordsLost(long from, long nowNs) {
        lossCheck.onRead();
        ordering.onRecordsLost(from, nowNs);
        if (ordering.awaitsLoss()) {
            pause(true);
        }
    }

    /** Stops the reading until the next rebalance. */
    void onReadFailed(TidemarkException failure) {
        readFailure = failure;
        ordering.onReadFailed();
        pause(true);
    }

    /**
     * Adds the oldest stuck or failed record, and what holds up the whole partition. Thread-safe.
     *
     * @param otherKeysRun whether the listener is ordered by key, and has workers that do not hang
     */
    void addFailures(
            List<ListenerStatus.Failure> to, ListenerStatus.@Nullable Failure hung, boolean otherKeysRun, long nowNs) {
        final int partition = holdsCopies ? -1 : name.partition();
        final ListenerStatus.Failure oldest = Stream.of(hung, ordering.failure(nowNs))
                .filter(Objects::nonNull)
                .min(ListenerReport.OLDEST_STUCK_FIRST)
                .orElse(null);
        final Throwable keysFailure = ordering.keysFailure();
        final Throwable unreadable = readFailure;
        if (oldest != null) {
            to.add(new ListenerStatus.Failure(
                    oldest.partition(),
                    oldest.offset(),
                    oldest.attempts(),
                    oldest.error(),
                    oldest.isStuck(),
                    otherKeysRun));
        }
        if (keysFailure != null) {
            to.add(new ListenerStatus.Failure(partition, -1, 0, keysFailure, true));
        }
        if (unreadable != null) {
            to.add(new ListenerStatus.Failure(partition, -1, 0, unreadable, true));
        }
    }

    /** Returns whether only something from the consumer can give the partition work. Valid after {@link #limit}. */
    boolean isQuiet() {
        return !isPaused && ordering.isQuiet();
    }

    boolean owesTime() {
        return owedNs > 0;
    }

    /** A turn of this or another backlog has taken this long. */
    void onTimeUsed(Backlog user, long elapsedNs) {
        if (!user.holdsCopies) {
            owedNs = Math.max(0, owedNs - elapsedNs);
        } else if (user == this) {
            owedNs = elapsedNs;
        }
    }

    /** Pauses the partition when its backlog has reached the limit, and resumes it at half of that. */
    void limit(long bytesMax, long nowNs) {
        final boolean isHalted = readFailure != null || ordering.awaitsLoss();
        final boolean wantsPause =
                ordering.hasEnough(isPaused ? bytesMax / 2 : bytesMax) || ordering.isBackingOff(nowNs);
        if (wantsPause && !isHalted) {
            lossCheck.onPaused(name, leaderEpoch(), Objects.requireNonNull(consumer));
        }
        pause(isHalted || (wantsPause && !lossCheck.isPending()));
    }

    void pause(boolean value) {
        if (value && !isPaused) {
            Objects.requireNonNull(consumer).pause(List.of(name));
        } else if (isPaused && !value) {
            Objects.requireNonNull(consumer).resume(List.of(name));
        }
        isPaused = value;
    }
}
