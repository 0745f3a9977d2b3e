package io.tidemark.jmh;

import io.tidemark.client.Listener;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import java.io.IOException;
import java.net.ConnectException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.openjdk.jmh.annotations.AuxCounters;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * The rate of healthy keys beside 10,000 that keep failing, as a ratio to their rate alone. A listener with 64 workers
 * reads two topics of three partitions in turn, of which one begins with the failing keys.
 */
@Fork(value = 1, jvmArgsAppend = "-Xmx128m")
@Warmup(iterations = 1)
@Measurement(iterations = 3)
@BenchmarkMode(Mode.SingleShotTime)
@State(Scope.Thread)
public class FailingKeysBenchmark {
    private static final int FAILING_KEYS = 10_000;
    private static final int RECORDS = 100_000;
    private static final long CALL_NS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final Topic<String> ALONE = Topic.of("alone", ValueCodec.utf8());
    private static final Topic<String> BESIDE = Topic.of("beside", ValueCodec.utf8());

    /** How long a failing call takes once the timing has begun. */
    @Param({"0", "1000"})
    public long failureMs;

    /** Size of a record's value. Sleeping keys can keep only the small ones in memory. */
    @Param({"100", "2000"})
    public int valueBytes;

    private BenchmarkCluster cluster;
    private int groups;

    /** The result of one iteration. */
    @State(Scope.Thread)
    @AuxCounters(AuxCounters.Type.EVENTS)
    public static class Result {
        /** The rate beside the failing keys, divided by that alone. */
        public double ratio;
    }

    /**
     * Starts a broker and fills the topics.
     *
     * @throws IOException if the temporary directory cannot be created
     */
    @Setup
    public void start() throws IOException {
        cluster = new BenchmarkCluster(1, true);
        cluster.client().admin().createTopic(NewTopic.builder(ALONE.name()).build());
        cluster.client().admin().createTopic(NewTopic.builder(BESIDE.name()).build());
        String value = "x".repeat(valueBytes);
        // A failed send makes the read time out.
        try (Producer producer = cluster.client().producer()) {
            for (int i = 0; i < FAILING_KEYS; i++) {
                producer.send(BESIDE.record("gone-" + i, value), (position, failure) -> {});
            }
            for (int i = 0; i < RECORDS; i++) {
                producer.send(ALONE.record("up-" + i % FAILING_KEYS, value), (position, failure) -> {});
                producer.send(BESIDE.record("up-" + i % FAILING_KEYS, value), (position, failure) -> {});
            }
        }
    }

    /**
     * Reads both topics.
     *
     * @throws InterruptedException if the benchmark times out
     */
    @Benchmark
    public void read(Result result) throws InterruptedException {
        result.ratio = (double) time(ALONE) / time(BESIDE);
    }

    /** Leaves out the first tenth, in which some partition is still at its failing keys. */
    private long time(Topic<String> topic) throws InterruptedException {
        CountDownLatch begun = new CountDownLatch(RECORDS / 10);
        CountDownLatch done = new CountDownLatch(RECORDS);
        Listener listener = cluster.client()
                .listen(topic, "group-" + ++groups)
                .orderedByKey()
                .workers(64)
                .temporaryError(ConnectException.class)
                .deadLetters("dead")
                .start(message -> {
                    if (String.valueOf(message.key()).startsWith("gone")) {
                        LockSupport.parkNanos(begun.getCount() > 0 ? 0 : TimeUnit.MILLISECONDS.toNanos(failureMs));
                        throw new ConnectException("refused");
                    }
                    LockSupport.parkNanos(CALL_NS);
                    begun.countDown();
                    done.countDown();
                });
        try (listener) {
            begun.await();
            long startNs = System.nanoTime();
            done.await();
            return System.nanoTime() - startNs;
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
