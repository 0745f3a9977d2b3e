package io.tidemark.wire;

import java.util.List;
import org.jetbrains.annotations.ApiStatus;

/** A request to the coordinator of a transactional id, which leads that id's partition of the groups topic. */
@ApiStatus.Internal
public sealed interface TransactionRequest extends GroupRequest {
    int ID_LENGTH_MAX = 1024;
    int TIMEOUT_MAX_MS = 86_400_000;

    /** Returns the transactional id, which is empty if the request names none. */
    default String id() {
        return "";
    }

    default TransactionRef transaction() {
        return TransactionRef.NONE;
    }

    /** Returns the partitions, of which only the topic, its id and the number are set. */
    default List<GroupOffset> partitions() {
        return List.of();
    }

    /** Returns the group whose offsets are part of the transaction, or an empty string. */
    default String consumerGroup() {
        return "";
    }

    @Override
    default String group() {
        return id();
    }

    /** Locates the coordinator. */
    record FindTransaction(String id) implements TransactionRequest {}

    /**
     * Aborts the open transaction and grants the next epoch. A producer that names the epoch that it has is rejected if
     * another has been granted one since. The reply has the number of the last transaction.
     */
    record Init(String id, TransactionRef transaction, int timeoutMs) implements TransactionRequest {}

    /** Adds partitions and a group to the transaction, which the first such request begins. */
    record Add(String id, TransactionRef transaction, List<GroupOffset> partitions, String consumerGroup)
            implements TransactionRequest {}

    /** Returns the open transaction, with its number, if the partitions and the group were added to it. */
    record Verify(String id, TransactionRef transaction, List<GroupOffset> partitions, String consumerGroup)
            implements TransactionRequest {}

    /** Decides the transaction. The markers follow the reply. */
    record End(String id, TransactionRef transaction, boolean commits) implements TransactionRequest {}

    /** Aborts the open transaction, as its timeout would. */
    record Abort(String id) implements TransactionRequest {}

    /**
     * Asks whether a marker will end the transaction that is open in a partition, and fails with
     * UNKNOWN_TRANSACTIONAL_ID if none ever will. Optionally aborts the transaction if it is undecided.
     */
    record Resolve(TransactionRef transaction, List<GroupOffset> partitions, boolean aborts)
            implements TransactionRequest {
        @Override
        public int groupsPartition() {
            return Math.floorMod(transaction.producerId(), GroupsTopic.PARTITIONS);
        }
    }

    /** Returns the id's last transaction, with its partitions in place of offsets. */
    record DescribeTransaction(String id) implements TransactionRequest {}

    /**
     * Lists the ids in one partition of the groups topic.
     *
     * @param onlyOpen lists only the open transactions, in one reply
     * @param page {@link #FIRST_PAGE}, or {@link GroupReply#nextPage} of the previous reply
     */
    record ListTransactions(int groupsPartition, boolean onlyOpen, long page) implements TransactionRequest {
        public static final long FIRST_PAGE = 0;
    }
}
