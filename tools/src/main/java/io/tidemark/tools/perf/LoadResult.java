package io.tidemark.tools.perf;

import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * What a cluster did under load.
 *
 * @param acknowledged records that were produced and acknowledged
 * @param producedPerSecond acknowledged records in a second
 * @param loaded from a send to its acknowledgement while as many records as allowed were under way
 * @param consumed records that were read back
 * @param consumedPerSecond records read in a second
 * @param alone from a send to its acknowledgement while no other record was under way
 */
record LoadResult(
        long acknowledged,
        long producedPerSecond,
        Latency loaded,
        long consumed,
        long consumedPerSecond,
        Latency alone) {
    /**
     * Percentiles of a duration.
     *
     * @param p50Micros half were faster, in microseconds
     * @param p99Micros 99 of 100 were faster, in microseconds
     * @param p999Micros 999 of 1000 were faster, in microseconds
     * @param maxMicros the slowest, in microseconds
     */
    record Latency(long p50Micros, long p99Micros, long p999Micros, long maxMicros) {
        /**
         * Takes the percentiles.
         *
         * @param durationsNs in nanoseconds
         * @return the percentiles, 0 when there was nothing
         */
        static Latency of(Histogram durationsNs) {
            return new Latency(
                    micros(durationsNs.getValueAtPercentile(50)),
                    micros(durationsNs.getValueAtPercentile(99)),
                    micros(durationsNs.getValueAtPercentile(99.9)),
                    micros(durationsNs.getMaxValue()));
        }

        private static long micros(long durationNs) {
            return TimeUnit.NANOSECONDS.toMicros(durationNs);
        }
    }
}
