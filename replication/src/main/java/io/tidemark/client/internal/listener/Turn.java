package io.tidemark.client.internal.listener;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.ListenerStatus;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.RecordSizes;
import io.tidemark.log.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;

/**
 * One worker's run over the first records of a queue. It ends at the first failure that it cannot move to the retry
 * topic, or when the dispatcher stops it. The worker writes the outcome, and the dispatcher reads it once the turn
 * {@link #hasEnded}. Reporting the end needs no memory.
 */
final class Turn implements Runnable {
    /** A turn ends after the handler whose sends bring it to this size. */
    private static final long SENT_BYTES_MAX = 256 * 1024;

    /** Bounds the errors that a turn holds. */
    private static final int DELAYED_MAX = 100;

    /** A handler that ignores its interrupt for this long is overdue. */
    private static final long INTERRUPT_NS = TimeUnit.SECONDS.toNanos(1);

    /** What all turns of a listener share. {@code signal} wakes the dispatcher. */
    record Context(
            ListenerSettings settings,
            Handling<?> handling,
            Outputs outputs,
            DeadLetterTopic deadLetters,
            RetryTopic retries,
            NanoClock clock,
            Runnable signal) {
        Context forPartition(TopicPartition name) {
            return new Context(settings.forPartition(name), handling, outputs, deadLetters, retries, clock, signal);
        }
    }

    /** A record whose copy the turn has tried to send to the retry topic. */
    record Delayed(ConsumedRecord record, Retry retry) {}

    private final Context context;
    private final List<ConsumedRecord> records;
    private final @Nullable Retry retry;
    private final @Nullable GroupPositions positions;
    private final CrashSearch.@Nullable Mark mark;
    private final Attempts<?> attempts;
    private final long startNs;
    private final Thread dispatcher = Thread.currentThread();
    private final List<ProducerRecord> transaction = new ArrayList<>();
    private final List<Delayed> delayed = new ArrayList<>();
    private final AtomicInteger unacknowledged = new AtomicInteger();

    /** The number of records whose offsets can be committed while the turn runs. */
    private final AtomicInteger completed = new AtomicInteger();

    /** The number of records whose handler has returned. */
    private final AtomicInteger handled = new AtomicInteger();

    /** Set while the handlers run. The thread that clears it decides whether a transaction follows. */
    private final AtomicBoolean mayCommit = new AtomicBoolean();

    private volatile long overdueNs;
    private volatile boolean isStopping;
    private volatile boolean isAbandoned;
    private volatile boolean hasWorkerLeft;
    private volatile @Nullable Throwable sendFailure;

    /** Guarded by this, so that an interrupt cannot reach the executor's next task. */
    private @Nullable Thread worker;

    private @Nullable CompletableFuture<?> markCommit;
    private long sentBytes;

    /** Dispatcher's thread only. */
    private boolean isOverdueLogged;

    /**
     * Creates a turn on the dispatcher's thread.
     *
     * @param retry the earlier failures of the first record
     * @param positions for a transactional listener: its membership, and the offset that follows all these records
     */
    Turn(
            Context context,
            List<ConsumedRecord> records,
            @Nullable Retry retry,
            @Nullable GroupPositions positions,
            CrashSearch.@Nullable Mark mark,
            long nowNs) {
        this.context = context;
        this.records = records;
        this.retry = retry;
        this.positions = positions;
        this.mark = mark;
        this.attempts = new Attempts<>(context.handling, context.settings);
        this.startNs = nowNs;
        this.overdueNs = Deadlines.after(nowNs, context.settings.attemptMaxNs());
    }

    /** Makes the handlers wait for the commit of the mark. Call it before the executor gets the turn. */
    void awaitMark(CompletableFuture<?> commit) {
        markCommit = commit;
    }

    @Override
    public void run() {
        if (!begin()) {
            return;
        }
        try {
            work();
        } catch (ExecutionException e) {
            sendFailure = e.getCause();
        } catch (Throwable e) {
            sendFailure = e;
        } finally {
            leave();
        }
    }

    private synchronized boolean begin() {
        worker = hasWorkerLeft ? null : Thread.currentThread();
        // An executor that runs the turn in its caller must return to the next poll soon.
        isStopping = worker == dispatcher;
        return worker != null;
    }

    private synchronized void leave() {
        worker = null;
        if (isAbandoned) {
            Thread.interrupted();
        }
        hasWorkerLeft = true;
    }

    private void work() throws ExecutionException, InterruptedException {
        if (markCommit != null) {
            markCommit.get();
        } else if (mark != null && positions != null) {
            commit(List.of(), positions, mark.position());
        }
        mayCommit.set(true);
        if (retry != null && isDeadLetter()) {
            emit(List.of(context.deadLetters.letterOf(records.get(0), retry)));
            handled.set(1);
        } else if (retry != null && retry.isDelayed()) {
            delay(records.get(0), retry);
            handled.set(1);
        } else if (!records.isEmpty()) {
            handleRecords();
        }
        if (positions != null && mayCommit.getAndSet(false) && !isAbandoned) {
            commitHandled(positions);
        }
    }

    /** A step that has failed commits too, because its mark would blame the record for a later crash. */
    private void commitHandled(GroupPositions end) {
        final int count = handled.get();
        try {
            if (count == records.size()) {
                context.outputs.commit(transaction, end, () -> isAbandoned);
            } else if (count > 0 || isStep()) {
                commit(transaction, end, positionAt(count, end));
            }
        } catch (TidemarkException aborted) {
            if (isStep() && count > 0) {
                commit(List.of(), end, positionAt(0, end));
            }
            throw aborted;
        }
    }

    private OffsetAndMetadata positionAt(int index, GroupPositions end) {
        final String metadata = end.offsets().values().iterator().next().metadata();
        // Only a step commits without a handled record, and it has a mark.
        return Positions.with(
                index == 0 ? Objects.requireNonNull(mark).position() : Positions.after(records, index), metadata);
    }

    private void commit(List<ProducerRecord> sends, GroupPositions member, OffsetAndMetadata position) {
        final TopicPartition name = member.offsets().keySet().iterator().next();
        context.outputs.commit(sends, member.withOffsets(Map.of(name, position)), () -> isAbandoned);
    }

    private void handleRecords() {
        final int attempt = retry == null ? 1 : retry.attempts() + 1;
        final AtomicBoolean isPaused = context.handling.isPaused();
        int count = 0;
        while (!isPaused.get() && !isAbandoned) {
            final List<ProducerRecord> sends = attempts.run(records, count, attempt);
            if (sends == null) {
                final boolean mayCopy = !isAbandoned
                        && context.retries.isReady()
                        && !context.settings.delaysInOrder(records.get(count));
                final Throwable error = mayCopy ? attempts.takeErrorToDelay(attempt) : null;
                if (error == null) {
                    return;
                }
                delay(records.get(count), Retry.delayed(records.get(count).offset(), attempt, error, startNs));
            } else if (!sends.isEmpty() && !isAbandoned) {
                emit(sends);
            }
            count += attempts.size();
            handled.lazySet(count);
            // Once record 3 has sent something, the offset stays at 3 until the turn has ended and all its sends are
            // acknowledged. If 4 were committed sooner, a crash could lose that send.
            if (sentBytes == 0) {
                completed.lazySet(count);
            }
            if (count == records.size() || isStopping || sentBytes >= SENT_BYTES_MAX || delayed.size() >= DELAYED_MAX) {
                return;
            }
        }
    }

    private void delay(ConsumedRecord record, Retry failed) {
        delayed.add(new Delayed(record, failed));
        emit(List.of(context.retries.copyOf(record, failed.attempts(), context.settings)));
    }

    private void emit(List<ProducerRecord> sends) {
        for (ProducerRecord record : sends) {
            sentBytes += RecordSizes.of(record);
            if (positions != null) {
                transaction.add(record);
                continue;
            }
            unacknowledged.incrementAndGet();
            try {
                context.outputs.send(record, (position, failure) -> onSent(failure));
            } catch (RuntimeException | Error e) {
                unacknowledged.decrementAndGet();
                throw e;
            }
        }
    }

    /** Runs on the client's thread. */
    private void onSent(@Nullable TidemarkException failure) {
        if (failure != null) {
            sendFailure = failure;
            isStopping = true;
        }
        if (unacknowledged.decrementAndGet() <= 0 && hasWorkerLeft) {
            context.signal.run();
        }
    }

    /** Makes the turn end after its current record. Does nothing if no worker has begun it. */
    void stop() {
        isStopping = true;
    }

    /** Like {@link #stop}, and ends a turn that no worker has begun. */
    synchronized void cancel() {
        isStopping = true;
        hasWorkerLeft |= worker == null;
    }

    /** Ends a turn that the executor has not accepted. */
    void reject(Throwable cause) {
        sendFailure = cause;
        cancel();
    }

    /** Interrupts the handler. The dispatcher no longer uses the outcome. Returns whether a handler was running. */
    synchronized boolean abandon(long nowNs) {
        final boolean wasAbandoned = isAbandoned;
        isAbandoned = true;
        cancel();
        if (worker == null || wasAbandoned) {
            return false;
        }
        overdueNs = nowNs + Math.min(INTERRUPT_NS, overdueNs - nowNs);
        worker.interrupt();
        return true;
    }

    /** Returns true if the turn has no transaction in progress or committed. It then never begins one. */
    boolean preventCommit() {
        return mayCommit.getAndSet(false);
    }

    /** Returns whether the handler has called {@code System.exit}, whose shutdown hooks may close the listener. */
    boolean isExiting() {
        return Stream.of(stack()).anyMatch(frame -> frame.getClassName().equals("java.lang.Shutdown"));
    }

    private synchronized StackTraceElement[] stack() {
        return worker == null ? new StackTraceElement[0] : worker.getStackTrace();
    }

    /** The age of the turn stands for that of its attempt, because it begins none after its short slice. */
    boolean isOverdue(long nowNs) {
        return !hasWorkerLeft && !records.isEmpty() && Deadlines.passed(nowNs, overdueNs);
    }

    /** Logs an overdue turn once. */
    void logOverdue(ListenerReport report, long nowNs) {
        if (!isOverdueLogged) {
            isOverdueLogged = true;
            report.onOverdue(asFailure(nowNs), nowNs);
        }
    }

    /** Describes an overdue turn, with the stack of its worker. Thread-safe. */
    ListenerStatus.Failure asFailure(long nowNs) {
        final ConsumedRecord record = records.get(Math.min(handled.get(), records.size() - 1));
        final Throwable error = new TimeoutException(
                "an attempt has not ended: elapsedMs=" + TimeUnit.NANOSECONDS.toMillis(nowNs - startNs)
                        + "; give the handler's calls a timeout, or raise maxPollInterval if it needs longer");
        error.setStackTrace(stack());
        final History history = History.of(record, context.settings);
        return history.asFailure(retry == null ? 0 : retry.attempts(), error, true);
    }

    long startNs() {
        return startNs;
    }

    CrashSearch.@Nullable Mark mark() {
        return mark;
    }

    boolean isRetry() {
        return retry != null;
    }

    boolean isStep() {
        return mark != null && mark.isStep();
    }

    boolean isIsolated() {
        return mark != null && mark.isIsolated();
    }

    List<Delayed> delayed() {
        return delayed;
    }

    boolean hasSent() {
        return sentBytes > 0;
    }

    synchronized boolean isRunBy(Thread thread) {
        return worker == thread;
    }

    boolean isAbandoned() {
        return isAbandoned;
    }

    /** Returns whether the turn has or waits for a worker. A turn that waits for acknowledgements needs none. */
    boolean needsWorker() {
        return !hasWorkerLeft;
    }

    boolean hasEnded() {
        return hasWorkerLeft && unacknowledged.get() <= 0;
    }

    boolean isDeadLetter() {
        return retry != null && retry.isDead(context.settings);
    }

    List<ConsumedRecord> records() {
        return records;
    }

    /** Returns the number of records whose offsets the dispatcher may commit while the turn runs. */
    int committable() {
        return positions == null ? completed.get() : 0;
    }

    /** Returns the number of records that need no further turn. */
    int finished() {
        return sendFailure == null ? handled.get() : committable();
    }

    /** Returns why the sends or the transaction have failed, or null. */
    @Nullable
    Throwable sendFailure() {
        return sendFailure;
    }

    /** An error in them belongs to the records after the handled ones. */
    Attempts<?> attempts() {
        return attempts;
    }
}
