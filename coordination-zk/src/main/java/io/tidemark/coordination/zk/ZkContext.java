package io.tidemark.coordination.zk;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.internal.support.BackgroundFailures;
import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.coordination.spi.CallbackExecutor;
import io.tidemark.coordination.spi.ClientLoop;
import io.tidemark.coordination.spi.PendingCalls;
import java.time.Duration;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** State shared by the components of one client, including the count of open connections. Thread-safe. */
final class ZkContext {
    /** Large because all child names of a directory arrive in one reply. */
    static final int REPLY_BYTES_MAX = 16 * 1024 * 1024;

    private volatile ZkAddress address;
    private final ZkPaths paths;
    private final ZkSecurity security;
    private final CoordinationConfig config;
    private final CallbackExecutor callbacks;
    private final ClientLoop loop;
    private final PendingCalls calls;
    /** Has one party for this object and one for each connection whose threads may still run. */
    private final Phaser openHandles = new Phaser(1);

    ZkContext(ZkAddress address, CoordinationConfig config, Consumer<Throwable> onFault) {
        this.address = address;
        this.paths = new ZkPaths(address.chroot());
        this.security = new ZkSecurity(config);
        this.config = config;
        this.callbacks = new CallbackExecutor(config);
        this.loop = new ClientLoop(config.clientName() + "-zk", onFault);
        this.calls = new PendingCalls(loop, callbacks, config, "ZooKeeper", address.servers());
    }

    ZkAddress address() {
        return address;
    }

    /** Makes every connection use these servers from its next attempt. Called on the loop. */
    void follow(ZkAddress changed) {
        address = changed;
    }

    ZkPaths paths() {
        return paths;
    }

    ZkSecurity security() {
        return security;
    }

    CoordinationConfig config() {
        return config;
    }

    CallbackExecutor callbacks() {
        return callbacks;
    }

    ClientLoop loop() {
        return loop;
    }

    PendingCalls calls() {
        return calls;
    }

    void handleOpened() {
        openHandles.register();
    }

    /** Runs a bounded blocking task on a new thread, which {@link #awaitHandlesClosed} waits for. */
    void runBlocking(String what, Runnable task) {
        openHandles.register();
        SystemSeam.newDaemonThread(config.clientName() + "-zk-" + what, () -> {
                    try {
                        BackgroundFailures.run("the ZooKeeper client's " + what, task);
                    } finally {
                        openHandles.arriveAndDeregister();
                    }
                })
                .start();
    }

    /** Stops a connection's threads from a new thread, since that can block, for example on name resolution. */
    void endThreadsOf(RevisionClient client) {
        SystemSeam.newDaemonThread(config.clientName() + "-zk-closer", () -> {
                    try {
                        client.endThreads(
                                Math.toIntExact(config.operationTimeout().toMillis()));
                    } catch (InterruptedException interrupted) {
                        Thread.currentThread().interrupt();
                    } finally {
                        openHandles.arriveAndDeregister();
                    }
                })
                .start();
    }

    boolean awaitHandlesClosed(Duration timeout) {
        int phase = openHandles.arrive();
        return Uninterruptibly.await(timeout, (left, unit) -> {
            try {
                openHandles.awaitAdvanceInterruptibly(phase, left, unit);
                return true;
            } catch (TimeoutException late) {
                return false;
            }
        });
    }
}
