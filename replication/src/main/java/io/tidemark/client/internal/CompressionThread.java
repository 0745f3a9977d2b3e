package io.tidemark.client.internal;

import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.ClientTask;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.thread.Runner;
import io.tidemark.log.thread.Workers;
import io.tidemark.transport.NettyTransport;
import java.time.Duration;
import java.util.concurrent.Executor;

/** The thread that compresses a client's batches. It starts on demand, and ends when idle or with the client. */
final class CompressionThread implements Executor, ClientTask {
    private static final Duration IDLE_TIME = Duration.ofSeconds(10);
    private static final long STOP_WAIT_MS = 500;

    private final Runner runner = NettyTransport.runner("tidemark-compression");
    /** The producers submit a task only after the previous one has run out of batches. */
    private final Workers workers;

    CompressionThread(ClientAgent agent) {
        workers = new Workers(runner, 1, IDLE_TIME, agent::fail);
    }

    /** Repeats the task if it runs out of memory. Any other throwable fails the client. */
    @Override
    public void execute(Runnable task) {
        workers.execute(() -> {
            while (!runner.attempt(task)) {
                // The attempt has paused.
            }
        });
    }

    @Override
    public int tick(long nowNs) {
        return 0;
    }

    @Override
    public long idleNs() {
        return Deadlines.FOREVER_NS;
    }

    @Override
    public void end(TidemarkException reason) {
        workers.shutDown();
        final Thread last = workers.thread(0);
        try {
            if (last != null) {
                last.join(STOP_WAIT_MS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
