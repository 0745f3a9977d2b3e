package io.tidemark.client.internal.producer;

import io.tidemark.client.OffsetCallback;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.thread.Runner;
import io.tidemark.wire.ErrorCode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The future of a send, which is its own callback. Cancelling it does not withdraw the record. Its failure counts as
 * {@linkplain UnseenFailures unseen} until the application looks at it. Thread-safe.
 */
final class SendFuture extends SendStage<RecordPosition> implements OffsetCallback {
    /** A long chain of stages must not stay reachable from its last one. Further ones count as other futures. */
    private static final int LISTED_STAGES_MAX = 32;

    private final LoneSends lone;
    private final @Nullable UnseenFailures unseen;
    private final long thread = Thread.currentThread().getId();

    // One thread writes a flag and then reads the entry, and another does the reverse, so one of them sees both.
    private volatile boolean isSeen;
    private volatile boolean isPassedOn;
    private volatile UnseenFailures.@Nullable Entry entry;

    /** The stages that were added before the completion. One that a race omits counts as another future. */
    private volatile @Nullable Stage<?> lastStage;

    private final class Stage<T> extends SendStage<T> {
        private final @Nullable Stage<?> previous;
        private final int number;

        Stage(@Nullable Stage<?> previous) {
            this.previous = previous;
            this.number = previous == null ? 1 : previous.number + 1;
        }

        @Override
        SendFuture send() {
            return SendFuture.this;
        }
    }

    /** Creates the future on the thread that sends. Without {@code unseen}, something else reports a failure. */
    SendFuture(LoneSends lone, @Nullable UnseenFailures unseen) {
        this.lone = lone;
        this.unseen = unseen;
    }

    @Override
    SendFuture send() {
        return this;
    }

    <T> CompletableFuture<T> newStage() {
        final Stage<?> last = lastStage;
        if (isDone() || (last != null && last.number == LISTED_STAGES_MAX)) {
            return new Stage<>(null);
        }
        final Stage<T> stage = new Stage<>(last);
        lastStage = stage;
        return stage;
    }

    /** Notes that the application has the failure, or a handler for it. */
    void onSeen() {
        isSeen = true;
        withdraw();
    }

    /**
     * Notes that another future gets the outcome. Whether anybody looks at that one cannot be known, so a failure is
     * logged but not thrown.
     */
    void onPassedOn() {
        isPassedOn = true;
        withdraw();
    }

    private void withdraw() {
        final UnseenFailures.Entry counted = entry;
        if (counted != null && (isSeen || isPassedOn)) {
            counted.withdraw(isSeen);
        }
    }

    /** Can be repeated. */
    void fail(String topic, Throwable failure) {
        if (unseen != null && entry == null && !isSeen) {
            if (hasOtherDependents()) {
                isPassedOn = true;
            }
            final TidemarkException cause = failure instanceof TidemarkException known
                    ? known
                    : new TidemarkException(ErrorCode.INTERNAL, failure.toString(), failure);
            entry = unseen.add(thread, topic, cause, 1);
            withdraw();
        }
        completeExceptionally(failure);
    }

    /** Each own stage is one dependent. Any more are waiting threads, or futures such as that of {@code allOf}. */
    private boolean hasOtherDependents() {
        int others = getNumberOfDependents();
        for (Stage<?> stage = lastStage; stage != null; stage = stage.previous) {
            others += stage.getNumberOfDependents() - 1;
        }
        return others > 0;
    }

    /** There is only one call, so it waits while the host has no memory. Completing again runs the remaining stages. */
    @Override
    public void onOffset(String topic, int partition, long offset, @Nullable TidemarkException failure) {
        boolean isPending = failure != null || !isDone();
        while (isPending) {
            try {
                if (failure == null) {
                    succeed(topic, partition, offset);
                } else {
                    fail(topic, failure);
                }
                isPending = false;
            } catch (OutOfMemoryError e) {
                Runner.pause();
            }
        }
        lone.onCompleted(this);
    }

    void succeed(String topic, int partition, long offset) {
        complete(new RecordPosition(topic, partition, offset));
    }

    @Override
    public RecordPosition join() {
        prepareWait(Long.MAX_VALUE);
        return super.join();
    }

    @Override
    public RecordPosition get() throws InterruptedException, ExecutionException {
        prepareWait(Long.MAX_VALUE);
        return super.get();
    }

    @Override
    public RecordPosition get(long timeout, TimeUnit unit)
            throws InterruptedException, ExecutionException, TimeoutException {
        return super.get(prepareWait(unit.toNanos(timeout)), TimeUnit.NANOSECONDS);
    }

    /** Returns what is left of the timeout. */
    private long prepareWait(long timeoutNs) {
        if (isDone()) {
            return timeoutNs;
        }
        lone.agent().checkMayBlock();
        try {
            return lone.await(this, timeoutNs);
        } catch (OutOfMemoryError e) {
            // The client's thread completes the future.
            return timeoutNs;
        }
    }
}
