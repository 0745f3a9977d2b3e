package io.tidemark.client.internal.listener;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.RecordSizes;
import io.tidemark.log.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One worker's run over the first records of a backlog. It ends at the first failure, or when the dispatcher stops it.
 * The worker writes the outcome, and the dispatcher reads it once the turn {@link #hasEnded}. Reporting the end needs
 * no memory.
 */
final class Turn implements Runnable {
    /** A turn ends after the handler whose sends bring it to this size. */
    private static final long SENT_BYTES_MAX = 256 * 1024;

    /** What all turns of a listener share. {@code signal} wakes the dispatcher. */
    record Context(
            ListenerSettings settings,
            Handling<?> handling,
            Outputs outputs,
            DeadLetterTopic deadLetters,
            Runnable signal) {}

    private final Context context;
    private final List<ConsumedRecord> records;
    private final @Nullable Retry retry;
    private final @Nullable GroupPositions positions;
    private final Thread dispatcher = Thread.currentThread();
    private final List<ProducerRecord> transaction = new ArrayList<>();
    private final AtomicInteger unacknowledged = new AtomicInteger();

    /** The number of records whose offsets can be committed while the turn runs. */
    private final AtomicInteger completed = new AtomicInteger();

    private volatile boolean isStopping;
    private volatile boolean isAbandoned;
    private volatile boolean hasWorkerLeft;
    private volatile @Nullable Throwable sendFailure;

    /** Guarded by this, so that an interrupt cannot reach the executor's next task. */
    private @Nullable Thread worker;

    private int handled;
    private long sentBytes;
    private @Nullable Throwable handlerFailure;

    /**
     * Creates a turn on the dispatcher's thread.
     *
     * @param retry the earlier failures of the first record
     * @param positions for a transactional listener: its membership, and the offset that follows all these records
     */
    Turn(Context context, List<ConsumedRecord> records, @Nullable Retry retry, @Nullable GroupPositions positions) {
        this.context = context;
        this.records = records;
        this.retry = retry;
        this.positions = positions;
    }

    @Override
    public void run() {
        if (!begin()) {
            return;
        }
        try {
            work();
        } catch (Throwable e) {
            sendFailure = e;
        } finally {
            leave();
            context.signal.run();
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

    private void work() {
        if (retry != null && isDeadLetter()) {
            emit(List.of(context.deadLetters.letterOf(records.get(0), retry)));
            handled = 1;
        } else if (!records.isEmpty()) {
            handleRecords();
        }
        if (positions != null && (handled > 0 || records.isEmpty()) && !isAbandoned) {
            context.outputs.commit(transaction, handledOf(positions), () -> isAbandoned);
        }
    }

    private GroupPositions handledOf(GroupPositions all) {
        if (handled == records.size()) {
            return all;
        }
        final ConsumedRecord next = records.get(handled);
        return all.withOffsets(
                Map.of(new TopicPartition(next.topic(), next.partition()), new OffsetAndMetadata(next.offset())));
    }

    private void handleRecords() {
        final int attempt = retry == null ? 1 : retry.attempts() + 1;
        do {
            final List<ProducerRecord> sends;
            try {
                sends = context.handling.handle(records.get(handled), attempt);
            } catch (Throwable e) {
                handlerFailure = e;
                return;
            } finally {
                // The status that a handler has left must fail neither the sends nor the next handler.
                Thread.interrupted();
            }
            if (!sends.isEmpty() && !isAbandoned) {
                emit(sends);
            }
            handled++;
            if (sentBytes == 0) {
                completed.lazySet(handled);
            }
        } while (handled < records.size() && !isStopping && sentBytes < SENT_BYTES_MAX);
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
    synchronized boolean abandon() {
        final boolean wasAbandoned = isAbandoned;
        isAbandoned = true;
        cancel();
        if (worker == null || wasAbandoned) {
            return false;
        }
        worker.interrupt();
        return true;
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

    /** Returns the offset of the first record that a listener without transactions must not commit yet. */
    long uncommittableOffset() {
        final int count = completed.get();
        return count < records.size() ? records.get(count).offset() : lastOffset() + 1;
    }

    long lastOffset() {
        return records.get(records.size() - 1).offset();
    }

    /** Returns the number of records that need no further turn. */
    int finished() {
        if (sendFailure == null) {
            return handled;
        }
        return positions == null ? completed.get() : 0;
    }

    /** Returns why the sends or the transaction have failed, or null. */
    @Nullable
    Throwable sendFailure() {
        return sendFailure;
    }

    /** Returns what the codec or the handler threw for the record after the handled ones, or null. */
    @Nullable
    Throwable handlerFailure() {
        return handlerFailure;
    }
}
