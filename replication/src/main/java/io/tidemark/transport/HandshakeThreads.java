package io.tidemark.transport;

import io.netty.channel.Channel;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs the public-key operations of TLS handshakes off the transport's thread. Accepted connections share one thread,
 * so they can use one core at most and do not delay outgoing ones. The threads exist only while they are in use.
 */
final class HandshakeThreads {
    private static final long IDLE_SECONDS = 5;

    private final ThreadPoolExecutor inbound;
    private final ThreadPoolExecutor outbound;

    HandshakeThreads(String name) {
        inbound = newPool(name + "-tls-accept");
        outbound = newPool(name + "-tls-connect");
    }

    private static ThreadPoolExecutor newPool(String name) {
        final ThreadPoolExecutor pool =
                new ThreadPoolExecutor(1, 1, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                    final Thread thread = NettyTransport.newThread(name, task);
                    thread.setDaemon(true);
                    return thread;
                });
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    Executor executor(Channel channel) {
        final Executor pool = channel.parent() == null ? outbound : inbound;
        return task -> {
            try {
                pool.execute(() -> run(task, channel));
            } catch (OutOfMemoryError threadLimit) {
                throw new RejectedExecutionException("cannot start a thread for the TLS handshake", threadLimit);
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
    }
}
