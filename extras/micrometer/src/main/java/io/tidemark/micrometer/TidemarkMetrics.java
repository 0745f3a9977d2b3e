package io.tidemark.micrometer;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.log.Log;
import io.tidemark.log.RemoteStatus;
import io.tidemark.log.thread.Runner;
import io.tidemark.metrics.Metric;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes the metrics of a broker or client as meters named {@code tidemark.*}. From the first {@link #bindTo} until
 * {@link #close}, a daemon thread takes snapshots and adds and removes meters to match them. Thread-safe.
 */
public final class TidemarkMetrics implements MeterBinder, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TidemarkMetrics.class);
    private static final Duration DEFAULT_INTERVAL = Duration.ofSeconds(5);

    /** A meter takes about 1 KiB, so the few names that have many series stay within a tenth of the heap. */
    private static final long HEAP_BYTES_PER_SERIES_OF_A_NAME = 64 * 1024;

    private final Supplier<List<Metric>> source;
    private final Tags tags;
    private final long intervalNs;
    private final int seriesPerNameMax;
    private final Map<MeterRegistry, RegistryMeters> registries = new HashMap<>();
    private final Runner runner = new Runner("tidemark-micrometer");
    private @Nullable Thread timer;
    private volatile boolean isClosed;
    private boolean isFailing;
    private boolean hasWarnedOfLimit;

    /**
     * Creates a binder that registers one series of each name for every 64 KiB of the maximum heap.
     *
     * @param source such as {@code broker::metrics}, {@code client::metrics} or {@code backup::metrics}
     * @param tags added to every meter; they must differ between the brokers, and between the clients, of a registry
     * @param interval the time between snapshots
     */
    public TidemarkMetrics(Supplier<List<Metric>> source, Iterable<Tag> tags, Duration interval) {
        this(source, tags, interval, (int)
                Math.min(Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_SERIES_OF_A_NAME));
    }

    /**
     * Creates a binder with a limit on its meters.
     *
     * @param source such as {@code broker::metrics}, {@code client::metrics} or {@code backup::metrics}
     * @param tags added to every meter
     * @param interval the time between snapshots
     * @param seriesPerNameMax the gauge {@code tidemark.series.omitted} counts the series of a name beyond this number
     */
    public TidemarkMetrics(Supplier<List<Metric>> source, Iterable<Tag> tags, Duration interval, int seriesPerNameMax) {
        if (seriesPerNameMax <= 0) {
            throw new IllegalArgumentException("the limit must be positive: seriesPerNameMax=" + seriesPerNameMax);
        }
        this.seriesPerNameMax = seriesPerNameMax;
        this.source = Objects.requireNonNull(source, "source");
        this.tags = Tags.of(tags);
        this.intervalNs = TimeUnit.NANOSECONDS.convert(interval);
        if (intervalNs <= 0) {
            throw new IllegalArgumentException("the interval must be positive: interval=" + interval);
        }
    }

    /** Creates a binder with the broker's id in the tag {@code broker}, and an interval of 5 seconds. */
    public static TidemarkMetrics of(Broker broker) {
        return new TidemarkMetrics(
                broker::metrics, Tags.of("broker", String.valueOf(broker.brokerId())), DEFAULT_INTERVAL);
    }

    /** Creates a binder with a unique name in the tag {@code client}, and an interval of 5 seconds. */
    public static TidemarkMetrics of(Client client, String name) {
        return new TidemarkMetrics(client::metrics, Tags.of("client", name), DEFAULT_INTERVAL);
    }

    /**
     * Creates a binder for the uploads of a standalone log, with a unique name in the tag {@code log}, and an interval
     * of 5 seconds.
     *
     * @throws IllegalStateException if the log has no archive
     */
    public static TidemarkMetrics ofArchive(Log log, String name) {
        Objects.requireNonNull(log.remoteStatus());
        return new TidemarkMetrics(() -> gaugesOf(log.remoteStatus()), Tags.of("log", name), DEFAULT_INTERVAL);
    }

    private static List<Metric> gaugesOf(RemoteStatus status) {
        boolean isFenced = status.state() == RemoteStatus.State.FENCED;
        long lagSeconds = status.lag().toSeconds();
        return List.of(
                gauge("archive.healthy", "1 if the uploads and the archive have no error", status.isHealthy() ? 1 : 0),
                gauge("archive.fenced", "1 if uploads have stopped until an operator acts", isFenced ? 1 : 0),
                gauge("archive.lag.offsets", "Offsets that are not in the archive", status.lagOffsets()),
                gauge("archive.lag.seconds", "How long the oldest record has waited for its upload", lagSeconds));
    }

    private static Metric gauge(String name, String help, long value) {
        return new Metric(name, help, Metric.Type.GAUGE, Map.of(), value, null);
    }

    /**
     * Registers the current series. A binder may serve several registries.
     *
     * @throws IllegalStateException if the binder is closed
     */
    @Override
    public synchronized void bindTo(MeterRegistry registry) {
        Objects.requireNonNull(registry, "registry");
        if (isClosed) {
            throw new IllegalStateException("the binder is closed: tags=" + tags + "; create a new one");
        }
        if (timer == null) {
            Thread thread = runner.newThread(this::runTimer);
            thread.start();
            timer = thread;
        }
        registries.putIfAbsent(registry, new RegistryMeters(registry, tags));
        refresh();
    }

    /** Updates the meters now, without waiting for the interval. */
    public synchronized void refresh() {
        if (!registries.isEmpty()) {
            List<Metric> snapshot = limit(source.get());
            registries.values().forEach(meters -> meters.update(snapshot));
        }
    }

    private List<Metric> limit(List<Metric> snapshot) {
        List<Metric> kept = new ArrayList<>();
        Map<String, Integer> counts = new HashMap<>();
        for (Metric metric : snapshot) {
            if (counts.merge(metric.name(), 1, Integer::sum) <= seriesPerNameMax) {
                kept.add(metric);
            }
        }
        int omitted = snapshot.size() - kept.size();
        if (omitted > 0) {
            kept.add(gauge("series.omitted", "Series without a meter, because their name has too many", omitted));
            if (!hasWarnedOfLimit) {
                hasWarnedOfLimit = true;
                counts.values().removeIf(count -> count <= seriesPerNameMax);
                LOG.warn(
                        "some series get no meter: series={}, seriesPerNameMax={}, tags={}; pass a higher limit to"
                                + " TidemarkMetrics, or scrape the broker's /metrics",
                        counts,
                        seriesPerNameMax,
                        tags);
            }
        }
        return kept;
    }

    /** Needs no memory to wait. */
    private void runTimer() {
        while (!isClosed) {
            long startNs = System.nanoTime();
            for (long waitedNs = 0; waitedNs < intervalNs && !isClosed; waitedNs = System.nanoTime() - startNs) {
                Thread.interrupted();
                LockSupport.parkNanos(this, intervalNs - waitedNs);
            }
            try {
                refreshOrWarn();
            } catch (Throwable e) {
                // The warning failed, and the next failure repeats it.
            }
        }
    }

    /** Only the first of consecutive failures is logged. */
    private synchronized void refreshOrWarn() {
        try {
            runner.step();
            refresh();
            isFailing = false;
        } catch (Throwable e) {
            if (!isFailing) {
                LOG.warn("cannot update the meters; retrying at each interval: tags={}", tags, e);
            }
            isFailing = true;
        }
    }

    /** Stops the thread and removes the meters. Does not close the broker or client. Idempotent. */
    @Override
    public synchronized void close() {
        isClosed = true;
        LockSupport.unpark(timer);
        registries.values().forEach(meters -> meters.update(List.of()));
        registries.clear();
    }
}
