package io.tidemark.jmh;

import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Threads;
import org.openjdk.jmh.annotations.Warmup;

/** How does a {@code LogQueue} compare with a {@linkplain LocalQueue queue} on SQLite, for messages of 100 B? */
@Fork(3)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 3, time = 2)
@SuppressWarnings("NullAway.Init")
public class QueueBenchmark {
    private static final int BACKLOG = 5000;
    private static final int UNDELIVERED_MAX = 200;
    private static final long PACE_NS = TimeUnit.MILLISECONDS.toNanos(2);

    /** The queue under test. */
    @State(Scope.Benchmark)
    public static class Store {
        @Param({"tidemark", "sqlite"})
        public String system;

        final byte[] message = new byte[100];
        /** A permit for each delivered message. */
        final Semaphore delivered = new Semaphore(0);
        /** The destination waits while its permit is taken. */
        final Semaphore online = new Semaphore(1);

        private BenchmarkDirectory directory;
        LocalQueue queue;

        @Setup
        public void open() throws IOException, SQLException {
            directory = new BenchmarkDirectory();
            queue = switch (system) {
                case "tidemark" -> new LocalQueue.OnLog(directory.path(), this::deliver);
                case "sqlite" -> new LocalQueue.OnSqlite(directory.path().resolve("queue.db"), this::deliver);
                default -> throw new IllegalArgumentException("unknown system: system=" + system);
            };
        }

        private void deliver(List<?> batch) {
            online.acquireUninterruptibly();
            online.release();
            delivered.release(batch.size());
        }

        void awaitDelivered(int count) throws InterruptedException {
            if (!delivered.tryAcquire(count, 1, TimeUnit.MINUTES)) {
                throw new IllegalStateException("timed out waiting for the relay");
            }
        }

        @TearDown
        public void close() throws IOException, SQLException, InterruptedException, ExecutionException {
            queue.close();
            directory.delete();
        }
    }

    /** Keeps the adds within two batches of the deliveries, so that their rate is that of the whole queue. */
    @State(Scope.Benchmark)
    public static class Flow extends Store {
        @Setup
        public void allowLead() {
            delivered.release(UNDELIVERED_MAX);
        }

        void add() throws SQLException, InterruptedException {
            awaitDelivered(1);
            queue.add(message, 1);
        }
    }

    /** Fills the queue before each drain. */
    @State(Scope.Benchmark)
    public static class Backlog extends Store {
        @Setup(Level.Invocation)
        public void fill() throws SQLException, InterruptedException {
            online.acquire();
            queue.add(message, BACKLOG);
        }
    }

    /** Lets at most 500 adds begin per second. */
    @State(Scope.Benchmark)
    public static class Paced extends Store {
        private long nextNs = System.nanoTime();

        @Setup(Level.Invocation)
        public void pace() {
            while (nextNs - System.nanoTime() > 0) {
                LockSupport.parkNanos(nextNs - System.nanoTime());
            }
            nextNs = System.nanoTime() + PACE_NS;
        }
    }

    /** One thread adds while another relays. */
    @Benchmark
    public void oneAdder(Flow store) throws SQLException, InterruptedException {
        store.add();
    }

    /** Sixteen threads add while another relays. */
    @Benchmark
    @Threads(16)
    public void sixteenAdders(Flow store) throws SQLException, InterruptedException {
        store.add();
    }

    /** Relays a backlog. */
    @Benchmark
    @OperationsPerInvocation(BACKLOG)
    public void drain(Backlog store) throws InterruptedException {
        store.online.release();
        store.awaitDelivered(BACKLOG);
    }

    /** Adds one message, and waits until another thread has delivered it. */
    @Benchmark
    @BenchmarkMode(Mode.SampleTime)
    @OutputTimeUnit(TimeUnit.MICROSECONDS)
    public void delivery(Paced store) throws SQLException, InterruptedException {
        store.queue.add(store.message, 1);
        store.awaitDelivered(1);
    }
}
