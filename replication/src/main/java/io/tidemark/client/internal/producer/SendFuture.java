package io.tidemark.client.internal.producer;

import io.tidemark.client.OffsetCallback;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.thread.Runner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The future of a send, which is its own callback. Cancelling it does not withdraw the record. */
final class SendFuture extends CompletableFuture<RecordPosition> implements OffsetCallback {
    private final LoneSends lone;

    SendFuture(LoneSends lone) {
        this.lone = lone;
    }

    /** There is only one call, so it waits while the host has no memory. Completing again runs the remaining stages. */
    @Override
    public void onOffset(String topic, int partition, long offset, @Nullable TidemarkException failure) {
        boolean isPending = !isDone();
        while (isPending) {
            try {
                if (failure == null) {
                    succeed(topic, partition, offset);
                } else {
                    completeExceptionally(failure);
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
