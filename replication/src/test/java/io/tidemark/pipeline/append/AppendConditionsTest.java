package io.tidemark.pipeline.append;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.RecordBatch;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.ProducerTable;
import io.tidemark.pipeline.event.ProduceRequest;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.pipeline.state.LogHandle;
import io.tidemark.pipeline.state.PartitionGauge;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AppendConditionsTest {
    private static RecordBatch batch(int sequence) {
        BatchBuilder builder = new BatchBuilder(256);
        builder.append(1, null, new byte[1]);
        int length = builder.build(7, (short) 0, sequence);
        return new RecordBatch().wrap(builder.buffer(), 0, length);
    }

    private static ErrorCode outcome(LanePartition partition, long expectedOffset, int sequence) {
        ReplicationEvent event = new ReplicationEvent();
        MessageWriter writer = new MessageWriter();
        writer.conditionalProduceRequest().expectedOffset(expectedOffset).requiredEpoch(ProduceRequest.ANY);
        event.produce.fill(
                new MessageReader().conditionalProduceRequest(writer.buffer(), 0, writer.length()), new Frame(), 0);
        assertFalse(new AppendConditions().admit(event, partition, batch(sequence), 0));
        return event.hasFailed() ? event.code() : event.appendResult.outcome();
    }

    @Test
    void shouldRecognizeRetriesThatTheProducerTableHasEvicted(@TempDir Path dir) {
        try (Log log = Log.open(dir)) {
            ProducerTable producers = new ProducerTable();
            LanePartition partition = new LanePartition(
                    new PartitionId(new UUID(1, 1), 0), new LogHandle(log, producers, 0, new PartitionGauge()));
            RecordBatch stored = batch(5);
            log.replica().append(stored.buffer(), 0, stored.sizeInBytes(), 0);
            assertEquals(ErrorCode.NONE, outcome(partition, 0, 5));
            assertEquals(ErrorCode.OFFSET_MISMATCH, outcome(partition, 0, 6));
            log.deleteRecordsBefore(1);
            assertEquals(ErrorCode.OFFSET_OUT_OF_RANGE, outcome(partition, 0, 5));
            producers.onBatch(7, (short) 0, 20, 0, 1, 1);
            assertEquals(ErrorCode.OUT_OF_ORDER_SEQUENCE, outcome(partition, ProduceRequest.ANY, 5));
        }
    }
}
