package io.tidemark.transport;

import io.netty.channel.Channel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs the public-key operations of TLS handshakes off the transport's thread. Accepted connections share one thread,
 * so they can use one core at most and do not delay outgoing ones. Password checks have a third thread, so
 * they delay no handshake. The threads exist only while they are in use.
 */
final class HandshakeThreads {
    static final int PASSWORD_CHECKS_MAX = 1024;

    private static final long IDLE_SECONDS = 5;

    private final ThreadPoolExecutor inbound;
    private final ThreadPoolExecutor outbound;
    private final ThreadPoolExecutor logins;

    HandshakeThreads(String name) {
        inbound = newPool(name + "-tls-accept", Integer.MAX_VALUE);
        outbound = newPool(name + "-tls-connect", Integer.MAX_VALUE);
        logins = newPool(name + "-login", PASSWORD_CHECKS_MAX);
    }

    private static ThreadPoolExecutor newPool(String name, int tasksMax) {
        final ThreadPoolExecutor pool = new ThreadPoolExecutor(
                1, 1, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(tasksMax), task -> {
                    final Thread thread = NettyTransport.newThread(name, task);
                    thread.setDaemon(true);
                    return thread;
                });
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    Executor executor(Channel channel) {
        return executor(channel.parent() == null ? outbound : inbound, channel);
    }

    /** Implements {@link RawConnection#checkPassword}. */
    <T> void checkPassword(Connection connection, Channel channel, Supplier<T> check, Consumer<T> then) {
        try {
            final CompletableFuture<T> unused = CompletableFuture.supplyAsync(check, executor(logins, channel))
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
            connection.report(
                    ConnectionProblem.TOO_MANY_LOGINS,
                    ", waiting=" + logins.getQueue().size());
            connection.close();
        }
    }

    private static Executor executor(Executor pool, Channel channel) {
        return task -> {
            try {
                pool.execute(() -> run(task, channel));
            } catch (OutOfMemoryError threadLimit) {
                throw new RejectedExecutionException("cannot start a thread for the handshake", threadLimit);
            }
        };
    }

    /** Skips closed channels, so that the limit on pending handshakes also bounds the queued work. */
    private static void run(Runnable task, Channel channel) {
        try {
            if (channel.isOpen()) {
                task.run();
            }
        } catch (RejectedExecutionException e) {
            // The transport may have closed before the task could report back.
            if (channel.isOpen()) {
                throw e;
            }
        }
    }

    void close() {
        inbound.shutdown();
        outbound.shutdown();
        logins.shutdown();
    }
}
