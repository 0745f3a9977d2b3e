package io.tidemark.conductor;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.VersionedRecord;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.ReadMode;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Ends the replicas that a reassignment, or the cancel of one, took away from this running broker. What the controller
 * told is enough to stop them; their logs go only when the record as it is stored, read linearizably, does not name
 * this broker. A read that fails is repeated until there is an answer. Owned by the conductor.
 */
final class MovedReplicas {
    /** Reads under way at a time, so that a move of many partitions does not flood the service. */
    static final int READS_MAX = 16;

    /** Time until a read that failed is repeated. */
    static final long RETRY_NS = TimeUnit.SECONDS.toNanos(2);

    private final int brokerId;
    private final Coordination coordination;
    private final CoordinationCalls calls;
    private final RoleDriver roles;
    private final StrayLogReconciler.Events events;
    private final Map<PartitionId, VersionedRecord> waiting = new LinkedHashMap<>();
    private int reading;
    private long notBeforeNs;
    private long nowNs;

    /**
     * Begins with nothing moved.
     *
     * @param brokerId this broker
     * @param coordination the service
     * @param calls continues calls on the conductor
     * @param roles has the replicas
     * @param events is told
     */
    MovedReplicas(
            int brokerId, Coordination coordination, CoordinationCalls calls, RoleDriver roles, StrayLogReconciler.Events events) {
        this.brokerId = brokerId;
        this.coordination = coordination;
        this.calls = calls;
        this.roles = roles;
        this.events = events;
    }

    /**
     * A record does not name this broker, which has a log of the partition.
     *
     * @param record the record, as it was heard of
     */
    void left(VersionedRecord record) {
        waiting.put(record.id(), record);
    }

    /**
     * Begins the reads that are due.
     *
     * @param now the time
     * @return number of reads begun
     */
    int tick(long now) {
        nowNs = now;
        int count = 0;
        if (notBeforeNs != 0 && notBeforeNs - now > 0) {
            return 0;
        }
        notBeforeNs = 0;
        Iterator<VersionedRecord> next = waiting.values().iterator();
        while (reading < READS_MAX && next.hasNext()) {
            VersionedRecord record = next.next();
            next.remove();
            if (roles.hasLeft(record.id())) {
                read(record);
                count++;
            }
        }
        return count;
    }

    private void read(VersionedRecord record) {
        reading++;
        calls.then(
                coordination.get(
                        MetadataKeys.partitionState(record.topic().name(), record.id()), ReadMode.LINEARIZABLE),
                entry -> {
                    reading--;
                    judge(record, entry);
                },
                failure -> {
                    reading--;
                    events.attemptFailed(failure);
                    again(record);
                });
    }

    /** Without a record the topic is being deleted, which has its own proof. */
    private void judge(VersionedRecord record, Optional<Entry> entry) {
        if (entry.isEmpty()) {
            return;
        }
        PartitionState stored;
        try {
            stored = MetadataJson.decodePartition(
                    entry.get().key().path(), entry.get().value());
        } catch (MetadataFormatException unreadable) {
            events.attemptFailed(unreadable);
            return;
        }
        if (stored.isReplica(brokerId)) {
            // It was given back meanwhile; that record is on its way.
            return;
        }
        if (roles.leave(record.id(), stored)) {
            events.movedAwayDeleted(
                    new TopicPartition(record.topic().name(), record.id().partition()),
                    record.id().topicId());
        } else if (roles.hasLeft(record.id())) {
            again(record);
        }
    }

    private void again(VersionedRecord record) {
        waiting.putIfAbsent(record.id(), record);
        notBeforeNs = nowNs + RETRY_NS;
    }
}
