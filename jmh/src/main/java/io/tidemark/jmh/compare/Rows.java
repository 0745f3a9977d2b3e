package io.tidemark.jmh.compare;

import io.tidemark.jmh.cluster.ClusterType;
import io.tidemark.jmh.cluster.Load;
import io.tidemark.jmh.cluster.Load.Option;
import io.tidemark.jmh.cluster.Load.Pace;
import io.tidemark.jmh.compare.Row.Figure;
import io.tidemark.jmh.compare.Row.Heading;
import io.tidemark.jmh.compare.Row.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Every row of the comparison, with its target. The clusters of one section take turns. */
final class Rows {
    private static final String TIDEMARK = "Tidemark";
    private static final String THROUGHPUT = "Replicated throughput";
    private static final String SUSTAINED = "Sustained and wide load";
    private static final Load PROBE = new Load(Pace.FIXED_RATE, 100, 1, Option.NONE);
    private static final List<Integer> VALUE_BYTES = List.of(100, 1024);

    private final List<Row> rows = new ArrayList<>();
    private String section = "";

    private Rows() {
        throughput();
        kafkaClient();
        sustained();
        distant();
        coldReader();
        coldStart();
        tls();
        latency();
        fsynced();
        stateMachine();
        appends();
        scans();
        reads();
        allocation();
        partitions();
    }

    /** Returns the rows whose ids start with one of the prefixes, or all if there is none. */
    static List<Row> select(List<String> prefixes) {
        List<Row> all = new Rows().rows;
        for (String prefix : prefixes) {
            if (all.stream().noneMatch(row -> row.heading().id().startsWith(prefix))) {
                throw new IllegalArgumentException("no row of --list matches: prefix=" + prefix);
            }
        }
        return all.stream()
                .filter(row -> prefixes.isEmpty()
                        || prefixes.stream().anyMatch(row.heading().id()::startsWith))
                .toList();
    }

    /** Returns whether two sections are measured in the same rounds, so that their clusters are warmed only once. */
    static boolean shareClusters(String first, String second) {
        return first.equals(second) || List.of(THROUGHPUT, SUSTAINED).containsAll(List.of(first, second));
    }

    private void throughput() {
        section = THROUGHPUT;
        for (int bytes : VALUE_BYTES) {
            Load load = new Load(Pace.THROUGHPUT, bytes, 3, Option.NONE);
            Figure kafka = cluster("Kafka", ClusterType.KAFKA, load, "rate");
            add(
                    "produce-tcp-" + bytes,
                    size(bytes) + ", over TCP",
                    "records/s",
                    Kind.RATE,
                    null,
                    cluster(TIDEMARK, ClusterType.TIDEMARK_TCP, load, "rate"),
                    kafka);
            add(
                    "produce-embedded-" + bytes,
                    size(bytes) + ", embedded",
                    "records/s",
                    Kind.RATE,
                    null,
                    cluster(TIDEMARK, ClusterType.TIDEMARK_EMBEDDED, load, "rate"),
                    kafka);
        }
    }

    /** These rows stay in the previous section, so that Kafka's brokers are warmed only once. */
    private void kafkaClient() {
        for (int bytes : VALUE_BYTES) {
            Load load = new Load(Pace.THROUGHPUT, bytes, 3, Option.NONE);
            String title = "Kafka's producer, " + size(bytes);
            add("kafka-produce-" + bytes, title, "records/s", Kind.RATE, 1.5, listenerPair(load, "rate"));
            add("kafka-p99-" + bytes, title + ", p99 at full load", "µs", Kind.TIME, 1.0, listenerPair(load, "p99"));
        }
        Load single = new Load(Pace.ONE_IN_FLIGHT, 100, 1, Option.NONE);
        add(
                "kafka-p99-single",
                "Kafka's producer, one in flight, p99",
                "µs",
                Kind.TIME,
                1.0,
                listenerPair(single, "p99"));
    }

    private static Figure[] listenerPair(Load load, String metric) {
        return kafkaPair(ClusterType.TIDEMARK_LISTENER, ClusterType.KAFKA, load, metric);
    }

    private static Figure[] kafkaPair(ClusterType tidemark, ClusterType kafka, Load load, String metric) {
        return new Figure[] {cluster(TIDEMARK, tidemark, load, metric), cluster("Kafka", kafka, load, metric)};
    }

    private void sustained() {
        section = SUSTAINED;
        Load steady = new Load(Pace.STEADY, 1024, 1, Option.NONE);
        add("steady-p99", "50 MB/s for a minute, acknowledgement p99", "µs", Kind.TIME, 20.0, tcpPair(steady, "p99"));
        Load retained = new Load(Pace.THROUGHPUT, 1024, 3, Option.RETENTION);
        add(
                "retention-rate",
                "Full load for a minute with retention",
                "records/s",
                Kind.RATE,
                2.0,
                tcpPair(retained, "rate"));
        add(
                "retention-p99",
                "The probe's p99 during that minute",
                "µs",
                Kind.TIME,
                1.0,
                tcpPair(retained, "probe-p99"));
        Load wide = new Load(Pace.THROUGHPUT, 100, 1000, Option.NONE);
        add("wide", "1,000 partitions, no keys", "records/s", Kind.RATE, 4.0, tcpPair(wide, "rate"));
        Figure[] keyed = tcpPair(new Load(Pace.THROUGHPUT, 100, 1000, Option.KEYED), "rate");
        add("wide-keyed", "1,000 partitions, with keys", "records/s", Kind.RATE, null, keyed);
        Load narrow = new Load(Pace.THROUGHPUT, 100, 3, Option.NONE);
        add(
                "wide-keyed-narrow",
                "The same",
                "records/s",
                Kind.RATE,
                0.125,
                keyed[0],
                cluster("three partitions, no keys", ClusterType.TIDEMARK_TCP, narrow, "rate"));
        Load gzip = new Load(Pace.THROUGHPUT, 1024, 3, Option.GZIP);
        Figure[] beside = tcpPair(gzip, "probe-p50");
        add("gzip-probe", "The probe's p50 beside a gzip producer", "µs", Kind.TIME, null, beside);
        add(
                "gzip-probe-alone",
                "The same",
                "µs",
                Kind.COST,
                3.0,
                beside[0],
                cluster("the probe alone", ClusterType.TIDEMARK_TCP, PROBE, "p50"));
    }

    private static Figure[] tcpPair(Load load, String metric) {
        return kafkaPair(ClusterType.TIDEMARK_TCP, ClusterType.KAFKA, load, metric);
    }

    private void distant() {
        section = "Network delay";
        for (int partitions : List.of(8, 1)) {
            Load load = new Load(Pace.THROUGHPUT, 1024, partitions, Option.NONE);
            add(
                    "distant-" + partitions,
                    "10 ms round trip, " + (partitions == 1 ? "one partition" : "eight partitions"),
                    "records/s",
                    Kind.RATE,
                    2.0,
                    kafkaPair(ClusterType.TIDEMARK_DISTANT, ClusterType.KAFKA_DISTANT, load, "rate"));
        }
    }

    private void coldReader() {
        section = "A cold reader on a slow disk";
        Load load = new Load(Pace.THROUGHPUT, 1024, 4, Option.COLD_READ);
        Figure[] beside = kafkaPair(ClusterType.TIDEMARK_SLOW_DISK, ClusterType.KAFKA_SLOW_DISK, load, "probe-p99");
        add("cold-probe", "The probe's p99 beside the reader", "µs", Kind.TIME, null, beside);
        add(
                "cold-probe-alone",
                "The same",
                "µs",
                Kind.COST,
                2.0,
                beside[0],
                cluster("the probe alone", ClusterType.TIDEMARK_SLOW_DISK, PROBE, "p99"));
        add(
                "cold-rate",
                "The reader",
                "records/s",
                Kind.RATE,
                null,
                kafkaPair(ClusterType.TIDEMARK_SLOW_DISK, ClusterType.KAFKA_SLOW_DISK, load, "rate"));
    }

    private void coldStart() {
        section = "Starting a test broker";
        add("kafka-start", "Until the first acknowledged record", "ms", Kind.TIME, 5.0, startPair("acknowledged"));
        add("kafka-start-ready", "Until the broker is ready", "ms", Kind.TIME, null, startPair("ready"));
    }

    private static Figure[] startPair(String metric) {
        return new Figure[] {
            new Figure(TIDEMARK, new Source.Start(ClusterType.TIDEMARK_LISTENER), metric),
            new Figure("Kafka", new Source.Start(ClusterType.KAFKA), metric)
        };
    }

    private void tls() {
        section = "TLS";
        for (int bytes : VALUE_BYTES) {
            Load load = new Load(Pace.THROUGHPUT, bytes, 3, Option.NONE);
            add(
                    "tls-" + bytes,
                    size(bytes) + ", replicated, with mutual TLS",
                    "records/s",
                    Kind.RATE,
                    0.5,
                    cluster(TIDEMARK, ClusterType.TIDEMARK_TLS, load, "rate"),
                    cluster("plaintext", ClusterType.TIDEMARK_TCP, load, "rate"));
        }
    }

    private void latency() {
        section = "Commit latency and fsynced topics";
        for (Pace pace : List.of(Pace.ONE_IN_FLIGHT, Pace.FIXED_RATE)) {
            Load load = new Load(pace, 100, 1, Option.NONE);
            Load yieldingLoad = new Load(pace, 100, 1, Option.YIELD);
            for (String metric : List.of("p50", "p99")) {
                String id = (pace == Pace.FIXED_RATE ? "-fixed-" : "-") + metric;
                String title = (pace == Pace.FIXED_RATE ? "Fixed rate, " : "One in flight, ") + metric;
                Figure parking = cluster(TIDEMARK, ClusterType.TIDEMARK_ONE_JVM, load, metric);
                Figure yielding = cluster(TIDEMARK, ClusterType.TIDEMARK_YIELDING, load, metric);
                Figure jraft = cluster("JRaft", ClusterType.JRAFT, load, metric);
                Figure aeron = cluster("Aeron", ClusterType.AERON, load, metric);
                Figure yieldingAeron = cluster("yielding Aeron", ClusterType.AERON, yieldingLoad, metric);
                add("latency-jraft" + id, title, "µs", Kind.TIME, null, parking, jraft);
                add("latency-aeron" + id, title, "µs", Kind.TIME, null, parking, aeron);
                add("latency-aeron-yield" + id, title, "µs", Kind.TIME, null, parking, yieldingAeron);
                if (id.equals("-p50")) {
                    add("latency-yielding-jraft" + id, title + ", yielding", "µs", Kind.TIME, 4.0, yielding, jraft);
                }
                add("latency-yielding" + id, title + ", yielding", "µs", Kind.TIME, null, yielding, yieldingAeron);
            }
        }
    }

    private void fsynced() {
        add("fsynced-throughput", "Fsynced, 100 B", "records/s", Kind.RATE, 3.0, fsyncedPair(Pace.THROUGHPUT, "rate"));
        for (String metric : List.of("p50", "p99")) {
            add(
                    "fsynced-" + metric,
                    "Fsynced, one in flight, " + metric,
                    "µs",
                    Kind.TIME,
                    1.0,
                    fsyncedPair(Pace.ONE_IN_FLIGHT, metric));
        }
    }

    private static Figure[] fsyncedPair(Pace pace, String metric) {
        return jraftPair(new Load(pace, 100, 1, Option.FSYNC), metric);
    }

    private static Figure[] jraftPair(Load load, String metric) {
        return new Figure[] {
            cluster(TIDEMARK, ClusterType.TIDEMARK_ONE_JVM, load, metric),
            cluster("JRaft", ClusterType.JRAFT, load, metric)
        };
    }

    private void stateMachine() {
        section = "A replicated counter";
        Load full = new Load(Pace.THROUGHPUT, Long.BYTES, 1, Option.COUNTER);
        add("counter-rate", "Commands at full load", "commands/s", Kind.RATE, 3.0, jraftPair(full, "rate"));
        Load single = new Load(Pace.ONE_IN_FLIGHT, Long.BYTES, 1, Option.COUNTER);
        add("counter-submit", "One command in flight, p50", "µs", Kind.TIME, 1.0, jraftPair(single, "p50"));
        Load read = new Load(Pace.ONE_IN_FLIGHT, Long.BYTES, 1, Option.COUNTER_READ);
        add("counter-read", "Linearizable read, p50", "µs", Kind.TIME, 1.0, jraftPair(read, "p50"));
        add(
                "counter-restart",
                "Restart of a host after 5,550,000 commands",
                "ms",
                Kind.COST,
                1.2,
                restart(TIDEMARK, Option.LONG_HISTORY),
                restart("a tenth of the commands", Option.SHORT_HISTORY));
    }

    private static Figure restart(String label, Option history) {
        Load load = new Load(Pace.THROUGHPUT, Long.BYTES, 1, history);
        return cluster(label, ClusterType.TIDEMARK_ONE_JVM, load, "restart");
    }

    private void appends() {
        section = "Appending to a log";
        for (List<Integer> batch : List.of(List.of(1, 100), List.of(1, 1024), List.of(100, 1024))) {
            String id = batch.get(0) + "x" + batch.get(1);
            String shape = batch.get(0) + " × " + size(batch.get(1));
            String[] parameters = {"batchRecords=" + batch.get(0), "valueBytes=" + batch.get(1)};
            Figure[] fresh = pair("SustainedAppendBenchmark", "Chronicle", 4, 5, parameters);
            add("append-new-" + id, "New log, " + shape, "ms", Kind.TIME, null, fresh);
            if (batch.get(0) > 1) {
                add(
                        "append-kafka-" + id,
                        "New log, " + shape,
                        "ms",
                        Kind.TIME,
                        null,
                        pair("SustainedAppendBenchmark", "Kafka", 4, 5, parameters));
            }
            Figure[] retained = pair("RetainedAppendBenchmark", "Chronicle", 4, 3, parameters);
            add(
                    "append-retention-fsync-" + id,
                    "Under retention, " + shape,
                    "ms",
                    Kind.TIME,
                    1.2,
                    retained[0],
                    score("Chronicle with fsync", jmh("RetainedAppendBenchmark.chronicleFsync", 4, 3, parameters)));
            add("append-retention-" + id, "The same, unequal: only Tidemark fsyncs", "ms", Kind.TIME, null, retained);
        }
        add(
                "flush",
                "Append and flush, 16 threads",
                "records/s",
                Kind.RATE,
                6.0,
                score(TIDEMARK, jmh("FlushBenchmark.sixteenThreads", 4, 3)),
                score("one thread", jmh("FlushBenchmark.oneThread", 4, 3)));
    }

    private void scans() {
        section = "Scanning a log";
        for (int bytes : VALUE_BYTES) {
            String[] parameters = {"batchRecords=1", "valueBytes=" + bytes};
            Figure[] checked = pair("ScanBenchmark", "Chronicle", 4, 4, parameters);
            add(
                    "scan-in-place-" + bytes,
                    "In place, " + size(bytes),
                    "ns",
                    Kind.TIME,
                    bytes == 100 ? 2.4 : 1.2,
                    score(TIDEMARK, jmh("ScanBenchmark.tidemarkInPlace", 4, 4, parameters)),
                    checked[1]);
            add(
                    "scan-" + bytes,
                    "Default, " + size(bytes) + ", unequal: only Tidemark checks checksums",
                    "ns",
                    Kind.TIME,
                    bytes == 100 ? 1.0 : 0.7,
                    checked);
        }
    }

    private void reads() {
        section = "Reading, recovery and compaction";
        add(
                "lookup",
                "Random read in 1,280 MiB",
                "ns",
                Kind.COST,
                null,
                score(TIDEMARK, jmh("RandomReadBenchmark.tidemark", 3, 3, "logMiB=1280", "valueBytes=100")),
                score("128 MiB", jmh("RandomReadBenchmark.tidemark", 3, 3, "logMiB=128", "valueBytes=100")));
        for (String until : List.of("open", "flushed")) {
            for (int bytes : until.equals("open") ? VALUE_BYTES : List.of(100)) {
                add(
                        "recovery-" + until + "-" + bytes,
                        "Crash recovery until " + until + ", " + size(bytes),
                        "ms",
                        Kind.TIME,
                        2.0,
                        pair(
                                "CrashRecoveryBenchmark",
                                "Kafka",
                                6,
                                3,
                                "stop=crash",
                                "until=" + until,
                                "valueBytes=" + bytes));
            }
        }
        Figure[] compaction = pair("CompactionBenchmark", "Kafka", 3, 3, "keys=100000");
        add("compaction-kafka", "Compaction, 100,000 keys", "ms", Kind.TIME, 1.0, compaction);
        add(
                "compaction-growth",
                "Compaction, 1,000,000 keys",
                "ms",
                Kind.COST,
                10.0,
                score(TIDEMARK, jmh("CompactionBenchmark.tidemark", 1, 3, "keys=1000000")),
                score("100,000 keys", compaction[0].source()));
        Source consumers = jmh("ConsumerBenchmark.read", 24, 6, "client=tcp");
        add(
                "group-read",
                "Reading in a group, over TCP",
                "records/s",
                Kind.RATE,
                0.9,
                new Figure(TIDEMARK, consumers, "memberRate"),
                new Figure("no group", consumers, "assignedRate"));
    }

    private void partitions() {
        section = "Idle partitions";
        Source idle =
                new Source.Jmh("ManyPartitionsBenchmark.idle", 6, 5, 1000, List.of("partitions=2000", "brokers=3"));
        add(
                "partitions-idle",
                "Idle CPU per broker, 2,000 partitions",
                "% of a core",
                Kind.COST,
                2.0,
                new Figure(TIDEMARK, idle, "cpuPercentPerBroker"));
        add(
                "partitions-heap",
                "Heap per partition and broker",
                "B",
                Kind.COST,
                null,
                new Figure(TIDEMARK, idle, "heapBytesPerPartition"));
    }

    private void allocation() {
        section = "Allocation per record";
        allocation(
                "append",
                "Appending a built batch of one record",
                jmh("GarbageBenchmark.append", 1, 3, "batchRecords=1"));
        allocation("scan", "Scanning", jmh("GarbageBenchmark.scan", 2, 3, "batchRecords=1"));
        allocation(
                "replicated",
                "Sending with a callback: the client and three brokers",
                jmh("ReplicationBenchmark.throughput", 5, 3, "client=tcp", "valueBytes=100"));
    }

    private void allocation(String id, String title, Source source) {
        add("allocation-" + id, title, "B", Kind.COST, null, new Figure(TIDEMARK, source, JmhForks.ALLOCATION));
    }

    private void add(String id, String title, String unit, Kind kind, @Nullable Double target, Figure... figures) {
        rows.add(new Row(new Heading(id, section, title, unit, kind, target), List.of(figures)));
    }

    /** Pairs the methods of a benchmark that are named after Tidemark and the peer. */
    private static Figure[] pair(String benchmark, String peer, int warmups, int iterations, String... parameters) {
        return Stream.of(TIDEMARK, peer)
                .map(system -> score(
                        system,
                        jmh(benchmark + "." + system.toLowerCase(Locale.ROOT), warmups, iterations, parameters)))
                .toArray(Figure[]::new);
    }

    private static Source jmh(String method, int warmups, int iterations, String... parameters) {
        return new Source.Jmh(method, warmups, iterations, 500, List.of(parameters));
    }

    private static Figure score(String label, Source source) {
        return new Figure(label, source, JmhForks.SCORE);
    }

    private static Figure cluster(String label, ClusterType type, Load load, String metric) {
        return new Figure(label, new Source.Cluster(type, load), metric);
    }

    private static String size(int bytes) {
        return bytes < 1024 ? bytes + " B" : bytes / 1024 + " KiB";
    }
}
