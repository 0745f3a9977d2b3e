package io.tidemark.client.internal.consumer;

import io.tidemark.client.ClientClosedException;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.ConsumerRebalanceListener;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OffsetAndTimestamp;
import io.tidemark.client.RecordHandler;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.ClientTask;
import io.tidemark.client.internal.agent.OffsetsCall;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.thread.Headroom;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.RebalanceMark;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.agrona.LangUtil;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The application side of a consumer. Not thread-safe, except for barriers, wakeups and closing. */
final class ClientConsumer implements Consumer {
    private static final Logger LOG = LoggerFactory.getLogger(ClientConsumer.class);
    private static final long CLOSE_WAIT_SECONDS = 5;
    private static final int SUBSCRIBED_TOPICS_MAX = 10_000;

    /** How often a failure is thrown again while polls wait or deliver the records of other partitions. */
    private static final long REPEAT_FAILURE_NS = 1_000_000_000L;

    private final ClientAgent.Context context;
    private final NanoClock clock;
    private final IsolationLevel isolationLevel;
    private final ChunkQueue chunks = new ChunkQueue();
    private final Fetcher fetcher;
    private final Assignment assignment;
    private final ChunkReader reader;
    private final ConsumerWaits waits;
    private final ReadBarriers barriers;
    private final @Nullable ConsumerGroup group;
    private final AtomicBoolean closed = new AtomicBoolean();
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private volatile @Nullable Thread lastPoller;
    private boolean polling;
    private boolean lastPollFailed;
    private @Nullable Throwable deferredFailure;
    private long repeatFailureAtNs;

    // Client thread only.
    private boolean closing;

    ClientConsumer(
            ConsumerConfig config, ClientAgent.Context context, PrefetchBudget prefetch, Semaphore commitMemory) {
        // The record's constructors do not validate. Brokers cap the fetch limits, so any values will do for those.
        Objects.requireNonNull(config.fetchMaxWait(), "fetchMaxWait");
        config.toBuilder().fetchMaxBytes(1024).fetchMaxWait(Duration.ZERO).build();
        this.context = context;
        this.clock = context.clock();
        this.isolationLevel = config.isolationLevel();
        this.fetcher = new Fetcher(config, context, chunks, prefetch);
        this.assignment = new Assignment(config, context.agent(), fetcher);
        this.waits = new ConsumerWaits(context, chunks);
        this.barriers = new ReadBarriers(context);
        this.group = config.groupId() == null
                ? null
                : new ConsumerGroup(config, context, assignment, fetcher, chunks, commitMemory);
        this.reader = new ChunkReader(config, context.agent(), chunks, assignment, fetcher);
    }

    @Override
    public void assign(String topic, int... partitions) {
        chunks.checkOpen();
        final int count = waits.topic(topic, Arrays.stream(partitions).max().orElse(0))
                .partitions()
                .size();
        final IntStream numbers = partitions.length == 0
                ? IntStream.range(0, count)
                : Arrays.stream(partitions).sorted();
        assignManually(
                numbers.mapToObj(number -> new TopicPartition(topic, number)).toList());
        if (partitions.length == 0) {
            assignment.coversTopic(topic);
        }
    }

    @Override
    public void assign(Collection<TopicPartition> partitions) {
        waits.checkExist(partitions);
        assignManually(partitions);
    }

    private void assignManually(Collection<TopicPartition> partitions) {
        if (!subscription().isEmpty()) {
            throw new IllegalStateException(
                    "the consumer is subscribed: topics=" + subscription() + "; call unsubscribe first");
        }
        if (group != null) {
            group.autoCommit();
            group.forgetDelivered();
        }
        assignment.replace(partitions);
    }

    @Override
    public Set<TopicPartition> assignment() {
        return assignment.names();
    }

    @Override
    public void subscribe(Collection<String> topics, ConsumerRebalanceListener listener) {
        Objects.requireNonNull(listener, "listener");
        final Set<String> names = new TreeSet<>();
        // The constructor validates the name.
        topics.forEach(topic -> names.add(new TopicPartition(topic, 0).topic()));
        if (names.size() > SUBSCRIBED_TOPICS_MAX) {
            throw new IllegalArgumentException(
                    "too many topics: count=" + names.size() + ", max=" + SUBSCRIBED_TOPICS_MAX);
        }
        final int bytes = ConsumerProtocol.encodeSubscription(names, 0, RebalanceMark.INCREMENTAL).length;
        if (bytes > GroupCodec.MEMBER_BYTES_MAX) {
            throw new IllegalArgumentException(GroupCodec.tooLarge(bytes));
        }
        if (names.isEmpty()) {
            unsubscribe();
        } else {
            group().subscribe(Collections.unmodifiableSet(names), listener);
            reader.onSubscribed(listener);
            chunks.stopDelivery();
        }
    }

    @Override
    public Set<String> subscription() {
        return group == null ? Set.of() : group.topics();
    }

    @Override
    public void unsubscribe() {
        chunks.checkOpen();
        if (group == null) {
            assignment.replace(List.of());
        } else {
            group.unsubscribe();
        }
    }

    private ConsumerGroup group() {
        chunks.checkOpen();
        if (group == null) {
            throw new IllegalStateException("the consumer has no group; set groupId in its ConsumerConfig");
        }
        return group;
    }

    @Override
    public void commit() {
        waits.checkMayBlock();
        awaitCommit(commitAsync());
    }

    @Override
    public void commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
        waits.checkMayBlock();
        awaitCommit(commitAsync(offsets));
    }

    private void awaitCommit(CompletableFuture<?> result) {
        try {
            waits.get(result, "a commit");
        } catch (TidemarkException e) {
            final boolean isOutcome =
                    result.handle((done, failure) -> e.equals(failure)).getNow(false);
            throw isOutcome ? e : e.withUnknownOutcome();
        }
    }

    @Override
    public CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> commitAsync() {
        return group().commitPositions();
    }

    @Override
    public CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> commitAsync(
            Map<TopicPartition, OffsetAndMetadata> offsets) {
        if (group().topics().isEmpty() && !assignment.names().containsAll(offsets.keySet())) {
            waits.checkExist(offsets.keySet());
        }
        return group().commit(new LinkedHashMap<>(offsets));
    }

    @Override
    public Map<TopicPartition, OffsetAndMetadata> committed(Collection<TopicPartition> partitions) {
        waits.checkExist(partitions);
        final Map<TopicPartition, OffsetAndMetadata> offsets =
                waits.get(group().committed(Set.copyOf(partitions)), "committed offsets");
        offsets.keySet().retainAll(new HashSet<>(partitions));
        return offsets;
    }

    @Override
    public void seek(String topic, int partition, long offset) {
        if (offset < 0) {
            throw new IllegalArgumentException(
                    "negative offset: topic=" + topic + ", partition=" + partition + ", offset=" + offset);
        }
        chunks.checkOpen();
        assignment.seek(assignment.get(topic, partition), offset);
    }

    @Override
    public void seek(TopicPartition partition, OffsetAndMetadata offset) {
        chunks.checkOpen();
        // A listener seeks only to fetch records again.
        assignment.seek(assignment.get(partition), offset.offset(), offset.leaderEpoch(), !reader.isForListener());
    }

    @Override
    public void seekToBeginning() {
        seekToBeginning(assignment.names());
    }

    @Override
    public void seekToBeginning(Collection<TopicPartition> partitions) {
        assigned(partitions).forEach(partition -> assignment.seek(partition, AssignedPartition.BEGINNING));
    }

    @Override
    public void seekToEnd() {
        seekToEnd(assignment.names());
    }

    @Override
    public void seekToEnd(Collection<TopicPartition> partitions) {
        final List<AssignedPartition> moved = assigned(partitions);
        moved.forEach(partition -> assignment.seek(partition, AssignedPartition.END));
        final long deadlineNs = waits.requestDeadlineNs();
        moved.forEach(partition -> resolve(partition, deadlineNs));
    }

    @Override
    public void seekToCommitted() {
        group().forgetDelivered();
        assigned(assignment.names()).forEach(partition -> assignment.seek(partition, AssignedPartition.COMMITTED));
    }

    @Override
    public GroupPositions groupPositions() {
        return group().positions();
    }

    private List<AssignedPartition> assigned(Collection<TopicPartition> partitions) {
        chunks.checkOpen();
        return assignment.getAll(partitions);
    }

    @Override
    public void seekToTime(Instant time) {
        final long timestamp = Math.max(0, TimeUnit.MILLISECONDS.convert(Duration.between(Instant.EPOCH, time)));
        lookUp(assignment.names(), name -> timestamp, at -> at)
                .forEach((name, at) -> assignment.seek(
                        assignment.get(name),
                        at.found() == null ? at.end() : at.found().offset(),
                        at.topicId()));
    }

    @Override
    public Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions) {
        return lookUp(partitions, name -> OffsetsCall.NO_TIMESTAMP, OffsetsCall.Offsets::start);
    }

    @Override
    public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
        return lookUp(partitions, name -> OffsetsCall.NO_TIMESTAMP, OffsetsCall.Offsets::end);
    }

    @Override
    public Map<TopicPartition, Long> readBarrier(Collection<TopicPartition> partitions) {
        return barriers.await(partitions);
    }

    @Override
    public CompletableFuture<Map<TopicPartition, Long>> readBarrierAsync(Collection<TopicPartition> partitions) {
        return barriers.start(partitions);
    }

    @Override
    public Map<TopicPartition, OffsetAndTimestamp> offsetsForTimes(Map<TopicPartition, Long> timestamps) {
        timestamps.forEach((name, timestamp) -> {
            if (timestamp < 0) {
                throw new IllegalArgumentException(
                        "negative timestamp: partition=" + name + ", timestamp=" + timestamp);
            }
        });
        final Map<TopicPartition, OffsetAndTimestamp> found = new LinkedHashMap<>();
        lookUp(timestamps.keySet(), name -> Objects.requireNonNull(timestamps.get(name)), at -> at)
                .forEach((name, at) -> {
                    if (at.found() != null) {
                        found.put(name, at.found());
                    }
                });
        return found;
    }

    private <T> Map<TopicPartition, T> lookUp(
            Collection<TopicPartition> partitions,
            ToLongFunction<TopicPartition> timestamps,
            Function<OffsetsCall.Offsets, T> resultOf) {
        waits.checkExist(partitions);
        final long deadlineNs = waits.requestDeadlineNs();
        final Map<TopicPartition, OffsetsCall> calls = new LinkedHashMap<>();
        for (TopicPartition name : partitions) {
            calls.put(name, new OffsetsCall(name, timestamps.applyAsLong(name), context.metadata(), deadlineNs));
        }
        context.agent().execute(() -> calls.values().forEach(context.calls()::add));
        final Map<TopicPartition, T> results = new LinkedHashMap<>();
        calls.forEach((name, call) -> results.put(
                name,
                resultOf.apply(waits.get(call.result(), "offsets of " + name).seenWith(isolationLevel))));
        return results;
    }

    @Override
    public void pause(Collection<TopicPartition> partitions) {
        setPaused(partitions, true);
    }

    @Override
    public void resume(Collection<TopicPartition> partitions) {
        setPaused(partitions, false);
    }

    private void setPaused(Collection<TopicPartition> partitions, boolean paused) {
        assigned(partitions).forEach(partition -> partition.pause(paused));
        // Also on resume: a running poll may have passed over the partition's first chunk.
        chunks.stopDelivery();
        context.agent().wakeUp();
    }

    @Override
    public Set<TopicPartition> paused() {
        return assignment.paused();
    }

    @Override
    public void wakeup() {
        waits.wakeup();
    }

    @Override
    public long position(String topic, int partition) {
        chunks.checkOpen();
        return resolve(assignment.get(topic, partition), waits.requestDeadlineNs());
    }

    @Override
    public OffsetAndMetadata positionWithEpoch(TopicPartition partition) {
        final long offset = position(partition);
        return new OffsetAndMetadata(offset, assignment.get(partition).epoch(), "");
    }

    private long resolve(AssignedPartition partition, long deadlineNs) {
        if (partition.position() < 0) {
            final String where = "topic=" + partition.topic() + ", partition=" + partition.partition();
            if (!waits.until(() -> isResolved(partition), "a position: " + where, deadlineNs)) {
                throw new TidemarkException(
                        ErrorCode.REQUEST_TIMED_OUT,
                        "timed out resolving the start offset: " + where + "; check that its leader is running"
                                + context.agent().cluster().warning(),
                        null);
            }
        }
        return partition.position();
    }

    private boolean isResolved(AssignedPartition partition) {
        if (partition.position() < 0) {
            reader.checkNotFailed(partition);
        }
        return partition.position() >= 0;
    }

    @Override
    public List<ConsumedRecord> poll(Duration timeout) {
        final RecordList list = new RecordList(chunks, fetcher.share().budget());
        final List<ConsumedRecord> records = list.records();
        try {
            poll(timeout, list);
        } catch (Throwable e) {
            if (records.isEmpty()) {
                throw e;
            }
            // The positions are already past these records, so they must reach the caller.
            deferredFailure = e;
        }
        return records;
    }

    private void throwDeferredFailure() {
        final Throwable failure = deferredFailure;
        if (failure != null) {
            deferredFailure = null;
            LangUtil.rethrowUnchecked(failure);
        }
    }

    @Override
    public int poll(Duration timeout, RecordHandler handler) {
        Objects.requireNonNull(handler, "handler");
        final long timeoutNs = timeout.isNegative() ? 0 : Deadlines.durationNs(timeout);
        if (polling) {
            throw new IllegalStateException("poll was called from a handler or listener, or by two threads at once");
        }
        // A poll that has begun must be able to release what it holds.
        Headroom.requireStack();
        lastPoller = Thread.currentThread();
        polling = true;
        try {
            chunks.checkOpen();
            throwDeferredFailure();
            waits.onPoll();
            assignment.followAddedPartitions();
            final int count = pollUntil(Deadlines.after(clock.nanoTime(), timeoutNs), handler);
            lastPollFailed = false;
            return count;
        } catch (TidemarkException e) {
            lastPollFailed = true;
            repeatFailureAtNs = Deadlines.after(clock.nanoTime(), REPEAT_FAILURE_NS);
            throw e;
        } finally {
            polling = false;
            if (group != null) {
                group.polledAt(clock.nanoTime());
            }
        }
    }

    private int pollUntil(long deadlineNs, RecordHandler handler) {
        while (true) {
            final long seen = chunks.signals();
            chunks.allowDelivery();
            waits.check();
            final long nowNs = clock.nanoTime();
            long waitNs = Math.min(
                    Deadlines.left(nowNs, deadlineNs), group == null ? Deadlines.FOREVER_NS : group.poll(nowNs));
            final boolean hasFailure = reader.hasFailure();
            if (hasFailure && !lastPollFailed && Deadlines.passed(nowNs, repeatFailureAtNs)) {
                reader.repeatFailure();
            }
            final int count = reader.drain(handler);
            if (count > 0 && group != null) {
                group.onDelivered();
            }
            if (count > 0) {
                return count;
            }
            if (Thread.currentThread().isInterrupted()) {
                waits.onInterruptedPoll(Deadlines.left(nowNs, deadlineNs));
                return 0;
            }
            if (hasFailure) {
                waitNs = Math.min(waitNs, Deadlines.left(nowNs, repeatFailureAtNs));
                if (waitNs == 0) {
                    reader.repeatFailure();
                }
            }
            if (Deadlines.passed(nowNs, deadlineNs)) {
                return 0;
            }
            if (group != null) {
                group.polledAt(nowNs + waitNs);
            }
            chunks.await(seen, clock, nowNs + waitNs);
        }
    }

    @Override
    public void close() {
        close(true);
    }

    @Override
    public void closeWithoutCommit() {
        close(false);
    }

    private void close(boolean mayCommit) {
        Headroom.requireStack();
        if (closed.getAndSet(true)) {
            return;
        }
        final boolean interrupted = Thread.interrupted();
        try {
            // Another thread may still be processing the records of its last poll, so those must not be committed.
            final Thread poller = lastPoller;
            if (group != null
                    && mayCommit
                    && chunks.isOpen()
                    && (poller == null || poller == Thread.currentThread() || !poller.isAlive())) {
                waits.clearWakeup();
                group.release();
            }
        } catch (ClientClosedException e) {
            LOG.warn("the client closed during the close of a consumer, whose last commits may not be stored");
        } finally {
            final CompletableFuture<?> done = beginClose("the consumer is closed");
            if (group != null && !context.agent().isOwnThread()) {
                awaitLeave(done);
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static void awaitLeave(CompletableFuture<?> done) {
        try {
            done.get(CLOSE_WAIT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn("a consumer closed before its coordinator replied; its last commits may not be stored");
        }
    }

    /** Completes when the commits in flight are done and the member has left. Thread-safe. */
    CompletableFuture<?> beginClose(String reason) {
        chunks.end(new ClientClosedException(reason));
        try {
            context.agent().execute(() -> {
                closing = true;
                fetcher.assign(List.of());
                if (group != null) {
                    group.beginClose();
                }
            });
        } catch (ClientClosedException e) {
            // The client has ended the consumer.
            return CompletableFuture.completedFuture(true);
        }
        return ended;
    }

    /** Returns the number of fetches sent. Client thread only. */
    int tick(long nowNs) {
        final int work = group == null ? fetcher.tick(nowNs) : group.tick(nowNs);
        barriers.tick(nowNs);
        if (closing && (group == null || group.isIdle())) {
            end(new ClientClosedException("the consumer is closed"));
        }
        return work;
    }

    /** Returns how long the client thread may park. */
    long idleNs() {
        final long idleNs = group == null ? fetcher.idleNs() : Math.min(fetcher.idleNs(), group.idleNs());
        return barriers.isIdle() && (group == null || group.isIdle()) ? idleNs : Math.min(idleNs, ClientTask.TICK_NS);
    }

    /** Returns a reader that takes the place of this consumer's polls. */
    BatchReader batchReader() {
        return new BatchReader(this, context, chunks, assignment, reader);
    }

    Fetcher fetcher() {
        return fetcher;
    }

    boolean hasEnded() {
        return ended.isDone();
    }

    /** Stops all work; later calls throw the given exception. Client thread only. */
    void end(TidemarkException reason) {
        chunks.end(reason);
        barriers.end(reason);
        fetcher.close();
        if (group != null) {
            group.end(reason);
        }
        ended.complete(true);
    }
}
