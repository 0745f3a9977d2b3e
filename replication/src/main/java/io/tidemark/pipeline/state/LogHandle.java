package io.tidemark.pipeline.state;

import io.tidemark.log.Log;
import io.tidemark.partition.ProducerTable;

/**
 * A recovered log that is handed to a lane, which becomes its only writer.
 *
 * @param log closed by its opener after the lane has released it or stopped
 * @param highWatermarkHint the checkpointed high watermark, or -1
 */
public record LogHandle(
        Log log, ProducerTable producers, long highWatermarkHint, PartitionGauge gauge, AppendSettings settings) {
    /** Takes the configuration that the log was opened with as the broker's defaults. */
    public LogHandle(Log log, ProducerTable producers, long highWatermarkHint, PartitionGauge gauge) {
        this(log, producers, highWatermarkHint, gauge, new AppendSettings(log.config()));
    }

    /** Returns whether corruption was found in records that the log still has. Any thread may call this. */
    public boolean isCorrupt() {
        return gauge.lastCorruptOffset() >= log.logStartOffset();
    }
}
