package io.tidemark.jmh;

import io.tidemark.client.RecordPosition;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;

/**
 * Cost of the path from a producer through one broker's lane and back, without replication. Batches reach the lane
 * from a socket or from an embedded client.
 */
public class PipelineBenchmark extends ProducerBenchmark {
    /** Creates the benchmark's state. */
    public PipelineBenchmark() {
        super(/* brokerCount= */ 1);
    }

    /**
     * Measures the round trip of a batch that holds one record.
     *
     * @return the record's position
     */
    @Benchmark
    @BenchmarkMode(Mode.SampleTime)
    @OutputTimeUnit(TimeUnit.MICROSECONDS)
    public RecordPosition singleRecord() {
        return sendOne();
    }

    /** Measures acknowledged records per second in full batches of 64 KiB. */
    @Benchmark
    @BenchmarkMode(Mode.Throughput)
    @OutputTimeUnit(TimeUnit.SECONDS)
    @OperationsPerInvocation(BURST_RECORDS)
    public void fullBatches() {
        sendFullBatches();
    }
}
