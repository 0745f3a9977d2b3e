package io.tidemark.coordinator.transaction;

import io.tidemark.partition.TransactionTable;
import io.tidemark.wire.GroupsTopic;

/**
 * Creates the producer ids of one coordinator. From its lowest bits up, an id has the coordinator's partition, a hash
 * of the transactional id, a counter, and the leader epoch. A leader finds the coordinator by the partition. The hash
 * and the epoch let a coordinator recognize a producer whose record it no longer has (R35).
 */
final class ProducerIds {
    private static final long HASHES = 1 << 10;
    private static final long COUNTERS = 1L << 32;
    private static final long EPOCH_UNIT = GroupsTopic.PARTITIONS * HASHES * COUNTERS;
    private static final long EPOCHS = TransactionTable.PRODUCER_ID_MIN / 2 / EPOCH_UNIT;

    private final int partition;
    private final int leaderEpoch;
    private long counter;

    ProducerIds(TransactionHost host) {
        partition = host.partition().partition();
        leaderEpoch = host.leaderEpoch();
        // Leader epochs repeat after a restore, so a counter from zero would repeat ids.
        counter = mix(mix(host.timeMs()) + host.partition().topicId().getLeastSignificantBits());
    }

    /** The finalizer of SplitMix64. */
    private static long mix(long value) {
        long mixed = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
        return mixed ^ (mixed >>> 31);
    }

    long next(String id) {
        return TransactionTable.PRODUCER_ID_MIN
                + leaderEpoch % EPOCHS * EPOCH_UNIT
                + Math.floorMod(++counter, COUNTERS) * HASHES * GroupsTopic.PARTITIONS
                + lowBits(id);
    }

    private long lowBits(String id) {
        return Math.floorMod(mix(id.hashCode()), HASHES) * GroupsTopic.PARTITIONS + partition;
    }

    /** Returns whether a coordinator may have created the producer id for this transactional id. */
    boolean matches(String id, long producerId) {
        return TransactionTable.isTransactional(producerId)
                && producerId % (HASHES * GroupsTopic.PARTITIONS) == lowBits(id);
    }

    /** Returns whether the producer id was created after that of the record, and before a leader epoch. */
    static boolean isCreatedBetween(long producerId, TransactionRecord after, int beforeEpoch) {
        int afterEpoch = after.grantedIn();
        long later = Math.floorMod(producerId / EPOCH_UNIT - afterEpoch, EPOCHS);
        long stored = after.ref().producerId();
        // One coordinator creates two if the id has expired, or has used up its epochs. Only its own counters are
        // comparable, and a resumed record has the producer id of an earlier coordinator.
        boolean isLater =
                producerId / EPOCH_UNIT != stored / EPOCH_UNIT || counterOf(producerId) - counterOf(stored) > 0;
        return isLater && later < (long) beforeEpoch - afterEpoch;
    }

    /** The difference of two counters has the right sign also if they have wrapped. */
    private static int counterOf(long producerId) {
        return (int) (producerId / (HASHES * GroupsTopic.PARTITIONS));
    }
}
