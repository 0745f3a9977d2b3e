package io.tidemark.jmh;

import io.tidemark.coordination.fixture.Processes;
import io.tidemark.jmh.LatencyBenchmark.Percentiles;
import io.tidemark.jmh.cluster.Jvm;
import io.tidemark.log.Log;
import io.tidemark.log.ReadOnlyLog;
import io.tidemark.log.ReadOnlyTail;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.BenchmarkParams;

/**
 * Measures the time from before an append of 100 B in another process until this one has a copy of the record. The
 * results are the counters in {@link Percentiles}. Each record carries its time, so the processes must share {@code
 * System.nanoTime()}, as they do on Linux.
 *
 * <p>A polling reader gets 10,000 records per second, and the waiting one 50. No append waits for an fsync. Chronicle's
 * reader maps the file, whereas Tidemark's makes system calls and verifies a checksum.
 */
@BenchmarkMode(Mode.SingleShotTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 8)
@Measurement(iterations = 1)
@State(Scope.Thread)
public class FollowBenchmark extends PeerBenchmark {
    private static final int VALUE_BYTES = 100;
    private static final long POLLING_INTERVAL_NS = 100_000;
    private static final long WAITING_INTERVAL_NS = 20_000_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The length of an iteration. */
    @Param("600")
    public int iterationMs;

    private BenchmarkDirectory directory;
    private Process writer;
    private AutoCloseable opened;
    private Callable<Boolean> reader;
    private LongSupplier stamp;

    public FollowBenchmark() {}

    /** The writing process. Each line of its input has a number of records and the nanoseconds between them. */
    public static final class Writer {
        private Writer() {}

        public static void main(String[] args) {
            LongConsumer append = open(Path.of(args[0]), Boolean.parseBoolean(args[1]));
            System.out.println("ready");
            for (Scanner input = new Scanner(System.in, "UTF-8"); input.hasNext(); ) {
                int count = input.nextInt();
                long intervalNs = input.nextLong();
                long startNs = System.nanoTime();
                for (int i = 1; i <= count; i++) {
                    LockSupport.parkNanos(startNs + i * intervalNs - System.nanoTime());
                    append.accept(System.nanoTime());
                }
            }
        }

        private static LongConsumer open(Path path, boolean isChronicle) {
            if (isChronicle) {
                return new ChronicleLog(path, VALUE_BYTES)::appendStamped;
            }
            Log log = Log.openShared(path, FilledLogs.pageCache().build());
            ByteBuffer value = ByteBuffer.allocate(VALUE_BYTES);
            return nowNs -> log.append(value.putLong(0, nowNs).array());
        }
    }

    @Setup
    public void open(BenchmarkParams params) throws IOException {
        directory = new BenchmarkDirectory();
        Path path = directory.path().resolve("log");
        boolean isChronicle = params.getBenchmark().contains(".chronicle");
        List<String> options =
                new ArrayList<>(ManagementFactory.getRuntimeMXBean().getInputArguments());
        options.addAll(List.of("-cp", Jvm.CLASS_PATH));
        writer = Processes.java(options, Writer.class.getName(), path.toString(), Boolean.toString(isChronicle))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        if (writer.inputReader().lines().noneMatch("ready"::equals)) {
            throw new IllegalStateException("the writer has ended; see its errors above");
        }
        if (isChronicle) {
            ChronicleLog log = new ChronicleLog(path, VALUE_BYTES);
            opened = log;
            reader = log::poll;
            stamp = log::stamp;
        } else {
            ReadOnlyLog log = Log.openReadOnly(path);
            ReadOnlyTail tail = log.tail(0);
            opened = log;
            reader = params.getBenchmark().endsWith("Waiting") ? () -> tail.advance(TIMEOUT) : tail::advance;
            stamp = () -> tail.record().buffer().getLong(tail.record().valueOffset(), ByteOrder.BIG_ENDIAN);
        }
    }

    @TearDown
    public void close() throws Exception {
        Jvm.stop(writer.toHandle());
        opened.close();
        directory.delete();
    }

    @Benchmark
    public void tidemarkPolling(Percentiles result) throws Exception {
        result.set(latencies(POLLING_INTERVAL_NS));
    }

    @Benchmark
    public void chroniclePolling(Percentiles result) throws Exception {
        result.set(latencies(POLLING_INTERVAL_NS));
    }

    @Benchmark
    public void tidemarkWaiting(Percentiles result) throws Exception {
        result.set(latencies(WAITING_INTERVAL_NS));
    }

    private long[] latencies(long intervalNs) throws Exception {
        long[] latencies = new long[(int) Math.max(1, TimeUnit.MILLISECONDS.toNanos(iterationMs) / intervalNs)];
        writer.outputWriter().append(latencies.length + " " + intervalNs + "\n").flush();
        for (int i = 0; i < latencies.length; i++) {
            latencies[i] = receive();
        }
        return latencies;
    }

    private long receive() throws Exception {
        while (!reader.call()) {
            // JMH interrupts an iteration that takes too long.
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            Thread.onSpinWait();
        }
        return System.nanoTime() - stamp.getAsLong();
    }
}
