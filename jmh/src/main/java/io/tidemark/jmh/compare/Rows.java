package io.tidemark.jmh.compare;

import io.tidemark.jmh.cluster.ClusterType;
import io.tidemark.jmh.cluster.ColdStart;
import io.tidemark.jmh.cluster.Load;
import io.tidemark.jmh.cluster.Load.Disk;
import io.tidemark.jmh.cluster.Load.Option;
import io.tidemark.jmh.cluster.Load.Pace;
import io.tidemark.jmh.cluster.TestSuite;
import io.tidemark.jmh.compare.Row.Figure;
import io.tidemark.jmh.compare.Row.Heading;
import io.tidemark.jmh.compare.Row.Kind;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Every row of the comparison, with its target, in the order of a run. */
final class Rows {
    private static final String TIDEMARK = "Tidemark";
    private static final String CHRONICLE = "Chronicle";
    private static final String KAFKA = "Kafka without fsync";
    private static final double RELEASE_RATIO_MIN = 0.9;
    private static final List<Integer> VALUE_BYTES = List.of(100, 1024);

    /** The rows that the README repeats. They get three rounds with new JVMs, and their ratios have two digits. */
    static final Set<String> IN_README = Set.of("produce-tcp-100", "fsynced-throughput", "latency-jraft-p50");

    private final List<Row> rows = new ArrayList<>();
    private String section = "";

    private Rows() {
        // Clusters that take turns must have run the same loads, and BookKeeper runs only these.
        cloudDisk();
        throughput();
        kafkaProducer();
        // The long loads warm the clusters for the short ones that follow.
        sustained();
        steadyAndWide();
        furtherThroughput();
        consuming();
        manyClients();
        recoveringCluster();
        failover();
        mutualTls();
        // Only Tidemark runs this load, so an earlier place would cost its cluster a new start.
        transactions();
        quietPartitions();
        kafkaTools();
        commitLatency();
        aeronLatency();
        stateMachine();
        appends();
        fsyncedAppends();
        logModes();
        logLatency();
        reads();
        opening();
        recoveryAndCompaction();
        coldStart();
        testSuite();
        groupJoin();
        rollingDeployment();
    }

    /** Returns the rows whose ids start with one of the prefixes, or all if there is none. */
    static List<Row> select(List<String> prefixes) {
        List<Row> all = new Rows().rows;
        for (String prefix : prefixes) {
            if (all.stream().noneMatch(row -> row.heading().id().startsWith(prefix))) {
                throw new IllegalArgumentException(
                        "no row's name starts with this; --list prints the names: prefix=" + prefix);
            }
        }
        return all.stream()
                .filter(row -> prefixes.isEmpty()
                        || prefixes.stream().anyMatch(row.heading().id()::startsWith))
                .toList();
    }

    /** Returns whether the README repeats the row, or the one whose comparison with a release it is. */
    static boolean isInReadme(Heading row) {
        return IN_README.contains(row.id().split("@", 2)[0]);
    }

    /** Adds, after each row, one that compares Tidemark's figure with that of another build. */
    static List<Row> against(Build other, List<Row> rows) {
        List<Row> all = new ArrayList<>();
        Set<Figure> seen = new HashSet<>();
        for (Row row : rows) {
            all.add(row);
            Figure own = row.figures().get(0);
            Heading of = row.heading();
            if (seen.add(own)) {
                all.add(new Row(
                        new Heading(
                                of.id() + other.suffix(),
                                of.section(),
                                of.title(),
                                of.unit(),
                                of.kind(),
                                RELEASE_RATIO_MIN),
                        List.of(own, new Figure(other.name(), own.source().of(other), own.metric()))));
            }
        }
        return all;
    }

    private void appends() {
        section = "Appending with PAGE_CACHE";
        for (List<Integer> batch : List.of(List.of(1, 100), List.of(1, 1024), List.of(100, 1024))) {
            String[] parameters = {"batchRecords=" + batch.get(0), "valueBytes=" + batch.get(1)};
            add(
                    "append-new-" + batch.get(0) + "x" + batch.get(1),
                    "New log, " + batch.get(0) + " × " + size(batch.get(1)),
                    "ms",
                    Kind.TIME,
                    1.0,
                    pair("SustainedAppendBenchmark", CHRONICLE, 10, 3, parameters));
        }
        String[] parameters = {"batchRecords=1", "valueBytes=1024"};
        Figure[] retained = pair("RetainedAppendBenchmark", CHRONICLE, 4, 3, parameters);
        add(
                "append-retention-fsync-1x1024",
                "Under retention, 1 × 1 KiB",
                "ms",
                Kind.TIME,
                null,
                retained[0],
                score("Chronicle with fsync", jmh("RetainedAppendBenchmark.chronicleFsync", 4, 3, parameters)));
        addLimit("append-retention-limit", "bare writes and fsync", jmh("MachineBenchmark.disk", 1, 3));
        add(
                "append-retention-1x1024",
                "Under retention, unequal: only Tidemark fsyncs",
                "ms",
                Kind.TIME,
                null,
                retained);
    }

    private void fsyncedAppends() {
        section = "Fsynced appends";
        fsyncedAppends("durable-1-", "One thread", "FlushBenchmark.oneThread");
        addLimit("durable-1-limit", "bare write and fsync", jmh("FlushBenchmark.oneThread", 10, 3, "system=bare"));
        fsyncedAppends("durable-8-", "Eight threads", "FlushBenchmark.eightThreads");
    }

    private void fsyncedAppends(String prefix, String title, String method) {
        // With so few calls per second, the JIT compiles late.
        Figure own = score(TIDEMARK, jmh(method, 10, 3, "system=tidemark"));
        for (String peer : List.of("SQLite", "RocksDB")) {
            String system = peer.toLowerCase(Locale.ROOT);
            add(
                    prefix + system,
                    title,
                    "appends/s",
                    Kind.RATE,
                    1.0,
                    own,
                    score(peer, jmh(method, 10, 3, "system=" + system)));
        }
    }

    private void logModes() {
        section = "The two modes of a log";
        logMode(
                "modes-default",
                "Default, one record per append",
                jmh("FlushBenchmark.oneThread", 10, 3, "system=tidemark"));
        logMode(
                "modes-batches",
                "Default, 1,000 records per append",
                jmh("FlushBenchmark.batches", 6, 3, "durability=FSYNCED"));
        logMode(
                "modes-page-cache",
                "`PAGE_CACHE`, one record per append",
                jmh("FlushBenchmark.records", 6, 3, "durability=PAGE_CACHE"));
    }

    private void logMode(String id, String title, Source source) {
        add(id, title, "records/s", Kind.RATE, null, score(TIDEMARK, source));
    }

    private void logLatency() {
        section = "Latency of a log with PAGE_CACHE";
        // For some seconds, rare branches make the JIT recompile, and unoptimized calls would set the percentiles.
        String append = "LatencyBenchmark.%sAppend";
        add("append-p99", "Append, p99", "ns", Kind.TIME, null, chroniclePair(append, "p99", 12, 5));
        add("append-p9999", "Append, p99.99", "ns", Kind.TIME, null, chroniclePair(append, "p9999", 12, 5));
        add(
                "tail-p50",
                "From an append to a polling tail, p50",
                "ns",
                Kind.TIME,
                null,
                chroniclePair("LatencyBenchmark.%sTail", "p50", 3, 3));
        add(
                "follow-p50",
                "From an append to a polling tail in another process, p50",
                "ns",
                Kind.TIME,
                0.2,
                chroniclePair("FollowBenchmark.%sPolling", "p50", 12, 5));
    }

    private void reads() {
        section = "Reading a log";
        for (int bytes : VALUE_BYTES) {
            Figure chronicle = scan(CHRONICLE, "chronicle", 1, bytes);
            add(
                    "scan-in-place-" + bytes,
                    "Scan in place, " + size(bytes),
                    "ns",
                    Kind.TIME,
                    1.0,
                    scan(TIDEMARK, "tidemarkInPlace", 1, bytes),
                    chronicle);
            for (int records : bytes == 100 ? List.of(1, 20) : List.of(1)) {
                add(
                        (records == 1 ? "scan-" : "scan-batches-") + bytes,
                        "Checked scan, " + records + " × " + size(bytes),
                        "ns",
                        Kind.TIME,
                        null,
                        scan(TIDEMARK, "tidemark", records, bytes),
                        chronicle);
            }
        }
        String[] parameters = {"logMiB=128", "valueBytes=100"};
        Figure[] seek = chroniclePair("RandomReadBenchmark.%sSeek", JmhForks.SCORE, 3, 3, parameters);
        add("seek", "Seek, in the queue that wrote the records", "ns", Kind.TIME, null, seek);
        add(
                "seek-reopened",
                "Seek, after reopening",
                "ns",
                Kind.TIME,
                null,
                seek[0],
                score(CHRONICLE, jmh("RandomReadBenchmark.chronicleReopenedSeek", 3, 3, parameters)));
    }

    private static Figure scan(String label, String method, int records, int bytes) {
        Source source = jmh("ScanBenchmark." + method, 4, 3, "batchRecords=" + records, "valueBytes=" + bytes);
        return new Figure(label, source, JmhForks.PER_RECORD);
    }

    private void opening() {
        section = "Opening a log with PAGE_CACHE";
        add(
                "open-create",
                "Create, append and close, unequal: only Tidemark fsyncs",
                "ms",
                Kind.TIME,
                null,
                chroniclePair("OpenBenchmark.%sCreate", JmhForks.MEDIAN, 4, 3));
        add(
                "open-again",
                "Reopen after a clean close",
                "ms",
                Kind.TIME,
                null,
                chroniclePair("OpenBenchmark.%sReopen", JmhForks.MEDIAN, 4, 3, "logMiB=16"));
    }

    private void cloudDisk() {
        section = "Default settings on a cloud disk";
        bulk(1, "1 partition", 6.0);
        bulk(12, "12 partitions", 3.0);
        bulk(100, "100 partitions", 2.0);
        Load load = new Load(Pace.CONCURRENT, 100, 100, Option.NONE, Disk.CLOUD);
        String title = "64 in flight, 100 partitions";
        Figure[] pair = tcpPair(load, "rate");
        Figure flushing =
                cluster("Kafka with flush.messages=1", ClusterType.KAFKA, load.with(Option.FLUSH_EACH), "rate");
        add("cloud-64-kafka", title, "records/s", Kind.RATE, 0.6, pair);
        add("cloud-64-kafka-flush", title, "records/s", Kind.RATE, 10.0, pair[0], flushing);
        add("cloud-64-bookkeeper", title, "records/s", Kind.RATE, null, pair[0], bookKeeper(load));
    }

    private void bulk(int partitions, String name, double target) {
        Load load = new Load(Pace.BULK, 100, partitions, Option.NONE, Disk.CLOUD);
        String id = "cloud-bulk-" + partitions;
        Figure[] pair = tcpPair(load, "rate");
        add(id + "-kafka", "Bulk, " + name, "records/s", Kind.RATE, target, pair);
        add(id + "-bookkeeper", "Bulk, " + name, "records/s", Kind.RATE, null, pair[0], bookKeeper(load));
    }

    private static Figure bookKeeper(Load load) {
        return cluster("BookKeeper", ClusterType.BOOKKEEPER, load, "rate");
    }

    private void sustained() {
        section = "Sustained load";
        Load load = new Load(Pace.BULK, 100, 3, Option.RETENTION, Disk.CLOUD);
        add("sustained-rate", "Bulk for 20 s", "records/s", Kind.RATE, null, tcpPair(load, "rate"));
        add("sustained-probe-p99", "The probe's p99", "µs", Kind.TIME, null, tcpPair(load, "probe-p99"));
    }

    private void steadyAndWide() {
        section = "Steady and wide load";
        Load steady = new Load(Pace.STEADY, 1024, 1, Option.RETENTION);
        add("steady-p99", "50 MB/s, acknowledgement p99", "µs", Kind.TIME, null, tcpPair(steady, "p99"));
        add("steady-probe-p99", "50 MB/s, the probe's p99", "µs", Kind.TIME, null, tcpPair(steady, "probe-p99"));
        Load retained = new Load(Pace.THROUGHPUT, 1024, 3, Option.RETENTION);
        add("retention-rate", "Full load with retention", "records/s", Kind.RATE, null, tcpPair(retained, "rate"));
        add("retention-p99", "Full load, the probe's p99", "µs", Kind.TIME, 1.0, tcpPair(retained, "probe-p99"));
        Load wide = new Load(Pace.THROUGHPUT, 100, 1000, Option.NONE);
        add("wide", "1,000 new partitions, no keys", "records/s", Kind.RATE, 2.6, tcpPair(wide, "rate"));
    }

    private void throughput() {
        section = "Replicated throughput";
        Figure[] pair = tcpPair(burst(100), "rate");
        add("produce-tcp-100", "100 B, over TCP", "records/s", Kind.RATE, 2.0, pair);
        addLimit("produce-tcp-100-limit", "bare writes and fsyncs", jmh("MachineBenchmark.fsyncedCopies", 3, 7));
        Figure replicated = cluster(
                "a replicated topic", ClusterType.TIDEMARK_TCP, burst(100).with(Option.REPLICATED), "rate");
        add(
                "produce-tcp-100-replicated",
                "The same, and Tidemark without fsync",
                "records/s",
                Kind.RATE,
                null,
                pair[0],
                replicated);
    }

    private void kafkaProducer() {
        section = "Kafka's producer";
        Load defaults = new Load(Pace.BULK, 100, 12, Option.KAFKA_DEFAULTS);
        add(
                "kafka-producer-defaults",
                "Defaults, random keys, 12 partitions",
                "records/s",
                Kind.RATE,
                1.0,
                tcpPair(defaults, "rate"));
        Load tuned = new Load(Pace.THROUGHPUT, 100, 3, Option.KAFKA_CLIENT);
        add(
                "kafka-producer-tuned",
                "Tuned, no keys, 3 partitions",
                "records/s",
                Kind.RATE,
                1.0,
                tcpPair(tuned, "rate"));
        add("kafka-producer-tuned-p99", "The same, p99", "µs", Kind.TIME, null, tcpPair(tuned, "p99"));
    }

    private void furtherThroughput() {
        section = "Larger records";
        add("large-1024", "1 KiB, over TCP", "records/s", Kind.RATE, 1.3, tcpPair(burst(1024), "rate"));
        addLimit("large-1024-limit", "bare copies", jmh("MachineBenchmark.copies", 6, 3));
        Load defaults = new Load(Pace.THROUGHPUT, 1024, 3, Option.KAFKA_DEFAULTS);
        add(
                "large-kafka-defaults",
                "Kafka's producer, default batching, 1 KiB",
                "records/s",
                Kind.RATE,
                2.5,
                tcpPair(defaults, "rate"));
    }

    private void mutualTls() {
        section = "Mutual TLS";
        String title = "1 KiB, with mutual TLS";
        Figure own = cluster(TIDEMARK, ClusterType.TIDEMARK_TLS, burst(1024), "rate");
        Figure plaintext = cluster("plaintext", ClusterType.TIDEMARK_TCP, burst(1024), "rate");
        Figure kafka = cluster("Kafka with TLS, without fsync", ClusterType.KAFKA_TLS, burst(1024), "rate");
        add("tls-1024-plaintext", title, "records/s", Kind.RATE, 0.5, own, plaintext);
        section = "Mutual TLS against Kafka";
        add("tls-1024-kafka", title, "records/s", Kind.RATE, 1.0, own, kafka);
        addLimit("tls-1024-limit", "bare cipher and copies", jmh("MachineBenchmark.encryptedCopies", 6, 3));
    }

    private void consuming() {
        section = "Consuming";
        Load own = new Load(Pace.CONSUME, 1024, 3, Option.NONE);
        add("consume-1024", "Stored records of 1 KiB", "records/s", Kind.RATE, 1.8, tcpPair(own, "rate"));
        Load kafka = new Load(Pace.CONSUME, 1024, 3, Option.KAFKA_CLIENT);
        add(
                "consume-kafka-1024",
                "The same, with Kafka's consumer",
                "records/s",
                Kind.RATE,
                1.0,
                tcpPair(kafka, "rate"));
        Load single = new Load(Pace.END_TO_END, 100, 1, Option.NONE);
        add("end-to-end-p50", "From a send to the consumer, p50", "µs", Kind.TIME, null, tcpPair(single, "p50"));
    }

    private void quietPartitions() {
        section = "Quiet partitions";
        quiet("quiet-own", "", ClusterType.TIDEMARK_TCP);
        quiet("quiet-kafka", ", with Kafka's clients", ClusterType.TIDEMARK_LISTENER);
    }

    private void quiet(String id, String clients, ClusterType type) {
        Load load = new Load(Pace.QUIET, 100, 1000, Option.NONE);
        add(
                id + "-cpu",
                "The brokers' CPU time" + clients,
                "% of a core",
                Kind.TIME,
                1.0,
                quietPair(type, load, "cpu"));
    }

    /** For the loads that measure CPU time. */
    private static Figure[] quietPair(ClusterType type, Load load, String metric) {
        return new Figure[] {
            cluster(TIDEMARK, type, load, metric), cluster(KAFKA, ClusterType.KAFKA_QUIET, load, metric)
        };
    }

    private void kafkaTools() {
        section = "Kafka's own tools";
        for (int bytes : VALUE_BYTES) {
            tool("produce", "Producer", bytes);
            tool("consume", "Consumer", bytes);
        }
    }

    private void tool(String name, String client, int bytes) {
        Load load = new Load(Pace.TOOLS, bytes, 3, Option.NONE);
        ClusterType type = ClusterType.TIDEMARK_LISTENER;
        String id = "tools-" + name + "-" + bytes;
        String title = client + ", " + size(bytes);
        add(id, title, "records/s", Kind.RATE, null, quietPair(type, load, name + "-rate"));
        add(
                id + "-cpu",
                title + ", the brokers' CPU time",
                "ns/B",
                Kind.TIME,
                1.0,
                quietPair(type, load, name + "-cpu"));
    }

    private void manyClients() {
        Load load = new Load(Pace.FAN_OUT, 100, 1, Option.NONE);
        add("clients-p50", "With 1,000 clients, p50", "µs", Kind.TIME, 1.0, tcpPair(load, "p50"));
        add("clients-memory", "Memory of each of 1,000 clients", "KiB", Kind.TIME, 1.0, tcpPair(load, "KiB"));
    }

    private void recoveringCluster() {
        section = "Catch-up and restart";
        Load catchUp = new Load(Pace.CATCH_UP, 1024, 1, Option.NONE);
        add("catch-up", "A new replica copies 512 MiB", "records/s", Kind.RATE, 1.5, tcpPair(catchUp, "rate"));
        // This leaves a cold broker and a large topic, so it is the last load of the warm clusters.
        Load restart = new Load(Pace.RESTART, 100, 1000, Option.NONE);
        add("restart", "Restart with 1,000 partitions", "ms", Kind.TIME, 1.0, tcpPair(restart, "ms"));
    }

    private void failover() {
        section = "Failover with ZooKeeper";
        Load failover = new Load(Pace.FAILOVER, 100, 1000, Option.NONE);
        failovers("ZooKeeper", ClusterType.TIDEMARK_TCP, failover);
        creation("ZooKeeper", ClusterType.TIDEMARK_TCP, failover, failover);
        section = "Failover with etcd and PostgreSQL";
        failovers("etcd", ClusterType.TIDEMARK_ETCD, failover);
        Load first = new Load(Pace.FIRST_FAILOVER, 100, 1000, Option.NONE);
        add(
                "failover-postgresql-first",
                "First failover, PostgreSQL",
                "ms",
                Kind.TIME,
                null,
                cluster(TIDEMARK, ClusterType.TIDEMARK_POSTGRESQL, first, ClusterRounds.FIRST_FAILOVER),
                cluster(KAFKA, ClusterType.KAFKA, failover, ClusterRounds.FIRST_FAILOVER));
        creation("etcd", ClusterType.TIDEMARK_ETCD, failover, failover);
        creation("PostgreSQL", ClusterType.TIDEMARK_POSTGRESQL, first, failover);
    }

    /** The clusters of the failovers create this topic anyway. */
    private void creation(String store, ClusterType type, Load own, Load kafka) {
        add(
                "create-" + store.toLowerCase(Locale.ROOT),
                "Creating 1,000 partitions, " + store,
                "ms",
                Kind.TIME,
                null,
                cluster(TIDEMARK, type, own, "create-ms"),
                cluster(KAFKA, ClusterType.KAFKA, kafka, "create-ms"));
    }

    private void failovers(String store, ClusterType type, Load load) {
        String id = "failover-" + store.toLowerCase(Locale.ROOT);
        add(
                id + "-first",
                "First failover, " + store,
                "ms",
                Kind.TIME,
                null,
                kafkaPair(type, load, ClusterRounds.FIRST_FAILOVER));
        add(id, "Later failovers, " + store, "ms", Kind.TIME, null, kafkaPair(type, load, "ms"));
    }

    private void groupJoin() {
        section = "Joining a large group";
        Load load = new Load(Pace.JOIN, 100, 1000, Option.KAFKA_DEFAULTS);
        add("join-settled", "Until the group has settled", "ms", Kind.TIME, 1.0, tcpPair(load, "ms"));
        add("join-gap", "Longest gap in a kept partition", "ms", Kind.TIME, null, tcpPair(load, "gap-ms"));
        add("join-gap-before", "Longest gap without a join", "ms", Kind.TIME, null, tcpPair(load, "gap-before-ms"));
        Figure revoked = cluster(TIDEMARK, ClusterType.TIDEMARK_TCP, load, "revoked");
        add("join-revoked", "Revoked, but not for the new member", "partitions", Kind.TIME, null, revoked);
    }

    private void rollingDeployment() {
        section = "Rolling deployment";
        roll("roll-kept", "Longest gap in a kept partition", "ms", "gap-ms");
        roll("roll-moved", "Longest gap in a moved partition", "ms", "moved-gap-ms");
        roll("roll-moves", "Changes of owner", "moves", "moves");
    }

    private void roll(String id, String title, String unit, String metric) {
        Load load = new Load(Pace.ROLL, 100, 20, Option.NONE);
        Load incremental = new Load(Pace.ROLL, 100, 20, Option.CONSUMER_PROTOCOL);
        Figure own = cluster(TIDEMARK, ClusterType.TIDEMARK_TCP, load, metric);
        Figure classic = cluster("Spring, classic", ClusterType.SPRING, load, metric);
        Figure consumer = cluster("Spring, consumer", ClusterType.SPRING, incremental, metric);
        add(id + "-classic", title, unit, Kind.TIME, null, own, classic);
        add(id + "-consumer", title, unit, Kind.TIME, null, own, consumer);
    }

    private static Load burst(int valueBytes) {
        return new Load(Pace.THROUGHPUT, valueBytes, 3, Option.NONE);
    }

    private static Figure[] tcpPair(Load load, String metric) {
        return kafkaPair(ClusterType.TIDEMARK_TCP, load, metric);
    }

    private static Figure[] kafkaPair(ClusterType type, Load load, String metric) {
        return new Figure[] {cluster(TIDEMARK, type, load, metric), cluster(KAFKA, ClusterType.KAFKA, load, metric)};
    }

    private void commitLatency() {
        section = "Commit latency";
        Load load = new Load(Pace.ONE_IN_FLIGHT, 100, 1, Option.NONE);
        add("latency-jraft-p50", "One in flight, p50", "µs", Kind.TIME, null, jraftPair(load, "p50"));
        section = "Throughput against SOFAJRaft";
        Load fsynced = new Load(Pace.THROUGHPUT, 100, 1, Option.NONE);
        add("fsynced-throughput", "Fsynced, 100 B", "records/s", Kind.RATE, 1.0, jraftPair(fsynced, "rate"));
        section = "Commit latency without fsync";
        add(
                "latency-replicated-p50",
                "One in flight, p50",
                "µs",
                Kind.TIME,
                null,
                jraftPair(load.with(Option.REPLICATED), "p50"));
    }

    private void aeronLatency() {
        section = "Commit latency against Aeron, without fsync";
        Load load = new Load(Pace.ONE_IN_FLIGHT, 100, 1, Option.NONE);
        Load replicated = load.with(Option.REPLICATED);
        String title = "One in flight, p50";
        Figure parking = cluster(TIDEMARK, ClusterType.TIDEMARK_ONE_JVM, replicated, "p50");
        Figure yielding = cluster(TIDEMARK, ClusterType.TIDEMARK_YIELDING, replicated, "p50");
        Figure aeron = cluster("Aeron", ClusterType.AERON, load, "p50");
        Figure yieldingAeron = cluster("yielding Aeron", ClusterType.AERON, load.with(Option.YIELD), "p50");
        add("latency-aeron-p50", title, "µs", Kind.TIME, null, parking, aeron);
        add("latency-aeron-yield-p50", title, "µs", Kind.TIME, 1.0, parking, yieldingAeron);
        add("latency-yielding-p50", title + ", yielding", "µs", Kind.TIME, null, yielding, yieldingAeron);
    }

    private void transactions() {
        section = "Transactions";
        Load load = new Load(Pace.ONE_IN_FLIGHT, 100, 3, Option.TRANSACTION);
        ClusterType type = ClusterType.TIDEMARK_TCP;
        add(
                "transaction-rate",
                "Three partitions, 100 B each",
                "commits/s",
                Kind.RATE,
                null,
                cluster(TIDEMARK, type, load, "rate"));
        add(
                "transaction-p99",
                "From begin to commit, p99",
                "µs",
                Kind.TIME,
                null,
                cluster(TIDEMARK, type, load, "p99"));
    }

    private void stateMachine() {
        section = "A replicated counter";
        Load full = new Load(Pace.THROUGHPUT, Long.BYTES, 1, Option.COUNTER);
        add("counter-rate", "Full load, one increment each", "commands/s", Kind.RATE, 1.0, jraftPair(full, "rate"));
        Load tens = new Load(Pace.THROUGHPUT, 10 * Long.BYTES, 1, Option.COUNTER);
        add("counter-rate-10", "Full load, ten increments each", "commands/s", Kind.RATE, 1.0, jraftPair(tens, "rate"));
        Load single = new Load(Pace.ONE_IN_FLIGHT, Long.BYTES, 1, Option.COUNTER);
        add("counter-submit", "One command in flight, p50", "µs", Kind.TIME, 1.0, jraftPair(single, "p50"));
        Load read = new Load(Pace.ONE_IN_FLIGHT, Long.BYTES, 1, Option.COUNTER_READ);
        add("counter-read", "Linearizable read, p50", "µs", Kind.TIME, 1.0, jraftPair(read, "p50"));
    }

    private static Figure[] jraftPair(Load load, String metric) {
        return new Figure[] {
            cluster(TIDEMARK, ClusterType.TIDEMARK_ONE_JVM, load, metric),
            cluster("JRaft", ClusterType.JRAFT, load, metric)
        };
    }

    private void recoveryAndCompaction() {
        section = "Recovery and compaction";
        add(
                "recovery-open-100",
                "Crash recovery until open, 100 B",
                "ms",
                Kind.TIME,
                2.0,
                pair("CrashRecoveryBenchmark", "Kafka", 4, 3, "stop=crash", "until=open", "valueBytes=100"));
        Figure[] compaction = pair("CompactionBenchmark", "Kafka", 3, 3, "keys=100000");
        add("compaction-kafka", "Compaction, 100,000 keys", "ms", Kind.TIME, 1.0, compaction);
    }

    private void coldStart() {
        section = "Starting a test broker";
        add(
                "kafka-start",
                "Until the first acknowledged record",
                "ms",
                Kind.TIME,
                5.0,
                startPair(ColdStart.class, "acknowledged"));
    }

    private void testSuite() {
        section = "A suite of tests";
        add("test-class-1", "A class with one broker", "ms", Kind.TIME, 1.0, startPair(TestSuite.class, "one"));
        add("test-class-3", "A class with three brokers", "ms", Kind.TIME, 1.0, startPair(TestSuite.class, "three"));
        Figure topic = startPair(TestSuite.class, "topic")[0];
        add("test-topic", "A new topic, until it acknowledges", "ms", Kind.TIME, null, topic);
    }

    private static Figure[] startPair(Class<?> main, String metric) {
        return new Figure[] {
            new Figure(TIDEMARK, new Source.Start(Build.CURRENT, ClusterType.TIDEMARK_LISTENER, main), metric),
            new Figure("Kafka", new Source.Start(Build.CURRENT, ClusterType.KAFKA, main), metric)
        };
    }

    private void add(String id, String title, String unit, Kind kind, @Nullable Double target, Figure... figures) {
        rows.add(new Row(new Heading(id, section, title, unit, kind, target), List.of(figures)));
    }

    /** Compares Tidemark's figure of the previous row with what the machine allows. */
    private void addLimit(String id, String label, Source limit) {
        Row previous = rows.get(rows.size() - 1);
        Heading of = previous.heading();
        add(
                id,
                "The same, and the machine's limit",
                of.unit(),
                of.kind(),
                null,
                previous.figures().get(0),
                score(label, limit));
    }

    /** Pairs the methods of a benchmark that are named after Tidemark and the peer. */
    private static Figure[] pair(String benchmark, String peer, int warmups, int iterations, String... parameters) {
        return Stream.of(TIDEMARK, peer)
                .map(system -> score(
                        system,
                        jmh(benchmark + "." + system.toLowerCase(Locale.ROOT), warmups, iterations, parameters)))
                .toArray(Figure[]::new);
    }

    /** Pairs two methods whose names have the system in place of {@code %s}. */
    private static Figure[] chroniclePair(
            String method, String metric, int warmups, int iterations, String... parameters) {
        return Stream.of(TIDEMARK, CHRONICLE)
                .map(system -> new Figure(
                        system,
                        jmh(method.replace("%s", system.toLowerCase(Locale.ROOT)), warmups, iterations, parameters),
                        metric))
                .toArray(Figure[]::new);
    }

    private static Source jmh(String method, int warmups, int iterations, String... parameters) {
        return new Source.Jmh(Build.CURRENT, method, warmups, iterations, List.of(parameters));
    }

    private static Figure score(String label, Source source) {
        return new Figure(label, source, JmhForks.SCORE);
    }

    private static Figure cluster(String label, ClusterType type, Load load, String metric) {
        return new Figure(label, new Source.Cluster(Build.CURRENT, type, load), metric);
    }

    private static String size(int bytes) {
        return bytes < 1024 ? bytes + " B" : bytes / 1024 + " KiB";
    }
}
