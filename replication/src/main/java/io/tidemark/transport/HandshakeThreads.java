package io.tidemark.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.tidemark.log.thread.Runner;
import io.tidemark.log.thread.Workers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the public-key operations of TLS handshakes off the transport's thread. Accepted connections share one thread,
 * so they can use one core at most and do not delay outgoing ones. Password checks have a third thread, so
 * they delay no handshake. The threads exist only while they are in use.
 */
final class HandshakeThreads {
    static final int PASSWORD_CHECKS_MAX = 1024;

    private static final Duration IDLE_TIME = Duration.ofSeconds(5);

    private final Pool inbound;
    private final Pool outbound;
    private final Pool logins;

    HandshakeThreads(String name, Function<String, Runner> runners) {
        inbound = new Pool(runners.apply(name + "-tls-accept"), Integer.MAX_VALUE);
        outbound = new Pool(runners.apply(name + "-tls-connect"), Integer.MAX_VALUE);
        logins = new Pool(runners.apply(name + "-login"), PASSWORD_CHECKS_MAX);
    }

    Executor executor(Channel channel) {
        return (channel.parent() == null ? outbound : inbound).executor(channel);
    }

    /** Implements {@link RawConnection#checkPassword}. */
    <T> void checkPassword(Connection connection, Channel channel, Supplier<T> check, Consumer<T> then) {
        try {
            final CompletableFuture<T> unused = CompletableFuture.supplyAsync(check, logins.executor(channel))
                    .whenCompleteAsync(
                            (result, failure) -> {
                                if (failure == null) {
                                    then.accept(result);
                                } else {
                                    connection.report(
                                            ConnectionProblem.REQUEST_FAILED, ", cause=" + failure.getMessage());
                                    connection.close();
                                }
                            },
                            channel.eventLoop());
        } catch (RejectedExecutionException e) {
            // Clients connect again after a close, whereas they treat a rejected login as final.
            connection.report(ConnectionProblem.TOO_MANY_LOGINS, ", waiting=" + logins.waiting.get());
            connection.close();
        }
    }

    void close() {
        inbound.workers.shutDown();
        outbound.workers.shutDown();
        logins.workers.shutDown();
    }

    /** One thread and its queue. A task that throws closes its channel, and the peer connects again. */
    private static final class Pool {
        private final Runner runner;
        private final Workers workers;
        private final int waitingMax;
        private final AtomicInteger waiting = new AtomicInteger();

        /** The channel of the running task. Only the pool's thread. */
        private @Nullable Channel current;

        Pool(Runner runner, int waitingMax) {
            this.runner = runner;
            this.workers = new Workers(runner, 1, IDLE_TIME, thrown -> closeCurrent());
            this.waitingMax = waitingMax;
        }

        /** For the transport's thread. */
        Executor executor(Channel channel) {
            return task -> {
                if (waiting.get() >= waitingMax) {
                    throw new RejectedExecutionException("too many tasks are waiting");
                }
                waiting.incrementAndGet();
                try {
                    workers.execute(() -> run(task, channel));
                } catch (OutOfMemoryError threadLimit) {
                    waiting.decrementAndGet();
                    throw new RejectedExecutionException("cannot start a thread for the handshake", threadLimit);
                }
            };
        }

        /** Skips closed channels, so that the limit on pending handshakes also bounds the queued work. */
        private void run(Runnable task, Channel channel) {
            waiting.decrementAndGet();
            current = channel;
            runner.step();
            if (channel.isOpen()) {
                task.run();
            }
            current = null;
        }

        private void closeCurrent() {
            if (current != null && current.isOpen()) {
                final ChannelFuture unused = current.close();
            }
            current = null;
        }
    }
}
