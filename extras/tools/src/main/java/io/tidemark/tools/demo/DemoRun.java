package io.tidemark.tools.demo;

import io.tidemark.client.Client;
import io.tidemark.client.ClusterDescription;
import io.tidemark.partition.PartitionState;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.Worker;
import io.tidemark.tools.verify.ReplicaComparison;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The steps of a demo against a running cluster. The demo's thread calls them in order. */
final class DemoRun {
    static final String TOPIC = "demo";

    static final String LATENCY_TOPIC = "demo-latency";

    static final int PARTITIONS = 3;

    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);

    /** Exceeds the sum of the timeouts in {@link Outage}. */
    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(6);

    private final DemoOptions options;
    private final Cluster cluster;
    private final ClusterWatch watch;
    private final ProgressPrinter printer;
    private final SendLedger sent;
    private final ReadLedger read;
    private @Nullable Outage outage;
    private Optional<Worker.Task<Outage.Recovery>> recovering = Optional.empty();
    private Optional<Outage.Recovery> recovery = Optional.empty();
    private Optional<CommitLatency> latency = Optional.empty();
    private Optional<DemoResult.Embedded> embedded = Optional.empty();
    private Optional<StoreSwap.Result> moves = Optional.empty();
    private long[] endOffsets = new long[0];
    private long sendBeganNs;
    private int acknowledgedAtBegin;
    private int acknowledgedAtKill;
    private int leaderEpochBefore;
    private long truncations;

    DemoRun(
            DemoOptions options,
            Cluster cluster,
            ClusterWatch watch,
            DemoInput input,
            SendLedger sent,
            ProgressPrinter printer) {
        this.options = options;
        this.cluster = cluster;
        this.watch = watch;
        this.printer = printer;
        this.sent = sent;
        this.read = new ReadLedger(sent, input);
    }

    /** Creates the topics and waits until all replicas are in sync. */
    void createTopics(Client client) {
        Machine.await(
                "all brokers to register and elect a controller",
                START_TIMEOUT,
                () -> {
                    ClusterDescription description = client.admin().describeCluster();
                    return description.brokers().size() == options.brokers() && description.controller() >= 0;
                },
                this::diagnostics);
        client.admin().createTopic(TOPIC, PARTITIONS, options.replicationFactor(), options.minIsr());
        client.admin().createTopic(LATENCY_TOPIC, 1, options.replicationFactor(), options.minIsr());
        Machine.await(
                "all replicas of the new topic to be in sync",
                START_TIMEOUT,
                () -> watch.isFullyInSync(PARTITIONS),
                this::diagnostics);
        leaderEpochBefore = leaderEpoch();
        printer.step(
                "sending",
                "%,d records%s with acks ALL to topic %s: %d partitions, %s each, min ISR %d",
                options.records(),
                options.embedded() ? " from inside the brokers' processes" : "",
                TOPIC,
                PARTITIONS,
                Story.count(options.replicationFactor(), "replica", "replicas"),
                options.minIsr());
    }

    /** Moves the metadata to the other service and back, under load. */
    void swap(StoreSwap stores, PacedLoad load) {
        moves = Optional.of(stores.run(load, watch));
    }

    /** Sends the remaining records, with the kill half-way, and waits for their outcomes and for the recovery. */
    void sendAll(Workload workload, Client client) {
        try (Worker worker = Worker.named("demo-recovery")) {
            sendBeganNs = Machine.nanoTime();
            acknowledgedAtBegin = sent.acknowledged();
            workload.sendAll(client, () -> planKill(worker), this::diagnostics);
            if (outage != null && !outage.hasBegun()) {
                throw new CommandFailure("there were never " + DemoOptions.IN_FLIGHT_MIN
                        + " records in flight in the second half, so no broker was killed: records=" + options.records()
                        + "; send more with --records");
            }
            recovery = recovering.map(task -> task.await(RECOVERY_TIMEOUT));
        }
        embedded = workload.embeddedResult(client);
    }

    private Optional<Workload.Kill> planKill(Worker worker) {
        if (options.kill() == KillMode.NONE) {
            return Optional.empty();
        }
        Outage prepared = Outage.prepare(options.kill(), cluster, watch, printer);
        leaderEpochBefore = prepared.leaderEpochBefore();
        outage = prepared;
        recovering = Optional.of(worker.prepare(prepared::recover));
        return recovering.map(task -> new Workload.Kill(prepared.victims(), () -> killIfUnderLoad(prepared), task));
    }

    private boolean killIfUnderLoad(Outage prepared) {
        int inFlight = sent.inFlight();
        if (inFlight < DemoOptions.IN_FLIGHT_MIN) {
            return false;
        }
        acknowledgedAtKill = sent.acknowledged();
        prepared.begin(inFlight);
        return true;
    }

    /** Consumes all records and collects the brokers' counters. */
    void readBack(Client client) {
        endOffsets = ReadBack.read(client, TOPIC, read, printer, sent.sent());
        for (int broker : cluster.brokers()) {
            truncations += client.admin().brokerCounters(broker).getOrDefault("log.truncations", 0L);
        }
    }

    void measureLatency(Workload workload, Client client) {
        latency = Optional.of(workload.measureLatency(client));
    }

    /** Compares the replicas and builds the result. The brokers must be stopped. */
    DemoResult finish(Map<String, String> rejections) {
        DemoResult.Replicas replicas = compareDirectories();
        return new DemoResult(
                options.kill(),
                sends(),
                read.verdict(),
                recovery,
                new DemoResult.ClusterChanges(
                        leaderEpochBefore, leaderEpoch(), watch.isrShrinks(), watch.isrGrows(), truncations),
                replicas,
                latency.orElseThrow(),
                embedded,
                rejections,
                moves);
    }

    private DemoResult.Sends sends() {
        long endNs = sent.lastAcknowledgedNs();
        List<Long> gaps = new ArrayList<>();
        long maxGapMillis = 0;
        for (int partition = 0; partition < PARTITIONS; partition++) {
            long millis = TimeUnit.NANOSECONDS.toMillis(sent.longestGapNs(partition));
            gaps.add(millis);
            boolean counts = options.kill() != KillMode.FOLLOWER || outage == null || !outage.hasLostLeader(partition);
            maxGapMillis = counts ? Math.max(maxGapMillis, millis) : maxGapMillis;
        }
        long perSecond = rate(sent.acknowledged(), endNs);
        return new DemoResult.Sends(
                sent.sent(),
                sent.acknowledged(),
                Optional.ofNullable(sent.firstFailure()).map(Throwable::getMessage),
                maxGapMillis,
                List.copyOf(gaps),
                perSecond,
                outage == null ? perSecond : rate(acknowledgedAtKill, outage.killedAtNs()));
    }

    /** Leaves out the moves and the restore, whose load is paced. */
    private long rate(long acknowledged, long untilNs) {
        return Math.round((acknowledged - acknowledgedAtBegin) * 1e9 / Math.max(1, untilNs - sendBeganNs));
    }

    private int leaderEpoch() {
        PartitionState state = watch.states().get(0);
        return state == null ? -1 : state.leaderEpoch();
    }

    private DemoResult.Replicas compareDirectories() {
        long batches = 0;
        long records = 0;
        Optional<String> difference = Optional.empty();
        try {
            for (Map.Entry<Integer, PartitionState> entry : watch.states().entrySet()) {
                int partition = entry.getKey();
                List<Path> directories = entry.getValue().assignment().stream()
                        .map(broker -> cluster.dataDirectory(broker).resolve(TOPIC + "-" + partition))
                        .toList();
                ReplicaComparison.Result result = ReplicaComparison.compare(directories, endOffsets[partition]);
                batches += result.batches();
                records += result.records();
                difference = difference.or(() -> Optional.ofNullable(result.difference()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new DemoResult.Replicas(batches, records, difference);
    }

    String diagnostics() {
        return watch.describe() + "; " + cluster.diagnostics();
    }
}
