package io.tidemark.broker;

import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.fetch.LoadScheduler;
import io.tidemark.log.thread.Runner;
import io.tidemark.log.thread.Workers;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.agrona.concurrent.NanoClock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The threads that wait for the disk on behalf of the lanes' reads. They exist only while in use. Thread-safe. */
final class LoaderThreads implements Executor {
    private static final Logger LOG = LoggerFactory.getLogger(LoaderThreads.class);
    private static final Duration IDLE_TIME = Duration.ofSeconds(10);

    private final String name;
    private final NanoClock clock;
    private final Runner runner;
    private final Workers pool;
    private final int count;

    LoaderThreads(String name, int lanes, NanoClock clock, AgentErrors errors) {
        this.name = name;
        this.clock = clock;
        runner = new Runner(name);
        count = lanes * LoadScheduler.RUNNING_MAX;
        // The lanes' schedulers bound the queue.
        pool = new Workers(runner, count, IDLE_TIME, thrown -> {
            // The JVM may report a mapped-memory fault after its load. The lane then finds the page cold, or faults
            // too.
            if (thrown instanceof InternalError || Runner.isOutOfMemory(thrown)) {
                LOG.warn("A read from the disk has failed: thread={}", name, thrown);
            } else {
                errors.record(thrown);
                errors.handle(thrown);
            }
        });
    }

    @Override
    public void execute(Runnable load) {
        pool.execute(() -> {
            try {
                runner.step();
            } finally {
                load.run();
            }
        });
    }

    /** Waits for the running loads, but no longer than the timeout. Call this after the lanes have stopped. */
    void stop(Duration timeout) {
        pool.shutDown();
        long deadlineNs = clock.nanoTime() + timeout.toNanos();
        threads().forEach(thread -> Uninterruptibly.join(thread, Duration.ofNanos(deadlineNs - clock.nanoTime())));
        if (isBusy()) {
            LOG.warn("A read still waits for the disk: thread={}, waited={}; check the disk", name, timeout);
        }
    }

    private Stream<Thread> threads() {
        return IntStream.range(0, count).mapToObj(pool::thread).filter(Objects::nonNull);
    }

    private boolean isBusy() {
        return threads().anyMatch(Thread::isAlive);
    }

    /**
     * Runs an action that closes the logs. A load that is still running may hold a segment's lock, so the action then
     * gets a thread of its own, and the caller can stop waiting for it.
     */
    CompletionStage<?> closeLogs(Runnable action) {
        if (!isBusy()) {
            action.run();
            return CompletableFuture.completedStage(null);
        }
        return CompletableFuture.runAsync(
                action,
                task -> SystemDependencies.newThread(name + "-close", task).start());
    }
}
