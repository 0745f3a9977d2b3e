package io.tidemark.jmh;

import io.tidemark.log.Log;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Threads;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures durable appends per second: each thread appends a 100-byte record to one shared log and calls {@link
 * Log#flush()}. One thread is limited by the time of an fsync. Several threads share each fsync.
 */
@BenchmarkMode(Mode.Throughput)
@OutputTimeUnit(TimeUnit.SECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@State(Scope.Benchmark)
public class FlushBenchmark extends PeerBenchmark {
    private final byte[] value = new byte[100];
    private BenchmarkDirectory directory;
    private Log log;

    public FlushBenchmark() {}

    @Setup(Level.Trial)
    public void open() throws IOException {
        directory = new BenchmarkDirectory();
        log = Log.open(directory.path());
    }

    @TearDown(Level.Trial)
    public void close() throws IOException {
        log.close();
        directory.delete();
    }

    @Benchmark
    @Threads(1)
    public long oneThread() {
        return appendAndFlush();
    }

    @Benchmark
    @Threads(16)
    public long sixteenThreads() {
        return appendAndFlush();
    }

    private long appendAndFlush() {
        long offset = log.append(value);
        log.flush();
        return offset;
    }
}
