package io.tidemark.jmh;

import io.tidemark.client.Acks;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.SendCallback;
import io.tidemark.client.TidemarkException;
import java.io.IOException;
import java.time.Duration;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Base of the benchmarks that send to one partition with acks ALL. Each iteration writes to a new topic and deletes it
 * afterwards, which bounds disk use.
 */
@Fork(3)
@Warmup(iterations = 5, time = 1)
@Measurement(iterations = 5, time = 1)
@State(Scope.Thread)
public abstract class ProducerBenchmark {
    /** Records per invocation of a throughput benchmark; enough to amortize the flush at its end. */
    static final int BURST_RECORDS = 50_000;

    /** {@code embedded} for the leader's {@code Broker.client()}, {@code tcp} for {@code Client.connect}. */
    @Param({"embedded", "tcp"})
    public String client = "embedded";

    /** Size of a record's value. */
    @Param({"100", "1024"})
    public int valueBytes;

    private final int brokerCount;
    private final SendCallback callback = this::onDone;
    private BenchmarkCluster cluster;
    private Producer producer;
    private Producer lingeringProducer;
    private byte[] value;
    private String topic;
    private int iteration;
    private long acknowledged;
    private volatile @Nullable TidemarkException failure;

    ProducerBenchmark(int brokerCount) {
        this.brokerCount = brokerCount;
    }

    /**
     * Starts the brokers and the client.
     *
     * @throws IOException if the temporary directory cannot be created
     */
    @Setup(Level.Trial)
    public void startCluster() throws IOException {
        if (!isEmbedded() && !client.equals("tcp")) {
            throw new IllegalArgumentException("unknown client: client=" + client + "; use embedded or tcp");
        }
        value = new byte[valueBytes];
        new SplittableRandom(1).nextBytes(value);
        cluster = new BenchmarkCluster(brokerCount, isEmbedded());
        producer = cluster.client()
                .producer(ProducerConfig.builder().acks(Acks.ALL).build());
        lingeringProducer = cluster.client()
                .producer(ProducerConfig.builder()
                        .acks(Acks.ALL)
                        .linger(Duration.ofSeconds(1))
                        .build());
    }

    /** Creates the iteration's topic and sends one record, so that metadata and connections are ready. */
    @Setup(Level.Iteration)
    public void createTopic() {
        topic = "bench-" + iteration++;
        cluster.createTopic(topic);
        sendOne();
    }

    /** Deletes the iteration's topic. */
    @TearDown(Level.Iteration)
    public void deleteTopic() {
        cluster.client().admin().deleteTopic(topic);
    }

    /**
     * Stops the brokers, and fails the run if the records did not take the path that {@link #client} names.
     *
     * @throws IOException if the temporary directory cannot be deleted
     */
    @TearDown(Level.Trial)
    public void stopCluster() throws IOException {
        long local = cluster.localRecords();
        cluster.close();
        if (local != (isEmbedded() ? acknowledged : 0)) {
            throw new IllegalStateException("records took the wrong path: client=" + client + ", acknowledged="
                    + acknowledged + ", local=" + local);
        }
    }

    final BenchmarkCluster cluster() {
        return cluster;
    }

    /** Sends one record and waits for its acknowledgement. */
    final RecordPosition sendOne() {
        RecordPosition position = producer.send(topic, 0, null, value).join();
        acknowledged++;
        return position;
    }

    /** Sends {@link #BURST_RECORDS} records and returns once all are acknowledged. */
    final void sendBurst() {
        sendAndFlush(producer);
    }

    /** Like {@link #sendBurst}, but every batch except the last is sent only when it is full. */
    final void sendFullBatches() {
        sendAndFlush(lingeringProducer);
    }

    private void sendAndFlush(Producer sender) {
        for (int i = 0; i < BURST_RECORDS; i++) {
            sender.send(topic, 0, null, value, callback);
        }
        sender.flush();
        if (failure != null) {
            throw new IllegalStateException("a record was not acknowledged", failure);
        }
        acknowledged += BURST_RECORDS;
    }

    private void onDone(@Nullable RecordPosition position, @Nullable TidemarkException cause) {
        if (cause != null) {
            failure = cause;
        }
    }

    private boolean isEmbedded() {
        return client.equals("embedded");
    }
}
