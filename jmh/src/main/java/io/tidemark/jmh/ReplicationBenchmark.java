package io.tidemark.jmh;

import io.tidemark.client.RecordPosition;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;

/**
 * Commit latency and throughput of one partition on three brokers in this JVM, with replication factor 3 and acks ALL.
 * Followers fetch over loopback TCP with either client.
 */
public class ReplicationBenchmark extends ProducerBenchmark {
    /** Creates the benchmark's state. */
    public ReplicationBenchmark() {
        super(/* brokerCount= */ 3);
    }

    /**
     * Measures the time from send to acknowledgement with one record in flight.
     *
     * @return the record's position
     */
    @Benchmark
    @BenchmarkMode(Mode.SampleTime)
    @OutputTimeUnit(TimeUnit.MICROSECONDS)
    public RecordPosition commitLatency() {
        return sendOne();
    }

    /** Measures acknowledged records per second. */
    @Benchmark
    @BenchmarkMode(Mode.Throughput)
    @OutputTimeUnit(TimeUnit.SECONDS)
    @OperationsPerInvocation(BURST_RECORDS)
    public void throughput() {
        sendBurst();
    }
}
