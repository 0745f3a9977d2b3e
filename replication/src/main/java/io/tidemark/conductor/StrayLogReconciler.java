package io.tidemark.conductor;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.ReadMode;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/**
 * Handles log directories that are not assigned to this broker. A log is deleted only if its topic has a tombstone or
 * the replica was provably reassigned; any other is quarantined. A linearizable read comes first, because the known
 * metadata may be older than the directory.
 */
final class StrayLogReconciler {
    /**
     * Asynchronous operations on log directories, which fail with {@link io.tidemark.log.StorageException}. Each
     * affects only directories with a given topic id, and reports whether there were any.
     */
    interface Directories {
        /** Returns the topic id of each log directory. */
        CompletionStage<Map<TopicPartition, UUID>> directories();

        CompletionStage<Boolean> delete(TopicPartition topicPartition, UUID topicId);

        /**
         * Deletes a closed log if a partition state in {@code leaderEpoch} proves its reassignment. Removing a replica
         * raises the epoch, so a state of epoch 5 proves that for a log whose last epoch is 4. If the log has reached
         * epoch 5, the state comes from a restored backup, and the log may have records that no listed replica has.
         *
         * <p>The log is also kept if it is corrupt, or if the metadata was rebuilt after its last epoch, because the
         * rebuild may have missed this replica.
         */
        CompletionStage<Boolean> deleteIfReassigned(TopicPartition topicPartition, UUID topicId, int leaderEpoch);

        CompletionStage<Boolean> quarantine(TopicPartition topicPartition, UUID topicId);

        /** Deletes the quarantined logs of the given topics and returns their number. */
        CompletionStage<Integer> deleteStrays(Set<UUID> topicIds);
    }

    /** Receives the action taken for each log. */
    interface Events {
        void leftoverDeleted(TopicPartition topicPartition, UUID topicId);

        void strayQuarantined(TopicPartition topicPartition, UUID topicId);

        void reassignedDeleted(TopicPartition topicPartition, UUID topicId);

        /** Reports a failure; the next reconciliation retries. */
        void attemptFailed(Throwable cause);
    }

    private final int brokerId;
    private final Coordination coordination;
    private final CoordinationCalls calls;
    private final Directories directories;
    private final RoleDriver roles;
    private final Events events;

    StrayLogReconciler(
            int brokerId,
            Coordination coordination,
            CoordinationCalls calls,
            Directories directories,
            RoleDriver roles,
            Events events) {
        this.brokerId = brokerId;
        this.coordination = coordination;
        this.calls = calls;
        this.directories = directories;
        this.roles = roles;
        this.events = events;
    }

    /** Reconciles once, given the topics that have a tombstone. */
    void compare(Set<UUID> deleted) {
        Set<UUID> gone = Collections.unmodifiableSet(new TreeSet<>(deleted));
        calls.then(
                directories.directories(),
                found -> found.forEach((name, topicId) -> {
                    if (!roles.has(name, topicId)) {
                        reconcile(name, topicId, gone.contains(topicId));
                    }
                }),
                events::attemptFailed);
        if (!gone.isEmpty()) {
            calls.then(directories.deleteStrays(gone), count -> {}, events::attemptFailed);
        }
    }

    private void reconcile(TopicPartition name, UUID topicId, boolean isDeleted) {
        if (isDeleted) {
            delete(name, topicId);
            return;
        }
        PartitionId id = new PartitionId(topicId, name.partition());
        calls.then(
                coordination.get(MetadataKeys.partitionState(name.topic(), id), ReadMode.LINEARIZABLE),
                entry -> {
                    try {
                        if (entry.isEmpty()) {
                            checkByTombstone(name, topicId);
                            return;
                        }
                        PartitionState state = MetadataJson.decodePartition(
                                entry.get().key().path(), entry.get().value());
                        if (state.isReplica(brokerId)) {
                            // The states of a deleted topic are removed after its tombstone is written.
                            deleteIfMarked(name, topicId, () -> {});
                        } else if (!roles.has(name, topicId)) {
                            deleteMoved(name, topicId, state.leaderEpoch());
                        }
                    } catch (MetadataFormatException unreadable) {
                        events.attemptFailed(unreadable);
                    }
                },
                events::attemptFailed);
    }

    private void deleteMoved(TopicPartition name, UUID topicId, int leaderEpoch) {
        calls.then(
                directories.deleteIfReassigned(name, topicId, leaderEpoch),
                isDeleted -> {
                    if (isDeleted) {
                        events.reassignedDeleted(name, topicId);
                    } else {
                        checkByTombstone(name, topicId);
                    }
                },
                events::attemptFailed);
    }

    private void checkByTombstone(TopicPartition name, UUID topicId) {
        deleteIfMarked(name, topicId, () -> quarantine(name, topicId));
    }

    private void deleteIfMarked(TopicPartition name, UUID topicId, Runnable withoutTombstone) {
        calls.then(
                coordination.get(MetadataKeys.tombstone(topicId), ReadMode.LINEARIZABLE),
                tombstone -> {
                    if (!roles.has(name, topicId)) {
                        tombstone.ifPresentOrElse(found -> delete(name, topicId), withoutTombstone);
                    }
                },
                events::attemptFailed);
    }

    private void quarantine(TopicPartition name, UUID topicId) {
        calls.then(
                directories.quarantine(name, topicId),
                wasThere -> {
                    if (wasThere) {
                        events.strayQuarantined(name, topicId);
                    }
                },
                events::attemptFailed);
    }

    private void delete(TopicPartition name, UUID topicId) {
        calls.then(
                directories.delete(name, topicId),
                wasThere -> {
                    if (wasThere) {
                        events.leftoverDeleted(name, topicId);
                    } else {
                        // Opening a new log with this name may have quarantined the old one.
                        calls.then(directories.deleteStrays(Set.of(topicId)), count -> {}, events::attemptFailed);
                    }
                },
                events::attemptFailed);
    }
}
