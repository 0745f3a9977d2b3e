package io.tidemark.jmh.cluster;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.ThreadingMode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.agrona.concurrent.YieldingIdleStrategy;

/** Runs each broker on a host thread that never parks during a sample. */
final class YieldingHosts {
    private static final long PAUSED_PARK_NS = TimeUnit.MILLISECONDS.toNanos(20);

    private volatile boolean isPaused;

    Broker start(BrokerConfig.Builder builder) {
        BrokerConfig config = builder.threading(ThreadingMode.INVOKER).build();
        CompletableFuture<Broker> started = new CompletableFuture<>();
        new Thread(() -> host(config, started), "host").start();
        return started.join();
    }

    /** Pause between samples, so that polling does not disturb the other systems. */
    void setPaused(boolean value) {
        isPaused = value;
    }

    private void host(BrokerConfig config, CompletableFuture<Broker> started) {
        Broker broker;
        try {
            broker = Broker.start(config);
        } catch (RuntimeException | Error e) {
            started.completeExceptionally(e);
            return;
        }
        started.complete(broker);
        while (true) {
            int work = broker.invoke();
            if (work == 0 && isPaused) {
                LockSupport.parkNanos(PAUSED_PARK_NS);
            } else {
                YieldingIdleStrategy.INSTANCE.idle(work);
            }
        }
    }
}
