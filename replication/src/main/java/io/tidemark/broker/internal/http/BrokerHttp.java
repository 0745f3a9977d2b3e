package io.tidemark.broker.internal.http;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerStartException;
import io.tidemark.broker.BrokerState;
import io.tidemark.broker.internal.BrokerAgents;
import io.tidemark.broker.internal.BrokerMetrics;
import io.tidemark.broker.internal.ClusterSampler;
import io.tidemark.broker.internal.GroupSeries;
import io.tidemark.broker.internal.Probes;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.internal.support.Uninterruptibly;
import io.tidemark.log.thread.Runner;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metrics.Metric;
import io.tidemark.transport.NettyTransport;
import io.tidemark.transport.TransportException;
import io.tidemark.transport.http.HttpAddress;
import io.tidemark.transport.http.HttpReply;
import io.tidemark.transport.http.HttpServer;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A broker's HTTP endpoints. The server's thread replies to health checks itself, and a worker renders everything whose
 * cost grows with the cluster. Neither waits for a broker thread. Thread-safe.
 */
public final class BrokerHttp {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerHttp.class);
    private static final Duration CONNECTION_TIMEOUT = Duration.ofSeconds(30);
    private static final long HISTORY_INTERVAL_MS = 250;
    private static final String METRICS = "/metrics";
    private static final String CLUSTER = "/api/cluster";

    private final BrokerConfig config;
    private final Probes probes;
    private final Supplier<List<EnsembleMember>> ensemble;
    private final Consumer<Throwable> onFailure;
    private final HttpReply page = StatusPage.load();
    private final HttpAddress configured;
    private final HttpServer server;
    private final ScheduledExecutorService worker;
    private final List<Thread> threads = new CopyOnWriteArrayList<>();
    private volatile Map<String, SharedRenderer> renderers = Map.of();

    /** Opens nothing until {@link #start}. {@code onFailure} receives the error that has closed the port. */
    public BrokerHttp(
            BrokerConfig config,
            Probes probes,
            Supplier<List<EnsembleMember>> ensemble,
            Consumer<Throwable> onFailure) {
        this.config = config;
        this.probes = probes;
        this.ensemble = ensemble;
        this.onFailure = onFailure;
        configured = HttpAddress.parse(config.httpListen());
        Runner workers = new Runner(BrokerAgents.threadName(config, "http-worker"));
        // A full heap can end the thread while it waits. The next request starts another.
        worker = Executors.newSingleThreadScheduledExecutor(task -> track(workers.newThread(task, () -> {})));
        server = new HttpServer(
                configured,
                CONNECTION_TIMEOUT,
                this::route,
                worker,
                failure -> LOG.warn("Cannot complete an HTTP reply", failure));
    }

    private Thread track(Thread thread) {
        threads.removeIf(old -> old.getState() == Thread.State.TERMINATED);
        threads.add(thread);
        return thread;
    }

    private void report(@Nullable Throwable failure) {
        if (failure != null) {
            onFailure.accept(failure);
        }
    }

    /** Starts serving health checks. The caller must call {@link #close} even if this throws. */
    public void start() {
        Runner runner = NettyTransport.runner(BrokerAgents.threadName(config, "http"));
        track(runner.newThread(() -> server.run(runner), () -> report(runner.failure())))
                .start();
        InetSocketAddress bound;
        try {
            bound = server.awaitAddress();
        } catch (TransportException e) {
            throw new BrokerStartException(
                    e.getMessage() + "; set http.listen or --http to an address of this machine and a free port", e);
        }
        LOG.info("Broker {} serves its status page at http://{}/", config.brokerId(), address());
        if (!bound.getAddress().isLoopbackAddress()) {
            LOG.warn(
                    "Broker {} serves HTTP beyond loopback without authentication or TLS: address={}; anyone who can"
                            + " connect sees topic and group names, so restrict the port with a firewall or proxy",
                    config.brokerId(),
                    address());
        }
    }

    /** Returns the configured host and the bound port. */
    public String address() {
        return configured.host() + ":" + server.awaitAddress().getPort();
    }

    /** Enables the endpoints that need a started broker. */
    public void attach(
            Supplier<BrokerState> state,
            Supplier<Map<String, Long>> counters,
            BrokerMetrics local,
            ClusterSampler sampler,
            NanoClock clock,
            EpochClock wallClock) {
        Supplier<ClusterImage> image = local::image;
        TopicSettings settings = new TopicSettings(local.config());
        long startTimeMs = wallClock.time();
        LeadershipHistory history = new LeadershipHistory();
        Runnable updateHistory = () -> {
            try {
                history.update(image.get(), wallClock.time());
            } catch (OutOfMemoryError shortage) {
                // A task that throws would not run again.
            }
        };
        var unused = worker.scheduleWithFixedDelay(updateHistory, 0, HISTORY_INTERVAL_MS, TimeUnit.MILLISECONDS);
        SharedRenderer metrics = new SharedRenderer(
                worker,
                clock,
                () -> image.get().topics().stream().noneMatch(TopicState::isInternal)
                        || sampler.latestOfOwnGroups().timeMs() > 0,
                () -> scrape(local.snapshot(state.get(), sampler)));
        SharedRenderer cluster =
                new SharedRenderer(worker, clock, () -> sampler.latest().timeMs() > 0, () -> {
                    ClusterImage current = image.get();
                    long nowMs = wallClock.time();
                    history.update(current, nowMs);
                    var topics = new TopicStatus(settings, local.replicaSizes(), local.topicTraffic());
                    var self = new ClusterStatus.Self(
                            config.brokerId(), startTimeMs, state.get(), counters.get(), topics, ensemble.get());
                    return new ClusterStatus(self, current, sampler.latest(), history.changes(), nowMs).reply();
                });
        renderers = Map.of(METRICS, metrics, CLUSTER, cluster);
    }

    private static HttpReply scrape(List<Metric> metrics) {
        return HttpReply.of(
                200, PrometheusText.CONTENT_TYPE, PrometheusText.of(metrics), GroupSeries.heapBytes(metrics));
    }

    private CompletionStage<HttpReply> route(String path) {
        SharedRenderer renderer = renderers.get(path);
        if (renderer != null) {
            return renderer.request();
        }
        return completedStage(
                switch (path) {
                    case "/" -> page;
                    case "/health" -> reply(probes.health());
                    case "/ready" -> reply(probes.readiness());
                    case METRICS, CLUSTER -> HttpReply.error(503, "the broker is starting");
                    default -> HttpReply.error(404, "not found; use /, /health, /ready, /metrics or /api/cluster");
                });
    }

    private HttpReply reply(Probes.Result probe) {
        List<EnsembleMember> members = ensemble.get();
        return Json.reply(probe.isPassed() ? 200 : 503, json -> {
            json.writeStringField("status", probe.status());
            json.writeNumberField("brokerId", config.brokerId());
            json.writeStringField("reason", probe.reason());
            if (!probe.unwritableTopics().isEmpty()) {
                Json.values(json, "unwritableTopics", probe.unwritableTopics());
            }
            if (!members.isEmpty()) {
                ClusterStatus.writeEnsemble(json, members);
            }
        });
    }

    /** Closes all sockets and waits for the threads to end. Ignores interrupts. */
    public void close() {
        server.stop();
        worker.shutdownNow();
        threads.forEach(thread -> Uninterruptibly.join(thread, config.closeTimeout()));
    }
}
