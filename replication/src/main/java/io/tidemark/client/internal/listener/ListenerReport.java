package io.tidemark.client.internal.listener;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.tidemark.client.CommitFailedException;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Listener;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.TopicPartition;
import io.tidemark.metrics.internal.Counter;
import io.tidemark.metrics.internal.MetricName;
import io.tidemark.metrics.internal.SnapshotBuilder;
import io.tidemark.text.LogText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The status, metrics and log of a listener. Only the dispatcher's thread reports events, and any thread may read the
 * status and metrics.
 */
final class ListenerReport {
    /** Chooses the one record that the status shows for a partition. */
    static final Comparator<ListenerStatus.Failure> OLDEST_STUCK_FIRST = Comparator.comparing(
                    (ListenerStatus.Failure failure) -> !failure.isStuck())
            .thenComparingLong(ListenerStatus.Failure::offset);

    private static final Logger LOG = LoggerFactory.getLogger(Listener.class);

    /** A consumer throws a lasting failure again within this time. */
    private static final long POLL_FAILURE_NS = TimeUnit.SECONDS.toNanos(15);

    /** A topic whose every record fails must not fill the host's disk with log lines. */
    private static final int LINES_PER_PERIOD = 20;

    private static final long PERIOD_NS = TimeUnit.SECONDS.toNanos(10);
    private static final int CAUSES_MAX = 8;
    private static final Pattern TRACEPARENT = Pattern.compile("[0-9a-f]{2}-([0-9a-f]{32})-");

    /** A series of failures, which has lasted once it is this old. */
    private record Seen(Throwable error, long firstNs, long lastNs) {
        private static final long LASTING_NS = TimeUnit.SECONDS.toNanos(3);

        boolean hasLasted() {
            return lastNs - firstNs >= LASTING_NS;
        }
    }

    private final ListenerSettings settings;
    private final Counter handled = new Counter();
    private final Counter deadLetters = new Counter();
    private final Counter delayed = new Counter();
    private final Counter lost = new Counter();
    private final Counter reread = new Counter();
    private final Counter failures = new Counter();
    private volatile long usedBytes;
    private volatile boolean isMember;
    private volatile @Nullable Seen pollFailure;
    private volatile @Nullable Throwable commitFailure;
    private volatile @Nullable Throwable endFailure;
    private volatile boolean hasEnded;
    private long periodEndNs;
    private long lines;
    private long keysWarningNs;

    ListenerReport(ListenerSettings settings, long nowNs) {
        this.settings = settings;
        this.periodEndNs = nowNs;
        this.keysWarningNs = nowNs;
    }

    void isMember(boolean value) {
        isMember = value;
    }

    void usedBytes(long value) {
        usedBytes = value;
    }

    /** Counts handled records, or the one record whose retry has ended with a dead letter. */
    void onFinished(ConsumedRecord first, int count, @Nullable Retry dead, long nowNs) {
        if (dead == null) {
            handled.add(count);
            return;
        }
        deadLetters.add(count);
        final String details = record(first, dead) + ", deadLetters=" + settings.deadLetters() + traceId(first)
                + ", error=" + LogText.escape(dead.finalError());
        warn("a record became a dead letter", details, null, nowNs);
    }

    /** Logs the first failure of a record, and then ever fewer of them. After a crash, it is not read yet. */
    void onFailed(TopicPartition name, Retry retry, @Nullable ConsumedRecord failed, long nowNs) {
        if (retry.isDelayed() && retry.outages() == 0) {
            // It is reported once its copy is stored.
            return;
        }
        failures.add(1);
        final int count = retry.outages() > 0 ? retry.outages() : retry.attempts();
        final boolean isStuck = retry.isStuck(settings, nowNs);
        if (count > 1 && !(isStuck && (count == settings.attempts() || Integer.bitCount(count) == 1))) {
            return;
        }
        final String details = failed == null
                ? position(name) + ", offset=" + retry.offset() + ", attempts=" + retry.attempts()
                : record(failed, retry) + traceId(failed);
        if (retry.outages() > 0) {
            final String scope = settings.isOrderedByKey() ? "; only its key waits" : "";
            warn("the listener cannot finish a record, and keeps trying", details + scope, retry.error(), nowNs);
        } else if (isStuck) {
            final String advice = "; fix the handler, or give the listener a topic for dead letters";
            warn(waiter() + " is stuck at a record that keeps failing", details + advice, retry.error(), nowNs);
        } else {
            warn("a record has failed", details, retry.error(), nowNs);
        }
    }

    void onDelayed(ConsumedRecord failed, Retry retry, long delayMs, long nowNs) {
        failures.add(1);
        delayed.add(1);
        // These warnings must leave room for those about dead letters.
        if (lines < LINES_PER_PERIOD / 2 || Deadlines.passed(nowNs, periodEndNs)) {
            final String details = record(failed, retry) + ", delayMs=" + delayMs + traceId(failed);
            final Throwable error = retry.isDelayed() ? retry.delayedError() : retry.error();
            warn("a record has failed, and is tried again after a delay", details, error, nowNs);
        }
    }

    void onBatchFailed(ConsumedRecord first, int size, Throwable error, long nowNs) {
        failures.add(1);
        final String details = ", partition=" + first.partition() + ", offset=" + first.offset() + ", records=" + size;
        // One bad record fails several batches, whose warnings must leave room for its own.
        if (Deadlines.passed(nowNs, periodEndNs)) {
            warn("a batch has failed, and is delivered again in parts", details + traceId(first), error, nowNs);
        }
    }

    void onOverdue(ListenerStatus.Failure failure, long nowNs) {
        final String details = ", partition=" + failure.partition() + ", offset=" + failure.offset();
        warn(waiter() + " is stuck in an attempt", details, failure.error(), nowNs);
    }

    /** Names what waits for a record. */
    private String waiter() {
        return settings.isOrderedByKey() ? "a key" : "a partition";
    }

    /** Returns the error for the status. */
    Throwable onTooManyKeys(TopicPartition name, int failing, long nowNs) {
        final String what = "a whole partition waits, because too many of its keys are failing";
        final String details = position(name) + ", keys=" + failing
                + "; it continues when the handler succeeds or a record becomes a dead letter";
        // It has a limit of its own, because those keys have used up the other lines.
        if (Deadlines.passed(nowNs, keysWarningNs)) {
            keysWarningNs = nowNs + PERIOD_NS;
            LOG.warn("{}: {}{}", what, settings.describe(), details);
        }
        return new IllegalStateException(what + ": " + settings.describe() + details);
    }

    void onReread() {
        reread.add(1);
    }

    /** Never omitted, because the line is the only trace of the range. */
    void onDeleted(TopicPartition name, long from, long to, int keys) {
        lost.add(keys);
        LOG.warn(
                "records were deleted while their keys waited, and those keys continue with the retained ones: {}{},"
                        + " deletedFrom={}, deletedTo={}, keys={}; keep the records for longer than a key can fail",
                settings.describe(),
                position(name),
                from,
                to,
                keys);
    }

    private String record(ConsumedRecord record, Retry retry) {
        final History history = History.of(record, settings);
        return ", partition=" + history.original().partition() + ", offset="
                + history.original().offset() + ", attempts=" + (history.attempts() + retry.attempts());
    }

    private String position(TopicPartition name) {
        return (name.topic().equals(settings.topic()) ? "" : ", retryTopic=" + name.topic()) + ", partition="
                + name.partition();
    }

    /** The dispatcher's thread is in no trace, so the id comes from the record's W3C header. */
    private static String traceId(@Nullable ConsumedRecord record) {
        final byte[] header = record == null ? null : record.header("traceparent");
        final Matcher parent = TRACEPARENT.matcher(header == null ? "" : new String(header, US_ASCII));
        return parent.lookingAt() ? ", traceId=" + parent.group(1) : "";
    }

    /** Never omitted, because the line is the only trace of the range. A failure causes one for each partition. */
    void onRecordsLost(TopicPartition name, long from, long to) {
        lost.add(to - from);
        LOG.warn(
                "records that the listener had read were lost in a power failure or an unclean election, and it"
                        + " continues at the first lost offset: {}{}, lostFrom={}, lostTo={}",
                settings.describe(),
                position(name),
                from,
                to);
    }

    void onHalted(TopicPartition name, TidemarkException failure, long nowNs) {
        final String details = position(name) + "; to continue after the missing records, set"
                + " autoOffsetReset, or close the group's listeners and run 'tidemark group reset-offsets'";
        warn("a partition is stuck because records are missing", details, failure, nowNs);
    }

    void onPollFailed(Throwable failure, long nowNs) {
        if (currentPollFailure(nowNs) == null) {
            warn("the listener cannot read, and keeps trying", "", failure, nowNs);
        }
        remember(failure, nowNs);
    }

    private void remember(Throwable failure, long nowNs) {
        final Seen earlier = currentPollFailure(nowNs);
        pollFailure = new Seen(failure, earlier == null ? nowNs : earlier.firstNs, nowNs);
    }

    private @Nullable Seen currentPollFailure(long nowNs) {
        final Seen seen = pollFailure;
        return seen == null || nowNs - seen.lastNs >= POLL_FAILURE_NS ? null : seen;
    }

    /** A rebalance follows a {@link CommitFailedException}, so that one does not last. */
    void onCommitted(@Nullable Throwable failure, long nowNs) {
        final Throwable lasting = failure instanceof CommitFailedException ? null : failure;
        if (lasting != null && commitFailure == null) {
            warn("the listener cannot commit, and keeps trying", "", lasting, nowNs);
        }
        commitFailure = lasting;
    }

    void onLastCommitFailed(Throwable failure, long nowNs) {
        final String details = ", cause=" + LogText.escape(failure);
        warn("the listener's last commit failed, so records may be delivered again", details, null, nowNs);
    }

    void onInterrupted(int handlers, long nowNs) {
        if (handlers > 0) {
            final String details = ", handlers=" + handlers
                    + "; if they need longer, raise stopTimeout for a close, and maxPollInterval for a rebalance";
            warn("the listener interrupted handlers, whose records will be delivered again", details, null, nowNs);
        }
    }

    void onRejoin(Throwable failure, long nowNs) {
        warn("the listener joins its group again after an error", "", failure, nowNs);
        remember(failure, nowNs);
    }

    /** The failure is null after a close. */
    void onEnded(@Nullable Throwable failure) {
        endFailure = failure;
        hasEnded = true;
        if (failure != null) {
            LOG.error("the listener has stopped: {}{}", settings.describe(), escaped(failure), ifPlain(failure));
        }
    }

    private void warn(String what, String details, @Nullable Throwable error, long nowNs) {
        if (Deadlines.passed(nowNs, periodEndNs)) {
            periodEndNs = nowNs + PERIOD_NS;
            lines = 0;
        }
        if (++lines < LINES_PER_PERIOD) {
            LOG.warn("{}: {}{}{}", what, settings.describe(), details, escaped(error), ifPlain(error));
        } else if (lines == LINES_PER_PERIOD) {
            LOG.warn("the listener omits further warnings for up to 10 s: {}", settings.describe());
        }
    }

    /** Returns the error if the logger can print it. A message often quotes the record, which must not forge lines. */
    private static @Nullable Throwable ifPlain(@Nullable Throwable error) {
        return isPlain(error, 0) ? error : null;
    }

    private static boolean isPlain(@Nullable Throwable error, int depth) {
        if (error == null) {
            return true;
        }
        return depth < CAUSES_MAX
                && Stream.of(error.toString(), String.valueOf(error.getMessage()))
                        .allMatch(text -> LogText.escape(text).equals(text))
                && isPlain(error.getCause(), depth + 1)
                && Stream.of(error.getSuppressed()).allMatch(other -> isPlain(other, depth + 1));
    }

    /** Returns the stack trace of any other error as text, with its messages escaped. */
    private static String escaped(@Nullable Throwable error) {
        final StringBuilder text = new StringBuilder();
        Throwable next = isPlain(error, 0) ? null : error;
        for (int depth = 0; next != null && depth < CAUSES_MAX; depth++, next = next.getCause()) {
            text.append(depth == 0 ? ": " : "\nCaused by: ").append(LogText.escape(next));
            Stream.of(next.getStackTrace())
                    .forEach(frame -> text.append("\n\tat ").append(frame));
        }
        return text.toString();
    }

    /** Adds the failures of the whole listener to those of its partitions. */
    ListenerStatus status(
            List<Integer> partitions,
            List<ListenerStatus.Failure> ofPartitions,
            @Nullable Throwable retryDenial,
            long nowNs) {
        final List<ListenerStatus.Failure> current = new ArrayList<>(ofPartitions);
        final boolean isOver = hasEnded;
        final Seen seen = isOver ? null : currentPollFailure(nowNs);
        if (seen != null) {
            current.add(new ListenerStatus.Failure(-1, -1, 0, seen.error, seen.hasLasted()));
        }
        addFailure(current, isOver ? endFailure : commitFailure);
        addFailure(current, isOver ? null : retryDenial);
        final ListenerStatus.State state;
        if (isOver) {
            state = endFailure == null ? ListenerStatus.State.CLOSED : ListenerStatus.State.FAILED;
        } else if (current.stream().anyMatch(ListenerStatus.Failure::stopsPartition)) {
            state = ListenerStatus.State.STUCK;
        } else {
            state = isMember ? ListenerStatus.State.RUNNING : ListenerStatus.State.JOINING;
        }
        return new ListenerStatus(
                settings.topic(),
                settings.group(),
                state,
                partitions,
                List.copyOf(current),
                handled.get(),
                deadLetters.get());
    }

    private static void addFailure(List<ListenerStatus.Failure> list, @Nullable Throwable error) {
        if (error != null) {
            list.add(new ListenerStatus.Failure(-1, -1, 0, error, true));
        }
    }

    void addKeyMetrics(SnapshotBuilder snapshot, long openKeys, long failingKeys) {
        final Object[] labels = {settings.group(), settings.topic()};
        snapshot.add(MetricName.LISTENER_RECORDS_REREAD, reread.get(), labels);
        snapshot.add(MetricName.LISTENER_KEYS_OPEN, openKeys, labels);
        snapshot.add(MetricName.LISTENER_KEYS_FAILING, failingKeys, labels);
    }

    void addMetrics(SnapshotBuilder snapshot, ListenerStatus status, long waiting) {
        final Object[] labels = {settings.group(), settings.topic()};
        snapshot.add(MetricName.LISTENER_RECORDS_HANDLED, status.handled(), labels);
        snapshot.add(MetricName.LISTENER_DEAD_LETTERS, status.deadLetters(), labels);
        snapshot.add(MetricName.LISTENER_RECORDS_DELAYED, delayed.get(), labels);
        snapshot.add(MetricName.LISTENER_RECORDS_WAITING, waiting, labels);
        snapshot.add(MetricName.LISTENER_RECORDS_LOST, lost.get(), labels);
        snapshot.add(MetricName.LISTENER_FAILURES, failures.get(), labels);
        snapshot.add(MetricName.LISTENER_BUFFER_USED_BYTES, usedBytes, labels);
        snapshot.max(MetricName.LISTENER_STUCK, status.isHealthy() ? 0 : 1, labels);
        for (ListenerStatus.Failure failure : status.failures()) {
            if (failure.isStuck() && failure.offset() >= 0) {
                snapshot.max(
                        MetricName.LISTENER_STUCK_OFFSET, failure.offset(), labels[0], labels[1], failure.partition());
            }
        }
    }
}
