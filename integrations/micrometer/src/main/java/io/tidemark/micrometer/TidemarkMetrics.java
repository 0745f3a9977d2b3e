package io.tidemark.micrometer;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.tidemark.broker.Broker;
import io.tidemark.client.Client;
import io.tidemark.metrics.Metric;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes the metrics of a broker or client as meters named {@code tidemark.*}. From the first {@link #bindTo} until
 * {@link #close}, a daemon thread takes snapshots and adds and removes meters to match them. Thread-safe.
 */
public final class TidemarkMetrics implements MeterBinder, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TidemarkMetrics.class);
    private static final Duration DEFAULT_INTERVAL = Duration.ofSeconds(5);

    private final Supplier<List<Metric>> source;
    private final Tags tags;
    private final long intervalNs;
    private final Map<MeterRegistry, RegistryMeters> registries = new HashMap<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "tidemark-micrometer");
        thread.setDaemon(true);
        return thread;
    });
    private boolean isFailing;

    /**
     * Creates a binder.
     *
     * @param source {@code broker::metrics} or {@code client::metrics}
     * @param tags added to every meter; they must differ between the brokers, and between the clients, of a registry
     * @param interval the time between snapshots
     */
    public TidemarkMetrics(Supplier<List<Metric>> source, Iterable<Tag> tags, Duration interval) {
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
     * Registers the current series. A binder may serve several registries.
     *
     * @throws IllegalStateException if the binder is closed
     */
    @Override
    public synchronized void bindTo(MeterRegistry registry) {
        Objects.requireNonNull(registry, "registry");
        if (timer.isShutdown()) {
            throw new IllegalStateException("the binder is closed: tags=" + tags + "; create a new one");
        }
        if (registries.isEmpty()) {
            var unused =
                    timer.scheduleWithFixedDelay(this::refreshOrWarn, intervalNs, intervalNs, TimeUnit.NANOSECONDS);
        }
        registries.putIfAbsent(registry, new RegistryMeters(registry, tags));
        refresh();
    }

    /** Updates the meters now, without waiting for the interval. */
    public synchronized void refresh() {
        if (!registries.isEmpty()) {
            List<Metric> snapshot = source.get();
            registries.values().forEach(meters -> meters.update(snapshot));
        }
    }

    /** An exception would end the schedule. Only the first of consecutive failures is logged. */
    private synchronized void refreshOrWarn() {
        try {
            refresh();
            isFailing = false;
        } catch (RuntimeException e) {
            if (!isFailing) {
                LOG.warn("cannot update the meters; retrying at each interval: tags={}", tags, e);
            }
            isFailing = true;
        }
    }

    /** Stops the thread and removes the meters. Does not close the broker or client. Idempotent. */
    @Override
    public synchronized void close() {
        timer.shutdown();
        registries.values().forEach(meters -> meters.update(List.of()));
        registries.clear();
    }
}
