package io.tidemark.jmh;

import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.RecordHandler;
import java.io.IOException;
import java.time.Duration;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.Blackhole;

/** Records per second that one consumer reads from one partition, as a group member or with a plain assignment. */
@Fork(value = 3, jvmArgsAppend = "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED")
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

    /** {@code assign}, or {@code group} for a member that commits every 100 ms. */
    @Param({"assign", "group"})
    public String mode = "assign";

    /** Size of a record's value. */
    @Param("100")
    public int valueBytes;

    private BenchmarkCluster cluster;
    private Consumer consumer;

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
        if (mode.equals("group")) {
            config.groupId("benchmark").enableAutoCommit(true).autoCommitInterval(Duration.ofMillis(100));
            consumer = cluster.client().consumer(config.build());
            consumer.subscribe(TOPIC);
        } else {
            consumer = cluster.client().consumer(config.build());
            consumer.assign(TOPIC);
        }
        consumer.poll(WAIT);
    }

    /** Reads the whole partition. */
    @Benchmark
    @OperationsPerInvocation(RECORDS)
    public void read(Blackhole sink) {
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
    }

    /**
     * Stops the broker and deletes its data.
     *
     * @throws IOException if the data cannot be deleted
     */
    @TearDown
    public void stop() throws IOException {
        consumer.close();
        cluster.close();
    }
}
