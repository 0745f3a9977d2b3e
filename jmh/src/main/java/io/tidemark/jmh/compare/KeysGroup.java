package io.tidemark.jmh.compare;

import io.tidemark.broker.Broker;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.jmh.cluster.Jvm;
import io.tidemark.jmh.compare.KeysMember.Engine;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** One sample of {@link KeysComparison}: a new group, whose members are processes with one engine. */
final class KeysGroup implements AutoCloseable {
    private static final String EVEN = "even";
    private static final int EVEN_RECORDS = 34_000;
    private static final String LONG = "long";
    private static final int LONG_RECORDS = 64_000;
    private static final String STUCK = "stuck";
    private static final int STUCK_KIB_PER_RECORD = 32;
    private static final int RECORDS_PER_GIB = (1 << 20) / STUCK_KIB_PER_RECORD;
    private static final int STUCK_RECORDS = RECORDS_PER_GIB * 3 / 2;
    private static final int KEYS = 10_000;
    private static final int WARMUP_RECORDS = 4_000;

    /** Members count as stalled if they finish no record for this long. A start or a rebalance has longer. */
    private static final Duration STALL = Duration.ofSeconds(2);

    private static final Duration START = Duration.ofSeconds(30);

    private final Broker broker;
    private final Engine engine;
    private final Path target;
    private final Path counts = Files.createTempFile("group", "");
    private final HandledRecords handled = new HandledRecords(counts);
    private final List<Process> members = new ArrayList<>();

    KeysGroup(Broker broker, Engine engine, Path target) throws IOException {
        this.broker = broker;
        this.engine = engine;
        this.target = target;
    }

    /** Creates the topics that all samples read. The last has one partition, so no key can avoid the stuck one. */
    static void fill(Broker broker) {
        fill(broker, NewTopic.builder(EVEN).partitions(3).build(), EVEN_RECORDS, 0);
        fill(broker, NewTopic.builder(LONG).partitions(3).build(), LONG_RECORDS, 0);
        fill(broker, NewTopic.builder(STUCK).partitions(1).build(), STUCK_RECORDS, STUCK_KIB_PER_RECORD);
    }

    private static void fill(Broker broker, NewTopic topic, int records, int stuckPerRecord) {
        broker.client().admin().createTopic(topic);
        SplittableRandom random = new SplittableRandom(1);
        byte[] stuckKey = STUCK.getBytes(StandardCharsets.UTF_8);
        byte[] stuckValue = ByteBuffer.allocate(1024).putInt(KeysMember.STUCK).array();
        try (Producer producer = broker.client().producer()) {
            for (int record = 0; record < records; record++) {
                byte[] key = ("key-" + random.nextInt(KEYS)).getBytes(StandardCharsets.UTF_8);
                byte[] value = ByteBuffer.allocate(100).putInt(record).array();
                var sent = producer.send(topic.name(), key, value);
                for (int i = 0; i < stuckPerRecord; i++) {
                    sent = producer.send(topic.name(), stuckKey, stuckValue);
                }
                // Keeps the records in flight within the producer's buffer, and reveals a failure.
                if (record % 256 == 0) {
                    sent.join();
                }
            }
        }
    }

    /** The rounds kill at different points of the peer's default commit interval, which is 5 s. */
    Map<String, Double> kill(int round) throws IOException {
        Process first = start(EVEN);
        require(await(() -> handled.distinct() >= WARMUP_RECORDS, START));
        double rate = rateUntil(14_000 + round % 3 * 8_000);
        double pauseMs = replace(first, EVEN);
        return Map.of("rate", rate, "pause", pauseMs, "kill-repeats", finalRepeats(EVEN_RECORDS));
    }

    /** A second member joins, and the first closes once both have partitions. */
    Map<String, Double> rebalance() throws IOException {
        Process first = start(LONG);
        require(await(() -> handled.distinct() > 0, START));
        start(LONG);
        require(await(this::haveBothPartitions, START));
        int calls = handled.calls();
        require(await(() -> handled.calls() >= calls + WARMUP_RECORDS, START) && !handled.hasAll(LONG_RECORDS));
        first.getOutputStream().close();
        first.onExit().join();
        return Map.of("rebalance-repeats", finalRepeats(LONG_RECORDS));
    }

    private boolean haveBothPartitions() {
        return broker.client().admin().describeConsumerGroup(group()).members().stream()
                        .filter(member -> !member.assignment().isEmpty())
                        .count()
                == 2;
    }

    /** An engine that stalls before 1 GiB has a rate of 0, and no takeover. */
    Map<String, Double> stuck() throws IOException {
        Process first = start(STUCK);
        require(await(() -> handled.distinct() > 0, START));
        Map<String, Double> metrics = new HashMap<>();
        double rate = rateUntil(WARMUP_RECORDS) > 0 ? rateUntil(RECORDS_PER_GIB) : 0;
        metrics.put("stuck-rate", rate);
        metrics.put("stuck-finished", Math.min(100, 100.0 * handled.distinct() / RECORDS_PER_GIB));
        if (rate > 0) {
            metrics.put("stuck-pause", replace(first, STUCK));
            // The last records cannot keep all workers busy.
            metrics.put("takeover-rate", rateUntil(STUCK_RECORDS - 100));
            metrics.put("stuck-repeats", (double) handled.repeats());
        }
        return metrics;
    }

    private String group() {
        return String.valueOf(counts.getFileName());
    }

    private Process start(String topic) throws IOException {
        boolean isPeer = engine != Engine.TIDEMARK;
        String classPath = isPeer
                ? Files.readString(target.resolve("peers/parallel-consumer.classpath"))
                                .strip()
                        + File.pathSeparator
                        + Jvm.CLASS_PATH
                : Jvm.CLASS_PATH;
        Process member = Processes.java(
                        List.of(
                                topic.equals(STUCK) ? "-Xmx64m" : "-Xmx1g",
                                "-XX:+UseG1GC",
                                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                                "-cp",
                                classPath),
                        KeysMember.class.getName(),
                        engine.name(),
                        isPeer ? broker.kafkaAddress().orElseThrow() : broker.address(),
                        topic,
                        group(),
                        counts.toString())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile()))
                .start();
        members.add(member);
        return member;
    }

    private Path log() {
        return target.resolve("compare/keys-" + engine + ".log");
    }

    /** Kills a member, and returns the milliseconds until a new one has finished a record that the old one had not. */
    private double replace(Process member, String topic) throws IOException {
        member.destroyForcibly().onExit().join();
        long startNs = System.nanoTime();
        int distinct = handled.distinct();
        start(topic);
        require(await(() -> handled.distinct() > distinct, START));
        return (System.nanoTime() - startNs) / 1e6;
    }

    /** Returns the new records per second until that many are finished, or 0 if the members stall. */
    private double rateUntil(int records) {
        long startNs = System.nanoTime();
        int before = handled.distinct();
        return await(() -> handled.distinct() >= records, STALL)
                ? (handled.distinct() - before) * 1e9 / (System.nanoTime() - startNs)
                : 0;
    }

    /** Waits for all records, and then until the handlers rest, because a repeat can come last. */
    private double finalRepeats(int records) {
        require(await(() -> handled.hasAll(records), START));
        await(() -> false, STALL.dividedBy(2));
        return handled.repeats();
    }

    /** Returns false if no handler returns for that long before the condition holds. */
    private boolean await(BooleanSupplier condition, Duration quietMax) {
        int calls = -1;
        long changeNs = 0;
        while (!condition.getAsBoolean()) {
            if (handled.calls() != calls) {
                calls = handled.calls();
                changeNs = System.nanoTime();
            } else if (System.nanoTime() - changeNs > quietMax.toNanos()) {
                return false;
            }
            LockSupport.parkNanos(10_000_000);
        }
        return true;
    }

    private void require(boolean isReached) {
        if (!isReached) {
            throw new IllegalStateException("the members have stalled, or run out of records: engine=" + engine
                    + ", finished=" + handled.distinct() + ", log=" + log());
        }
    }

    @Override
    public void close() throws IOException {
        members.forEach(member -> member.destroyForcibly().onExit().join());
        Files.delete(counts);
    }
}
