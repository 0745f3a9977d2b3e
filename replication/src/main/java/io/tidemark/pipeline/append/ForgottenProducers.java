package io.tidemark.pipeline.append;

import io.tidemark.log.RecordBatch;
import io.tidemark.partition.ProducerTable;
import io.tidemark.partition.ProducerTable.Check;
import io.tidemark.pipeline.event.AppendOrigin;
import io.tidemark.pipeline.event.ProduceRequest;
import io.tidemark.pipeline.event.ReplicationEvent;
import io.tidemark.pipeline.state.LanePartition;
import io.tidemark.pipeline.state.TopicRules;
import io.tidemark.wire.ErrorCode;

/** Decides the batches of producers that a partition may have forgotten (R11). */
final class ForgottenProducers {
    private ForgottenProducers() {}

    /** Rejects a batch that only an evicted entry of the producer table could have shown to be a duplicate. */
    static boolean rejectIfEvicted(
            ReplicationEvent event, LanePartition partition, RecordBatch batch, Check check, long nowMs) {
        boolean isUnverified = event.produce.isConditional()
                ? event.produce.expectedOffset() == ProduceRequest.ANY
                : check == Check.APPEND && batch.baseSequence() == 0;
        if (!isUnverified) {
            return false;
        }
        // An earlier attempt may have been stored with the leader's time, which can be behind the producer's. A Kafka
        // client's time is trusted, because the rejection would stop some clients permanently.
        TopicRules rules = partition.handle.settings().rules();
        boolean isStoredAsSent =
                !rules.usesAppendTime() && (!rules.replacesFarTimestamps() || batch.maxTimestamp() <= nowMs);
        boolean resumes = event.produce.origin() == AppendOrigin.RESUMING_CLIENT;
        long timestamp = isStoredAsSent || resumes ? batch.maxTimestamp() : Long.MIN_VALUE;
        ProducerTable producers = partition.handle.producers();
        if (!producers.rejectIfEvicted(batch.producerId(), batch.producerEpoch(), batch.baseSequence(), timestamp)) {
            return false;
        }
        batch.ensureValid();
        failAsPossibleDuplicate(event, partition, batch);
        return true;
    }

    /** Returns whether to append the valid batch of an unknown producer. Otherwise fails the event. */
    static boolean resume(ReplicationEvent event, LanePartition partition, RecordBatch batch, boolean isNoDuplicate) {
        ProducerTable producers = partition.handle.producers();
        if (event.produce.origin() != AppendOrigin.RESUMING_CLIENT) {
            event.fail(ErrorCode.UNKNOWN_PRODUCER, null);
        } else if (!isNoDuplicate
                && !producers.mayResume(batch.producerId(), batch.producerEpoch(), batch.maxTimestamp())) {
            failAsPossibleDuplicate(event, partition, batch);
        } else if (!event.produce.isOldestBatch()) {
            // Every Kafka client retries after this code, and knows that nothing was stored.
            event.fail(
                    ErrorCode.NOT_ENOUGH_REPLICAS,
                    "the partition does not know this producer: partition=" + partition.log.partition()
                            + ", producerId=" + batch.producerId() + "; retry from the oldest unacknowledged batch");
        }
        return !event.hasFailed();
    }

    private static void failAsPossibleDuplicate(ReplicationEvent event, LanePartition partition, RecordBatch batch) {
        event.fail(
                ErrorCode.UNKNOWN_PRODUCER,
                "the batch may be a duplicate, because producers were evicted: partition=" + partition.log.partition()
                        + ", producerId=" + batch.producerId()
                        + "; reuse producers, or raise memory.bytes on the brokers");
    }
}
