package io.tidemark.jmh;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.Listener;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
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
 * Records per second that a listener with an empty handler reads from one partition, and that a plain poll loop reads.
 * Both are group members, read committed records, decode each value with the same codec, and commit every 100 ms. They
 * take turns in one JVM. Each pass is timed from its first record to its last, so it does not include the join.
 */
@Fork(3)
@Warmup(iterations = 5, time = 2)
@Measurement(iterations = 5, time = 2)
@State(Scope.Thread)
public class ListenerBenchmark {
    private static final long TOPIC_BYTES = 200_000_000;
    private static final int KEYS = 10_000;
    private static final Duration WAIT = Duration.ofSeconds(60);
    private static final Topic<byte[]> TOPIC = Topic.of("read", ValueCodec.of(bytes -> bytes, bytes -> bytes));

    /** {@code tcp} or {@code embedded}. */
    @Param({"embedded", "tcp"})
    public String client = "tcp";

    /** Size of a record's value. */
    @Param({"100", "1024"})
    public int valueBytes;

    /** Whether the listener orders by key. The records then have 10,000 keys in turn, and otherwise none. */
    @Param({"false", "true"})
    public boolean orderedByKey;

    /** The listener's workers. Without {@link #orderedByKey}, the partition uses only one. */
    @Param("1")
    public int workers = 1;

    private BenchmarkCluster cluster;
    private long records;
    private int groups;

    /** The rates in one iteration, in records per second. */
    @State(Scope.Thread)
    @AuxCounters(AuxCounters.Type.EVENTS)
    public static class Rates {
        private long records;
        private long loopNs;
        private long listenerNs;

        /** Starts counting. */
        @Setup(Level.Iteration)
        public void reset() {
            records = 0;
            loopNs = 0;
            listenerNs = 0;
        }

        /** Returns the rate of the poll loop. */
        public double loopRate() {
            return records * 1e9 / loopNs;
        }

        /** Returns the rate of the listener. */
        public double listenerRate() {
            return records * 1e9 / listenerNs;
        }
    }

    /** Times one pass. */
    private static final class Pass {
        private final CompletableFuture<Long> durationNs = new CompletableFuture<>();
        private final long lastOffset;
        private final Blackhole sink;
        private volatile long startNs;

        Pass(long records, Blackhole sink) {
            this.lastOffset = records - 1;
            this.sink = sink;
        }

        void onRecord(long offset, byte @Nullable [] value) {
            sink.consume(value);
            if (offset == 0) {
                startNs = System.nanoTime();
            } else if (offset == lastOffset) {
                durationNs.complete(System.nanoTime() - startNs);
            }
        }
    }

    /**
     * Starts a broker and fills the topic.
     *
     * @throws IOException if the temporary directory cannot be created
     */
    @Setup
    public void start() throws IOException {
        cluster = new BenchmarkCluster(1, client.equals("embedded"));
        cluster.createTopic(TOPIC.name());
        records = TOPIC_BYTES / valueBytes;
        byte[] value = new byte[valueBytes];
        // Lingering gives every run the same full batches. A failed send makes the read time out.
        try (Producer producer = cluster.client()
                .producer(ProducerConfig.builder().linger(Duration.ofSeconds(1)).build())) {
            for (long i = 0; i < records; i++) {
                byte[] key = orderedByKey ? Long.toString(i % KEYS).getBytes(StandardCharsets.UTF_8) : null;
                producer.send(TOPIC.name(), key, value, (position, failure) -> {});
            }
        }
    }

    /**
     * Reads the whole partition in each way.
     *
     * @throws Exception if a pass does not end in time
     */
    @Benchmark
    public void read(Rates rates, Blackhole sink) throws Exception {
        rates.loopNs += timeLoop(new Pass(records, sink));
        rates.listenerNs += timeListener(new Pass(records, sink));
        rates.records += records;
    }

    private long timeLoop(Pass pass) throws IOException {
        ConsumerConfig config = ConsumerConfig.builder()
                .groupId("group-" + ++groups)
                .isolationLevel(IsolationLevel.READ_COMMITTED)
                .enableAutoCommit(true)
                .autoCommitInterval(Duration.ofMillis(100))
                .build();
        try (Consumer consumer = cluster.client().consumer(config)) {
            consumer.subscribe(TOPIC.name());
            while (!pass.durationNs.isDone()) {
                List<ConsumedRecord> polled = consumer.poll(WAIT);
                if (polled.isEmpty()) {
                    throw new IllegalStateException("no records in time");
                }
                for (ConsumedRecord record : polled) {
                    pass.onRecord(record.offset(), TOPIC.codec().decode(Objects.requireNonNull(record.value())));
                }
            }
        }
        return pass.durationNs.join();
    }

    private long timeListener(Pass pass) throws Exception {
        Listener.Builder<byte[]> builder =
                cluster.client().listen(TOPIC, "group-" + ++groups).workers(workers);
        Listener listener = (orderedByKey ? builder.orderedByKey() : builder)
                .start(message -> pass.onRecord(message.record().offset(), message.value()));
        try (listener) {
            return pass.durationNs.get(WAIT.toSeconds(), TimeUnit.SECONDS);
        }
    }

    /**
     * Stops the broker and deletes its data.
     *
     * @throws IOException if the data cannot be deleted
     */
    @TearDown
    public void stop() throws IOException {
        cluster.close();
    }
}
