package io.tidemark.coordinator.service;

import io.tidemark.coordinator.transaction.TransactionHost;
import io.tidemark.partition.PartitionId;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageWriter;
import java.util.function.BooleanSupplier;

/** Writes a decided transaction's marker to each of its partitions. Owned by the lane. */
final class DecisionMarkers {
    private final TransactionHost.Decision decision;
    private final BooleanSupplier isWanted;
    private final Runnable onCommitted;
    private int missing;

    DecisionMarkers(TransactionHost.Decision decision, BooleanSupplier isWanted, Runnable onCommitted) {
        this.decision = decision;
        this.isWanted = isWanted;
        this.onCommitted = onCommitted;
        this.missing = decision.partitions().size();
    }

    /** The decision must be committed, and have a partition. */
    void send(LeaderRequests requests) {
        decision.partitions().forEach(partition -> requests.add(new Marker(partition)));
    }

    private final class Marker implements LeaderRequests.Request {
        private final PartitionId partition;
        private boolean isDone;

        Marker(PartitionId partition) {
            this.partition = partition;
        }

        @Override
        public PartitionId partition() {
            return partition;
        }

        @Override
        public boolean isWanted() {
            return !isDone && isWanted.getAsBoolean();
        }

        @Override
        public void encode(MessageWriter writer, long correlationId) {
            decision.transaction()
                    .encodeMarker(writer, partition.topicId(), partition.partition(), decision.commits(), -1)
                    .correlationId(correlationId);
        }

        @Override
        public boolean onReply(ErrorCode code) {
            if (code == ErrorCode.NONE) {
                finish();
            }
            return isDone;
        }

        @Override
        public void onDeleted() {
            finish();
        }

        private void finish() {
            isDone = true;
            if (--missing == 0) {
                onCommitted.run();
            }
        }
    }
}
