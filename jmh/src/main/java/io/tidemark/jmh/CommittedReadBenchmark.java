package io.tidemark.jmh;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.RecordHandler;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.fixture.LocalBrokers;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TransactionMarker;
import io.tidemark.partition.TransactionTable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.function.IntSupplier;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;
import org.openjdk.jmh.annotations.AuxCounters;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.Blackhole;

/**
 * The time that one consumer takes to read a partition of transactions, with each isolation level. The two take turns
 * in one JVM with a heap of 128 MiB. Each batch has a single record of 100 B, so that the costs per batch dominate.
 */
@Fork(
        value = 1,
        jvmArgsAppend = {"-Xmx128m", ProcessCpu.JVM_FLAG})
@Warmup(iterations = 5, time = 2)
@Measurement(iterations = 5, time = 2)
@State(Scope.Thread)
public class CommittedReadBenchmark {
    private static final String TOPIC = "read";
    private static final Duration WAIT = Duration.ofSeconds(60);
    private static final int BATCHES_PER_TRANSACTION = 10;

    /** {@code embedded}, {@code tcp}, or {@code kafka} for Kafka's consumer. */
    @Param({"embedded", "tcp", "kafka"})
    public String client = "tcp";

    /**
     * {@code interleaved}: the producers take turns, and each commits after ten batches, at different times. The broker
     * must search for the markers in every pass, because it keeps only those near its reader. {@code aborted}: they
     * take turns to abort 30 transactions of one batch each.
     */
    @Param({"interleaved", "aborted"})
    public String shape = "interleaved";

    /** The number of transactional producers. */
    @Param("5000")
    public int producers;

    private final List<AutoCloseable> clients = new ArrayList<>();
    private BenchmarkDirectory directory;
    private LocalBrokers brokers;
    private Reader uncommitted;
    private Reader committed;
    private int records;
    private int committedRecords;

    private record Reader(Runnable rewind, IntSupplier poll) {}

    /** The total times of each isolation level. CPU time includes the broker's. */
    @State(Scope.Thread)
    @AuxCounters(AuxCounters.Type.EVENTS)
    public static class Times {
        /** Elapsed time with {@code READ_UNCOMMITTED}. */
        public double uncommittedMs;

        /** Elapsed time with {@code READ_COMMITTED}. */
        public double committedMs;

        /** CPU time with {@code READ_UNCOMMITTED}. */
        public double uncommittedCpuMs;

        /** CPU time with {@code READ_COMMITTED}. */
        public double committedCpuMs;

        /** Starts counting. */
        @Setup(Level.Iteration)
        public void reset() {
            uncommittedMs = 0;
            committedMs = 0;
            uncommittedCpuMs = 0;
            committedCpuMs = 0;
        }
    }

    /**
     * Writes the partition while its broker is stopped, which is much faster than running the producers.
     *
     * @throws IOException if the temporary directory cannot be created
     */
    @Setup
    public void start(Blackhole sink) throws IOException {
        directory = new BenchmarkDirectory();
        brokers = new LocalBrokers(directory.path());
        BrokerConfig config = brokers.config(1).lanes(1).kafkaPort(0).build();
        UUID topicId;
        try (Client first = brokers.start(config, CoordinationConfig.builder()).client()) {
            first.admin().createTopic(TOPIC, 1, 1);
            topicId = first.admin().describeTopic(TOPIC).topicId();
            try (var producer = first.producer()) {
                producer.send(TOPIC, null, new byte[1]).join();
            }
        }
        brokers.stop(1);
        try (LogStore store =
                LogStore.open(brokers.directory(1), LogStoreConfig.builder().build())) {
            fill(store.openLog(
                    new io.tidemark.log.TopicPartition(TOPIC, 0),
                    topicId,
                    FilledLogs.pageCache().build()));
        }
        Broker broker = brokers.start(config, CoordinationConfig.builder());
        uncommitted = reader(broker, IsolationLevel.READ_UNCOMMITTED, sink);
        committed = reader(broker, IsolationLevel.READ_COMMITTED, sink);
    }

    private void fill(Log log) {
        boolean commits = shape.equals("interleaved");
        int rounds = commits ? 60 : 30;
        BatchBuilder builder = new BatchBuilder(1024);
        long[] firstOffsets = new long[producers];
        int[] batches = new int[producers];
        for (int round = 0; round < rounds; round++) {
            for (int i = 0; i < producers; i++) {
                long id = TransactionTable.PRODUCER_ID_MIN + i;
                builder.transactional(true).control(false).reset();
                builder.append(System.currentTimeMillis(), null, new byte[100]);
                int length = builder.build(id, (short) 0, round);
                long offset = log.replica()
                        .append(builder.buffer(), 0, length, log.replica().latestEpoch());
                firstOffsets[i] = batches[i]++ == 0 ? offset : firstOffsets[i];
                if (!commits || (round + i) % BATCHES_PER_TRANSACTION == 0 || round == rounds - 1) {
                    new TransactionMarker(id, (short) 0, commits, round + 1, firstOffsets[i])
                            .build(builder, System.currentTimeMillis());
                    log.replica()
                            .append(
                                    builder.buffer(),
                                    0,
                                    builder.length(),
                                    log.replica().latestEpoch());
                    batches[i] = 0;
                }
            }
        }
        // Tells a reader that it has passed all aborted records.
        log.append(new byte[1]);
        records = rounds * producers + 2;
        committedRecords = commits ? records : 2;
    }

    private Reader reader(Broker broker, IsolationLevel level, Blackhole sink) {
        if (client.equals("kafka")) {
            Map<String, Object> settings = Map.of(
                    "bootstrap.servers", broker.kafkaAddress().orElseThrow(),
                    "isolation.level", level.name().toLowerCase(Locale.ROOT),
                    // A fetch that waits at the log end would delay the next pass.
                    "fetch.max.wait.ms", "0");
            var consumer = new KafkaConsumer<>(settings, new ByteBufferDeserializer(), new ByteBufferDeserializer());
            clients.add(0, consumer);
            TopicPartition partition = new TopicPartition(TOPIC, 0);
            consumer.assign(List.of(partition));
            return new Reader(
                    () -> consumer.seek(partition, 0), () -> consumer.poll(WAIT).count());
        }
        Client connected = client.equals("embedded") ? broker.client() : Client.connect(broker.address());
        clients.add(0, connected);
        Consumer consumer = connected.consumer(
                ConsumerConfig.builder().isolationLevel(level).build());
        consumer.assign(TOPIC);
        RecordHandler handler = record -> sink.consume(record.buffer().getByte(record.valueIndex()));
        return new Reader(() -> consumer.seek(TOPIC, 0, 0), () -> consumer.poll(WAIT, handler));
    }

    /** Reads the whole partition with each isolation level. */
    @Benchmark
    public void read(Times times) {
        long startCpuNs = ProcessCpu.withoutCompilerNs();
        times.uncommittedMs += timeReading(uncommitted, records);
        long middleCpuNs = ProcessCpu.withoutCompilerNs();
        times.committedMs += timeReading(committed, committedRecords);
        times.committedCpuMs += (ProcessCpu.withoutCompilerNs() - middleCpuNs) / 1e6;
        times.uncommittedCpuMs += (middleCpuNs - startCpuNs) / 1e6;
    }

    private static double timeReading(Reader reader, int expected) {
        long startNs = System.nanoTime();
        reader.rewind.run();
        for (int left = expected; left > 0; ) {
            int count = reader.poll.getAsInt();
            // Kafka's consumer also returns from a poll that has only skipped records.
            if (count > left || System.nanoTime() - startNs > WAIT.toNanos()) {
                throw new IllegalStateException("wrong number of records: missing=" + left + ", polled=" + count);
            }
            left -= count;
        }
        return (System.nanoTime() - startNs) / 1e6;
    }

    /**
     * Stops the broker and deletes its data.
     *
     * @throws Exception if a client cannot be closed, or the data cannot be deleted
     */
    @TearDown
    public void stop() throws Exception {
        for (AutoCloseable each : clients) {
            each.close();
        }
        brokers.close();
        directory.delete();
    }
}
