package io.tidemark.client.internal.producer;

import io.tidemark.client.OffsetCallback;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.log.thread.Runner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The future of a send, which is its own callback. Cancelling it does not withdraw the record. */
final class SendFuture extends CompletableFuture<RecordPosition> implements OffsetCallback {
    private final ClientAgent agent;

    SendFuture(ClientAgent agent) {
        this.agent = agent;
    }

    /** There is only one call, so it waits while the host has no memory. Completing again runs the remaining stages. */
    @Override
    public void onOffset(String topic, int partition, long offset, @Nullable TidemarkException failure) {
        while (true) {
            try {
                if (failure == null) {
                    complete(new RecordPosition(topic, partition, offset));
                } else {
                    completeExceptionally(failure);
                }
                return;
            } catch (OutOfMemoryError e) {
                Runner.pause();
            }
        }
    }

    @Override
    public RecordPosition join() {
        checkMayWait();
        agent.yieldUntilDone(this, Long.MAX_VALUE);
        return super.join();
    }

    @Override
    public RecordPosition get() throws InterruptedException, ExecutionException {
        checkMayWait();
        agent.yieldUntilDone(this, Long.MAX_VALUE);
        return super.get();
    }

    @Override
    public RecordPosition get(long timeout, TimeUnit unit)
            throws InterruptedException, ExecutionException, TimeoutException {
        checkMayWait();
        return super.get(agent.yieldUntilDone(this, unit.toNanos(timeout)), TimeUnit.NANOSECONDS);
    }

    private void checkMayWait() {
        if (!isDone()) {
            agent.checkMayBlock();
        }
    }
}
