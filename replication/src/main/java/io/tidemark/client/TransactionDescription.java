package io.tidemark.client;

import io.tidemark.log.TopicPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A transactional id and its last transaction.
 *
 * @param transactionalId the id
 * @param state Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit or CompleteAbort, as in Kafka
 * @param producerId the producer id in the transaction's batches
 * @param producerEpoch the current epoch of that id
 * @param timeout the time after which an open transaction is aborted
 * @param startedAt when the transaction began by its coordinator's clock, or null if it is complete
 * @param coordinator the id of the coordinator's broker
 * @param partitions those of an open transaction that the caller may see; always empty in a list
 */
public record TransactionDescription(
        String transactionalId,
        String state,
        long producerId,
        int producerEpoch,
        Duration timeout,
        @Nullable Instant startedAt,
        int coordinator,
        List<TopicPartition> partitions) {
    /** Copies the list. */
    public TransactionDescription {
        partitions = List.copyOf(partitions);
    }
}
