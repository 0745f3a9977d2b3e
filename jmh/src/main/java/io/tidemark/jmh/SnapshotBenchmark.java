package io.tidemark.jmh;

import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/** {@link PipelineBenchmark#fullBatches} while another thread takes ten snapshots of the metrics per second. */
public class SnapshotBenchmark extends ProducerBenchmark {
    private static final long INTERVAL_MS = 100;

    private ScheduledExecutorService reader;
    private Future<?> snapshots;

    /** Creates the benchmark's state. */
    public SnapshotBenchmark() {
        super(/* brokerCount= */ 1);
    }

    /** Starts taking snapshots. */
    @Setup(Level.Iteration)
    public void startReader() {
        reader = Executors.newSingleThreadScheduledExecutor();
        snapshots = reader.scheduleAtFixedRate(cluster()::readMetrics, 0, INTERVAL_MS, TimeUnit.MILLISECONDS);
    }

    /** Stops taking snapshots, and fails the run if one has thrown. */
    @TearDown(Level.Iteration)
    public void stopReader() {
        boolean hasFailed = snapshots.isDone();
        reader.shutdown();
        if (hasFailed) {
            throw new IllegalStateException("a snapshot failed: " + snapshots);
        }
    }

    /** Measures acknowledged records per second. */
    @Benchmark
    @BenchmarkMode(Mode.Throughput)
    @OutputTimeUnit(TimeUnit.SECONDS)
    @OperationsPerInvocation(BURST_RECORDS)
    public void fullBatches() {
        sendFullBatches();
    }
}
