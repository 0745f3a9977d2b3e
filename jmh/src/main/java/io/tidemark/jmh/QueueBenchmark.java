package io.tidemark.jmh;

import java.io.IOException;
import java.sql.SQLException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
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
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.Blackhole;

/** The guide's {@linkplain LocalQueue local queue} and one on SQLite, with messages of 100 B. */
@Fork(3)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 3, time = 2)
@SuppressWarnings("NullAway.Init")
public class QueueBenchmark {
    private static final int BACKLOG = 5000;
    private static final long PACE_NS = TimeUnit.MILLISECONDS.toNanos(2);

    /** The queue under test. */
    @State(Scope.Thread)
    public static class Store {
        @Param({"tidemark", "sqlite"})
        public String system;

        final byte[] message = new byte[100];
        private BenchmarkDirectory directory;
        LocalQueue queue;

        @Setup
        public void open() throws IOException, SQLException {
            directory = new BenchmarkDirectory();
            queue = switch (system) {
                case "tidemark" -> new LocalQueue.OnLog(directory.path());
                case "sqlite" -> new LocalQueue.OnSqlite(directory.path().resolve("queue.db"));
                default -> throw new IllegalArgumentException("unknown system: system=" + system);
            };
        }

        @TearDown
        public void close() throws IOException, SQLException {
            queue.close();
            directory.delete();
        }
    }

    /** Fills the queue before each drain. */
    @State(Scope.Thread)
    public static class Backlog extends Store {
        @Setup(Level.Invocation)
        public void fill() throws SQLException, InterruptedException {
            queue.add(message, BACKLOG);
        }
    }

    /** Relays on a thread of its own, and lets at most 500 adds begin per second. */
    @State(Scope.Thread)
    public static class Relay extends Store {
        private final Semaphore delivered = new Semaphore(0);
        private volatile boolean isStopped;
        private FutureTask<Boolean> loop;
        private long nextNs = System.nanoTime();

        @Setup(Level.Iteration)
        public void start() {
            isStopped = false;
            loop = new FutureTask<>(() -> {
                while (!isStopped) {
                    queue.relay(value -> delivered.release());
                }
                return true;
            });
            new Thread(loop, "relay").start();
        }

        @Setup(Level.Invocation)
        public void pace() {
            while (nextNs - System.nanoTime() > 0) {
                LockSupport.parkNanos(nextNs - System.nanoTime());
            }
            nextNs = System.nanoTime() + PACE_NS;
        }

        @TearDown(Level.Iteration)
        public void stop() throws ExecutionException, InterruptedException {
            isStopped = true;
            loop.get();
        }
    }

    /** Adds one message, and relays it. */
    @Benchmark
    public void step(Store store, Blackhole destination) throws SQLException, InterruptedException {
        store.queue.add(store.message, 1);
        relay(store.queue, 1, destination);
    }

    /** Relays a backlog. */
    @Benchmark
    @OperationsPerInvocation(BACKLOG)
    public void drain(Backlog store, Blackhole destination) throws SQLException, InterruptedException {
        relay(store.queue, BACKLOG, destination);
    }

    /** Adds one message, and waits until another thread has delivered it. */
    @Benchmark
    @BenchmarkMode(Mode.SampleTime)
    @OutputTimeUnit(TimeUnit.MICROSECONDS)
    public void delivery(Relay store) throws SQLException, InterruptedException {
        store.queue.add(store.message, 1);
        if (!store.delivered.tryAcquire(1, TimeUnit.MINUTES)) {
            throw new IllegalStateException("timed out waiting for the relay");
        }
    }

    private static void relay(LocalQueue queue, int count, Blackhole destination)
            throws SQLException, InterruptedException {
        for (int left = count; left > 0; ) {
            int delivered = queue.relay(destination::consume);
            if (delivered == 0) {
                throw new IllegalStateException("the queue lacks messages: missing=" + left);
            }
            left -= delivered;
        }
    }
}
