package io.tidemark.pipeline;

import io.tidemark.fetch.LoadScheduler;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metrics.internal.MetricName;
import io.tidemark.metrics.internal.SnapshotBuilder;
import io.tidemark.metrics.internal.Traffic;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.pipeline.context.LaneConfig;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.context.LeaseRule;
import io.tidemark.pipeline.progress.SyncQueue;
import io.tidemark.pipeline.ring.LaneProxy;
import io.tidemark.pipeline.ring.LaneRing;
import io.tidemark.pipeline.ring.LaneWaker;
import io.tidemark.transport.Transport;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ToLongFunction;
import org.agrona.concurrent.Agent;
import org.jspecify.annotations.Nullable;

/**
 * Runs a lane as a non-blocking agent, on its own thread, a host thread or step by step. Its runner waits in {@link
 * LaneIdle}. To close it, call {@link LaneProxy#stop} and then close the runner.
 */
public final class LaneAgent implements Agent {
    private final LaneContext context;
    private final LaneWaker waker = new LaneWaker();
    private final LaneRing ring;
    private final LaneProxy proxy;
    private final SyncQueue sync;
    private final CompletableFuture<InetSocketAddress> address = new CompletableFuture<>();
    private final AtomicBoolean closed = new AtomicBoolean();
    private Executor loaders = Runnable::run;
    private @Nullable Lane lane;
    private volatile @Nullable LoadScheduler loads;

    /** The proxy accepts events immediately; the transport opens in {@link #onStart}. */
    public LaneAgent(LaneContext context) {
        this.context = context;
        this.ring = new LaneRing(context.config().limits().ringSize(), waker);
        this.proxy = new LaneProxy(ring);
        this.sync = new SyncQueue(
                "sync-" + context.config().brokerId() + "-" + context.config().lane(), proxy, context.clock());
    }

    /** Returns the requests to fsync this lane's logs. Unless their agents run, FSYNCED topics commit nothing. */
    public SyncQueue sync() {
        return sync;
    }

    /** Sets the threads that load cold pages; without them, the lane does. Call before the agent starts. */
    public void loadOn(Executor threads) {
        loaders = threads;
    }

    /** See {@link LoadScheduler#isLoading}. Any thread. */
    public boolean isLoading() {
        LoadScheduler current = loads;
        return current != null && current.isLoading();
    }

    /** See {@link LoadScheduler#progress}. Any thread. */
    public long loadProgress(ToLongFunction<Thread> diskCalls) {
        LoadScheduler current = loads;
        return current == null ? 0 : current.progress(diskCalls);
    }

    /** Thread-safe, and does not wait for the lane. {@code led} has the partitions that the broker leads. */
    public void addMetrics(SnapshotBuilder snapshot, ClusterImage image, Map<PartitionId, PartitionState> led) {
        LaneConfig config = context.config();
        context.counters().metrics().addTo(snapshot, image, led);
        snapshot.add(MetricName.FSYNC_LATENCY_SECONDS, sync.latency());
        snapshot.add(MetricName.RING_USED_SLOTS, ring.usedSlots(), config.lane());
        snapshot.add(MetricName.RING_CAPACITY_SLOTS, config.limits().ringSize(), config.lane());
    }

    /** Adds the size in bytes of each open log. Any thread. */
    public void addReplicaSizes(Map<PartitionId, Long> sizes) {
        context.counters().metrics().addReplicaSizes(sizes);
    }

    /** Adds the traffic of each topic, by id. Any thread. */
    public void addTopicTraffic(Map<UUID, Traffic.Counts> traffic) {
        context.counters().metrics().addTopicTraffic(traffic);
    }

    public LaneProxy proxy() {
        return proxy;
    }

    /**
     * Returns the bound address, available once the agent has started. Lanes other than 0 report port 0. Fails with a
     * {@link io.tidemark.transport.TransportException} if binding fails.
     */
    public CompletableFuture<InetSocketAddress> address() {
        return address;
    }

    @Override
    public void onStart() {
        Transport transport = null;
        try {
            transport = context.transports().open(roleName());
            waker.attach(transport);
            Lane newLane = new Lane(context, ring, transport, sync, loaders);
            InetSocketAddress bound = newLane.listen();
            lane = newLane;
            loads = newLane.loads;
            address.complete(bound);
        } catch (RuntimeException | Error e) {
            waker.detach();
            if (transport != null && lane == null) {
                transport.close();
            }
            address.completeExceptionally(e);
            throw e;
        }
    }

    @Override
    public int doWork() {
        Lane current = lane;
        return current == null ? 0 : current.work();
    }

    /** For inspection between steps, on the lane's thread. Null unless the agent is running. */
    @Nullable
    Lane lane() {
        return lane;
    }

    LeaseRule lease() {
        return context.lease();
    }

    void park() {
        Lane current = lane;
        if (current != null) {
            current.park();
        }
    }

    @Override
    public void onClose() {
        if (closed.compareAndSet(false, true)) {
            Lane current = lane;
            lane = null;
            loads = null;
            try {
                release(current);
            } catch (OutOfMemoryError e) {
                // Lets the runner repeat the call.
                lane = current;
                closed.set(false);
                throw e;
            }
        }
    }

    private void release(@Nullable Lane current) {
        ring.stop();
        if (current != null) {
            current.close();
        }
        context.counters().metrics().onClosed();
        waker.detach();
        address.completeExceptionally(new IllegalStateException("the lane is closed"));
    }

    @Override
    public String roleName() {
        return "lane-" + context.config().brokerId() + "-" + context.config().lane();
    }
}
