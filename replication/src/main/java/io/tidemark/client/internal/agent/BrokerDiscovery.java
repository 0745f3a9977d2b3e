package io.tidemark.client.internal.agent;

import io.tidemark.log.thread.Runner;
import io.tidemark.text.LogText;
import io.tidemark.transport.NettyTransport;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the broker addresses again while no known broker replies. The read blocks, so it runs on a temporary thread.
 * Client thread only.
 */
public final class BrokerDiscovery {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerDiscovery.class);
    private static final long PAUSE_MIN_NS = 500_000_000L;
    private static final long PAUSE_MAX_NS = 5_000_000_000L;
    private static final long CLOSE_WAIT_MS = 500;

    private final Supplier<List<HostPort>> source;
    private final Runner runner = NettyTransport.runner("tidemark-client-discovery");
    private volatile List<HostPort> found = List.of();
    private @Nullable Thread reader;
    private long dueAfterNs = PAUSE_MIN_NS;

    public BrokerDiscovery(Supplier<List<HostPort>> source) {
        this.source = source;
    }

    void tick(Metadata metadata, BrokerConnections connections, long nowNs) {
        if (!found.isEmpty()) {
            connections.replaceBootstrap(found);
        }
        final long unansweredNs = metadata.unansweredNs(nowNs);
        if (unansweredNs < PAUSE_MIN_NS) {
            dueAfterNs = PAUSE_MIN_NS;
        } else if (unansweredNs >= dueAfterNs && (reader == null || !reader.isAlive())) {
            dueAfterNs = unansweredNs + Math.min(unansweredNs, PAUSE_MAX_NS);
            reader = runner.newThread(this::read, () -> {});
            reader.start();
        }
    }

    private void read() {
        try {
            runner.step();
            found = source.get();
        } catch (Throwable e) {
            if (!Thread.currentThread().isInterrupted()) {
                LOG.warn("no known broker replies, and no other was found: cause={}", LogText.escape(e.toString()));
            }
        }
    }

    void close() {
        if (reader != null) {
            reader.interrupt();
            try {
                reader.join(CLOSE_WAIT_MS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
