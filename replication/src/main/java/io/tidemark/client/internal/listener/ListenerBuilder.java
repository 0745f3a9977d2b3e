package io.tidemark.client.internal.listener;

import io.tidemark.client.BatchHandler;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.Listener;
import io.tidemark.client.MessageHandler;
import io.tidemark.client.Topic;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.TopicNames;
import io.tidemark.text.LogText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks and collects the settings of a listener. Not thread-safe. */
final class ListenerBuilder<T> implements Listener.Builder<T> {
    private static final int WORKERS_MAX = 10_000;
    private static final int BATCH_SIZE_MAX = 100_000;
    private static final Duration STOP_TIMEOUT_MAX = Duration.ofHours(1);
    private static final int POLL_RECORDS = 2000;
    private static final int DELAYS_MAX = 100;
    private static final Duration DELAY_MAX = Duration.ofDays(365);

    /** What a rebalance may take besides the wait for handlers. */
    private static final Duration REBALANCE_MARGIN = Duration.ofSeconds(30);

    private final Listeners owner;
    private final Topic<T> topic;
    private final String group;
    private final List<ErrorRules.Rule> rules = new ArrayList<>();
    private boolean starts = true;
    private int workers = 1;
    private @Nullable Integer attempts;
    private List<Long> delaysMs = List.of();
    private Duration backoff = DEFAULT_BACKOFF;
    private @Nullable String deadLetters;
    private boolean isTransactional;
    private boolean isOrderedByKey;
    private @Nullable Executor executor;
    private Duration stopTimeout = Duration.ofSeconds(30);
    private ConsumerConfig consumer;

    ListenerBuilder(Listeners owner, Topic<T> topic, String group) {
        this.owner = owner;
        this.topic = Objects.requireNonNull(topic, "topic");
        this.group = Objects.requireNonNull(group, "group");
        this.consumer = ConsumerConfig.builder()
                .groupId(group)
                .isolationLevel(IsolationLevel.READ_COMMITTED)
                .maxPollRecords(POLL_RECORDS)
                .build();
    }

    @Override
    public Listener.Builder<T> workers(int count) {
        require(count >= 1 && count <= WORKERS_MAX, "workers=" + count + ", allowed: 1 to " + WORKERS_MAX);
        workers = count;
        return this;
    }

    @Override
    public Listener.Builder<T> orderedByKey() {
        isOrderedByKey = true;
        return this;
    }

    @Override
    public Listener.Builder<T> attempts(int count, Duration firstBackoff) {
        return attempts(count).backoff(firstBackoff);
    }

    @Override
    public Listener.Builder<T> attempts(int count) {
        require(count >= 1, "attempts=" + count + ", allowed: 1 or more");
        attempts = count;
        return this;
    }

    @Override
    public Listener.Builder<T> backoff(Duration firstBackoff) {
        require(!firstBackoff.isNegative(), "backoff=" + firstBackoff + ", allowed: zero or more");
        backoff = firstBackoff;
        return this;
    }

    @Override
    public Listener.Builder<T> retryAfter(Duration... delays) {
        require(delays.length <= DELAYS_MAX, "delays=" + delays.length + ", allowed: at most " + DELAYS_MAX);
        for (Duration delay : delays) {
            require(
                    !delay.isNegative() && delay.compareTo(DELAY_MAX) <= 0 && delay.toMillis() > 0,
                    "retryAfter=" + delay + ", allowed: 1 ms to 365 days");
        }
        delaysMs = Stream.of(delays).map(Duration::toMillis).toList();
        return this;
    }

    @Override
    public Listener.Builder<T> temporaryIf(Predicate<? super Throwable> rule) {
        rules.add(0, new ErrorRules.Rule(Objects.requireNonNull(rule, "rule"), Retry.Cause.TEMPORARY));
        return this;
    }

    @Override
    public Listener.Builder<T> finalIf(Predicate<? super Throwable> rule) {
        rules.add(0, new ErrorRules.Rule(Objects.requireNonNull(rule, "rule"), Retry.Cause.FINAL));
        return this;
    }

    @Override
    public Listener.Builder<T> autoStart(boolean value) {
        starts = value;
        return this;
    }

    @Override
    public Listener.Builder<T> deadLetters(String name) {
        require(TopicNames.isLegal(name), "deadLetters=" + LogText.escape(name) + ", allowed: a valid topic name");
        require(!name.equals(topic.name()), "deadLetters=" + name + ", allowed: a topic other than the listener's own");
        deadLetters = name;
        return this;
    }

    @Override
    public Listener.Builder<T> transactional() {
        isTransactional = true;
        return this;
    }

    @Override
    public Listener.Builder<T> executor(Executor value) {
        executor = Objects.requireNonNull(value, "executor");
        return this;
    }

    @Override
    public Listener.Builder<T> stopTimeout(Duration timeout) {
        require(
                !timeout.isNegative() && timeout.compareTo(STOP_TIMEOUT_MAX) <= 0,
                "stopTimeout=" + timeout + ", allowed: zero to 1 hour");
        stopTimeout = timeout;
        return this;
    }

    @Override
    public Listener.Builder<T> consumer(UnaryOperator<ConsumerConfig.Builder> change) {
        consumer = change.apply(consumer.toBuilder())
                .groupId(group)
                .enableAutoCommit(false)
                .build();
        return this;
    }

    private void require(boolean isValid, String problem) {
        if (!isValid) {
            throw new IllegalArgumentException("invalid setting of a listener: group=" + LogText.escape(group)
                    + ", topic=" + topic.name() + ", " + problem);
        }
    }

    @Override
    public Listener start(MessageHandler<T> handler) {
        Objects.requireNonNull(handler, "handler");
        return build(1, messages -> handler.handle(messages.get(0)));
    }

    @Override
    public Listener startBatches(int sizeMax, BatchHandler<T> handler) {
        Objects.requireNonNull(handler, "handler");
        require(sizeMax >= 1 && sizeMax <= BATCH_SIZE_MAX, "batch=" + sizeMax + ", allowed: 1 to " + BATCH_SIZE_MAX);
        require(
                !isOrderedByKey,
                "orderedByKey cannot be combined with batches, because a batch would have the records of only one key;"
                        + " remove one of the two");
        return build(sizeMax, handler);
    }

    private Listener build(int sizeMax, BatchHandler<T> handler) {
        require(
                !isOrderedByKey || !isTransactional,
                "orderedByKey cannot be combined with transactional, because a member without it would repeat committed"
                        + " sends; remove one of the two");
        // The copy of an aborted transaction would be handled as well as its original.
        require(
                delaysMs.isEmpty() || !isTransactional || consumer.isolationLevel() == IsolationLevel.READ_COMMITTED,
                "isolationLevel=READ_UNCOMMITTED, allowed with transactions and retryAfter: READ_COMMITTED");
        // The group must wait for a rebalance as long as this member waits for its handlers.
        final long attemptMaxNs = Deadlines.durationNs(consumer.maxPollInterval());
        final Duration pollInterval = REBALANCE_MARGIN.plusNanos(Math.max(attemptMaxNs, stopTimeout.toNanos()));
        final ListenerSettings settings = new ListenerSettings(
                topic.name(),
                group,
                workers,
                Objects.requireNonNullElse(attempts, delaysMs.isEmpty() ? DEFAULT_ATTEMPTS : 1),
                Deadlines.durationNs(backoff),
                deadLetters,
                isTransactional,
                executor,
                stopTimeout.toNanos(),
                attemptMaxNs,
                sizeMax,
                consumer.toBuilder().maxPollInterval(pollInterval).build(),
                delaysMs,
                isOrderedByKey,
                0);
        final Handling<T> handling =
                new Handling<>(topic.codec(), handler, new ErrorRules(List.copyOf(rules)), new AtomicBoolean());
        final Listener listener = new ListenerControl(owner, settings, handling);
        if (starts) {
            listener.start();
        }
        return listener;
    }
}
