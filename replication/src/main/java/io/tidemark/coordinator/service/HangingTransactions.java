package io.tidemark.coordinator.service;

import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.TransactionTable;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.TransactionRef;
import io.tidemark.wire.TransactionRequest;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Asks the coordinator about each transaction that stays open in a led partition, and aborts one for which it will
 * never send a marker (R27). Has the coordinator abort one that pins space (R34). Owned by the lane.
 */
final class HangingTransactions {
    private static final UUID NO_TOPIC = new UUID(0, 0);

    /** The coordinator has aborted the transaction, has committed it, or will never send its marker. */
    private static final Set<ErrorCode> DECIDED =
            Set.of(ErrorCode.NONE, ErrorCode.INVALID_TRANSACTION_STATE, ErrorCode.UNKNOWN_TRANSACTIONAL_ID);

    private final LaneContext context;
    private final LeaderRequests requests;
    private final Set<List<Object>> checked = new HashSet<>();

    HangingTransactions(LaneContext context, LeaderRequests requests) {
        this.context = context;
        this.requests = requests;
    }

    /** With {@code onDecided}, the coordinator aborts the transaction if it is undecided. */
    void check(PartitionId partition, TransactionTable.Producer open, @Nullable Runnable onDecided) {
        Check check = new Check(partition, open, onDecided);
        if (!checked.contains(check.key)) {
            requests.add(check);
            checked.add(check.key);
        }
    }

    /** First a request to the coordinator, and then one for the marker. */
    private final class Check implements LeaderRequests.Request {
        private final PartitionId partition;
        private final long openOffset;
        private final TransactionRequest.Resolve resolve;
        private final List<Object> key;
        private final @Nullable Runnable onDecided;
        private boolean isHanging;

        Check(PartitionId partition, TransactionTable.Producer open, @Nullable Runnable onDecided) {
            this.onDecided = onDecided;
            this.partition = partition;
            this.openOffset = open.openOffset();
            this.key = List.of(partition, open.producerId());
            this.resolve = new TransactionRequest.Resolve(
                    new TransactionRef(open.producerId(), open.epoch(), TransactionRef.ANY),
                    List.of(GroupOffset.ofPartition("", partition.topicId(), partition.partition())),
                    onDecided != null);
        }

        @Override
        public PartitionId partition() {
            TopicState groups = GroupService.groupsTopic(context.image().get());
            return isHanging
                    ? partition
                    : new PartitionId(groups == null ? NO_TOPIC : groups.topicId(), resolve.groupsPartition());
        }

        @Override
        public boolean isWanted() {
            return true;
        }

        @Override
        public void encode(MessageWriter writer, long correlationId) {
            if (isHanging) {
                resolve.transaction()
                        .encodeMarker(writer, partition.topicId(), partition.partition(), false, openOffset)
                        .correlationId(correlationId);
            } else {
                GroupCodec.encode(writer, correlationId, resolve);
            }
        }

        /** After any error, the next report of the transaction starts another check. */
        @Override
        public boolean onReply(ErrorCode code) {
            if (!isHanging && onDecided != null && DECIDED.contains(code)) {
                onDecided.run();
            }
            if (!isHanging && code == ErrorCode.UNKNOWN_TRANSACTIONAL_ID) {
                isHanging = true;
                return false;
            }
            checked.remove(key);
            return true;
        }

        @Override
        public void onDeleted() {
            if (isHanging) {
                checked.remove(key);
            } else {
                isHanging = true;
                requests.add(this);
            }
        }
    }
}
