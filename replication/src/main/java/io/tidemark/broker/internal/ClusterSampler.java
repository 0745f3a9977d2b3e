package io.tidemark.broker.internal;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.internal.admin.ClientAdmin;
import io.tidemark.client.internal.admin.ClusterReader;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.log.thread.Runner;
import io.tidemark.metadata.image.ClusterImage;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads offsets and groups from the cluster in the background. Its thread and its client exist only while samples are
 * being requested. Thread-safe; the lock is never held during a request.
 */
public final class ClusterSampler {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterSampler.class);
    private static final long PAUSE_MIN_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(5);

    /** Adds about a second for each MiB of the sample, which limits the sampler's load on the coordinators. */
    private static final long PAUSE_PER_BYTE_NS = 1_000;

    private static final long PAUSE_EXTRA_MAX_NS = TimeUnit.SECONDS.toNanos(8);

    /** Longer than any usual scrape interval. */
    private static final long OWN_GROUPS_WANTED_NS = TimeUnit.MINUTES.toNanos(10);

    private static final long CLUSTER_WANTED_NS = TimeUnit.MINUTES.toNanos(1);
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(5);

    private final int brokerId;
    private final long groupsBytesMax;
    private final Supplier<ClusterImage> image;
    private final Supplier<Client> clients;
    private final String threadName;
    private final NanoClock clock;
    private final EpochClock wallClock;

    private volatile ClusterSample ofCluster = ClusterSample.NONE;
    private volatile ClusterSample ofOwnGroups = ClusterSample.NONE;
    private volatile boolean isFailing;
    private @Nullable Thread thread;
    private long clusterWantedUntilNs;
    private long ownGroupsWantedUntilNs;
    private boolean wasRequested;
    private boolean isClosed;

    public ClusterSampler(
            BrokerConfig config,
            Supplier<ClusterImage> image,
            Supplier<Client> clients,
            NanoClock clock,
            EpochClock wallClock) {
        this.brokerId = config.brokerId();
        this.groupsBytesMax = config.groupMemoryBytes() / 2;
        this.image = image;
        this.clients = clients;
        this.threadName = BrokerAgents.threadName(config, "sampler");
        this.clock = clock;
        this.wallClock = wallClock;
        clusterWantedUntilNs = clock.nanoTime();
        ownGroupsWantedUntilNs = clusterWantedUntilNs;
    }

    /** Returns the last sample of all partitions and groups, which is {@link ClusterSample#NONE} at first. */
    public synchronized ClusterSample latest() {
        clusterWantedUntilNs = clock.nanoTime() + CLUSTER_WANTED_NS;
        request();
        return ofCluster;
    }

    /** Like {@link #latest}, but the sample need only cover the groups that this broker coordinates. */
    public synchronized ClusterSample latestOfOwnGroups() {
        ownGroupsWantedUntilNs = clock.nanoTime() + OWN_GROUPS_WANTED_NS;
        request();
        return ofOwnGroups;
    }

    private void request() {
        wasRequested = true;
        notifyAll();
        if (thread == null && !isClosed) {
            Runner runner = new Runner(threadName);
            Thread created = runner.newThread(() -> run(runner), () -> onEnded(runner.failure()));
            created.start();
            thread = created;
        }
    }

    private void run(Runner runner) {
        try {
            Client client = clients.get();
            try {
                RecordEnds recordEnds = new RecordEnds(clock);
                UsageSampler usage = new UsageSampler(clock);
                EarlierSamples earlier = new EarlierSamples();
                do {
                    runner.step();
                    sample(((ClientAdmin) client.admin()).reader(), recordEnds, usage, earlier);
                    isFailing = false;
                } while (pause(Math.min(PAUSE_EXTRA_MAX_NS, ofOwnGroups.heapBytes() * PAUSE_PER_BYTE_NS)));
            } finally {
                client.close(Duration.ZERO);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void sample(ClusterReader cluster, RecordEnds recordEnds, UsageSampler usage, EarlierSamples earlier) {
        boolean wantsCluster = isClusterWanted();
        SampleReader reader =
                new SampleReader(cluster, recordEnds, image.get(), earlier, wallClock.time(), groupsBytesMax);
        ClusterSample sample = wantsCluster ? reader.readCluster() : reader.readGroupsOf(brokerId);
        ofCluster = wantsCluster ? sample.with(usage.read(cluster, image.get(), sample)) : ClusterSample.NONE;
        earlier.add(sample);
        ofOwnGroups = sample;
    }

    /** Waits until the next sample is due, and returns whether it is still wanted. */
    private synchronized boolean pause(long extraNs) throws InterruptedException {
        long startNs = clock.nanoTime();
        while (!isClosed) {
            long nowNs = clock.nanoTime();
            long leftNs = startNs + extraNs + (wasRequested ? PAUSE_MIN_NS : PAUSE_MAX_NS) - nowNs;
            if (leftNs <= 0) {
                wasRequested = false;
                return isClusterWanted() || ownGroupsWantedUntilNs - nowNs > 0;
            }
            TimeUnit.NANOSECONDS.timedWait(this, leftNs);
        }
        return false;
    }

    private synchronized boolean isClusterWanted() {
        return clusterWantedUntilNs - clock.nanoTime() > 0;
    }

    private void onEnded(@Nullable Throwable failure) {
        if (failure != null && !isFailing && !isClosed()) {
            LOG.warn("broker {} cannot read group lag, and retries when it is next requested", brokerId, failure);
            isFailing = true;
        }
        forgetThread();
    }

    private synchronized boolean isClosed() {
        return isClosed;
    }

    private synchronized void forgetThread() {
        thread = null;
        ofCluster = ClusterSample.NONE;
        ofOwnGroups = ClusterSample.NONE;
    }

    /** Stops the thread and its client. Idempotent. */
    public void close() {
        Thread running;
        synchronized (this) {
            isClosed = true;
            running = thread;
        }
        if (running != null) {
            running.interrupt();
            Uninterruptibly.join(running, CLOSE_WAIT);
        }
    }
}
