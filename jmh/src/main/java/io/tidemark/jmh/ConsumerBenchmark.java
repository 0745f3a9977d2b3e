package io.tidemark.jmh;

import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.RecordHandler;
import java.io.IOException;
import java.time.Duration;
import org.openjdk.jmh.annotations.AuxCounters;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.Blackhole;

/**
 * Records per second that one consumer reads from one partition, with a plain assignment and as a group member that
 * commits every 100 ms. The two take turns in one JVM, because the variation between JVMs exceeds their difference.
 */
@Fork(3)
@Warmup(iterations = 5, time = 1)
@Measurement(iterations = 5, time = 1)
@State(Scope.Thread)
public class ConsumerBenchmark {
    private static final int RECORDS = 1_000_000;
    private static final String TOPIC = "read";
    private static final Duration WAIT = Duration.ofSeconds(60);

    /** {@code tcp}, {@code embedded}, or {@code in-place} for an embedded consumer with {@code readInPlace}. */
    @Param({"embedded", "tcp"})
    public String client = "tcp";

    /** Size of a record's value. */
    @Param("100")
    public int valueBytes;

    private BenchmarkCluster cluster;
    private Consumer assigned;
    private Consumer member;

    /** The rate of each consumer in one iteration, in records per second. */
    @State(Scope.Thread)
    @AuxCounters(AuxCounters.Type.EVENTS)
    public static class Rates {
        private long records;
        private long assignedNs;
        private long memberNs;

        /** Starts counting. */
        @Setup(Level.Iteration)
        public void reset() {
            records = 0;
            assignedNs = 0;
            memberNs = 0;
        }

        /** Returns the rate with a plain assignment. */
        public double assignedRate() {
            return records * 1e9 / assignedNs;
        }

        /** Returns the rate of the group member. */
        public double memberRate() {
            return records * 1e9 / memberNs;
        }
    }

    /**
     * Starts a broker, fills the topic and waits for the first records.
     *
     * @throws IOException if the temporary directory cannot be created
     */
    @Setup
    public void start() throws IOException {
        cluster = new BenchmarkCluster(1, !client.equals("tcp"));
        cluster.createTopic(TOPIC);
        byte[] value = new byte[valueBytes];
        // Lingering gives every run the same full batches. A failed send makes the read time out.
        try (Producer producer = cluster.client()
                .producer(ProducerConfig.builder().linger(Duration.ofSeconds(1)).build())) {
            for (int i = 0; i < RECORDS; i++) {
                producer.send(TOPIC, null, value, (position, failure) -> {});
            }
        }
        ConsumerConfig.Builder config = ConsumerConfig.builder().readInPlace(client.equals("in-place"));
        assigned = cluster.client().consumer(config.build());
        assigned.assign(TOPIC);
        assigned.poll(WAIT);
        config.groupId("benchmark").enableAutoCommit(true).autoCommitInterval(Duration.ofMillis(100));
        member = cluster.client().consumer(config.build());
        member.subscribe(TOPIC);
        member.poll(WAIT);
    }

    /** Reads the whole partition with each consumer. */
    @Benchmark
    @OperationsPerInvocation(2 * RECORDS)
    public void read(Rates rates, Blackhole sink) {
        rates.assignedNs += timeReading(assigned, sink);
        rates.memberNs += timeReading(member, sink);
        rates.records += RECORDS;
    }

    private static long timeReading(Consumer consumer, Blackhole sink) {
        long startNs = System.nanoTime();
        RecordHandler handler = record -> sink.consume(record.buffer().getByte(record.valueIndex()));
        consumer.seek(TOPIC, 0, 0);
        int left = RECORDS;
        while (left > 0) {
            int count = consumer.poll(WAIT, handler);
            if (count == 0) {
                throw new IllegalStateException("no records in time: missing=" + left);
            }
            left -= count;
        }
        return System.nanoTime() - startNs;
    }

    /**
     * Stops the broker and deletes its data.
     *
     * @throws IOException if the data cannot be deleted
     */
    @TearDown
    public void stop() throws IOException {
        assigned.close();
        member.close();
        cluster.close();
    }
}
