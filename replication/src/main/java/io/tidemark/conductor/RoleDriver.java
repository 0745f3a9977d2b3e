package io.tidemark.conductor;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.fetch.LogEpochs;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.replica.ReplicaRetention;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.metadata.image.LogEnd;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.partition.InvariantException;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.append.OutdatedReplicaException;
import io.tidemark.pipeline.event.PartitionAssignment;
import io.tidemark.pipeline.state.LogHandle;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Turns partition states into leader and follower roles on the lanes. Opens the log of each new replica asynchronously,
 * then sends the lane the latest state. Applying a state twice is harmless. A reassigned replica stops at once, but
 * keeps its log until {@link #leave}.
 */
final class RoleDriver {
    /**
     * Asynchronous log operations, which fail with {@link io.tidemark.log.StorageException}. The lane must release a
     * log before it is closed, quarantined or deleted, and its directory must have the given topic id.
     */
    interface Logs {
        /**
         * Opens or creates the log of a replica and builds its producer table.
         *
         * @param mayLackRecords if false, a log that may have lost records fails with {@link LostLogException}
         */
        CompletionStage<LogHandle> open(TopicPartition topicPartition, UUID topicId, boolean mayLackRecords);

        /** Persists that a log may have lost records, in case the process ends before the cluster knows. */
        void recordLoss(TopicPartition topicPartition);

        /** Undoes {@link #recordLoss}, because the cluster no longer relies on the log. */
        void forgetLoss(TopicPartition topicPartition);

        /** Notes that the cluster relies only on the flushed records of a log whose write or fsync has failed. */
        void forgetUnflushed(TopicPartition topicPartition);

        /** Closes a failed log so that it can be recovered. Succeeds even if the log cannot be flushed. */
        CompletionStage<Void> close(TopicPartition topicPartition);

        /**
         * Quarantines a corrupt log, open or not, and returns whether it existed.
         *
         * @param isReplaced whether other replicas have every committed record, so that older quarantined copies may be
         *     deleted
         */
        CompletionStage<Boolean> quarantine(TopicPartition topicPartition, UUID topicId, boolean isReplaced);

        /** Applies the topic's settings without blocking. */
        void configure(TopicPartition topicPartition, TopicState topic);

        /** Saves a copy of the partition's metadata beside its log, in the background. */
        void save(TopicPartition topicPartition, ReplicaMetadata metadata);

        /** Deletes a log, open or not, and returns whether it existed. */
        CompletionStage<Boolean> delete(TopicPartition topicPartition, UUID topicId);

        /** Returns whether logs whose names differ in case only have the same directory. */
        default boolean ignoresCase() {
            return false;
        }
    }

    /** Receives failures. A failed open is retried with backoff, a failed delete at the next start. */
    interface Failures {
        void openFailed(TopicPartition topicPartition, Throwable cause);

        void deleteFailed(TopicPartition topicPartition, Throwable cause);
    }

    /** Why a replica is offline. */
    enum Fault {
        /** The log could not be opened or read, or ran out of memory, but has all its records. */
        UNAVAILABLE,
        /** A write or fsync has failed. The log has its flushed records, and its reopening may find the others. */
        UNFLUSHED,
        /** The log is corrupt and was not opened. It is complete again if an operator restores its files. */
        REJECTED,
        /** The log may have lost records, or was found corrupt while it was in use. */
        LOST
    }

    private final CoordinationCalls calls;
    private final Logs logs;
    private final Lanes lanes;
    private final Failures failures;
    private final ConductorObserver observer;
    private final int brokerId;
    private final Map<PartitionId, Slot> slots = new HashMap<>();
    private final Map<UUID, TopicState> topics = new HashMap<>();
    /** The replica that owns each directory name, until its log is deleted. */
    private final Map<TopicPartition, Slot> holders = new HashMap<>();
    /** The replicas that wait for a directory name to become free. */
    private final Map<TopicPartition, Slot> waiting = new HashMap<>();
    /** On a case-insensitive disk, the directories that are being deleted, by any spelling of their names. */
    private final Map<String, TopicPartition> leaving = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

    private final Set<PartitionId> broken = new LinkedHashSet<>();

    private Runnable onNameTaken = () -> {};
    private Runnable onChange = () -> {};
    private Replica self = Replica.NONE;
    private boolean isSuspended;
    private int opening;
    private long copiedOffsets;

    RoleDriver(
            int brokerId,
            CoordinationCalls calls,
            Logs logs,
            Lanes lanes,
            Failures failures,
            ConductorObserver observer) {
        this.brokerId = brokerId;
        this.calls = calls;
        this.logs = logs;
        this.lanes = lanes;
        this.failures = failures;
        this.observer = observer;
    }

    /** Sets what runs when another topic's replica still owns a directory name, which indicates a missed deletion. */
    void onNameTaken(Runnable action) {
        onNameTaken = action;
    }

    /** Sets what runs when the state or the topic of one of this broker's replicas changes, or any topic is deleted. */
    void onChange(Runnable action) {
        onChange = action;
    }

    /** Starts an incarnation. Only states applied from now on assign roles. */
    void registered(Replica current) {
        self = current;
        isSuspended = false;
        for (Slot slot : slots.values()) {
            slot.isWanted = false;
            // The directory has forgotten this loss before the registration, and the lane may not have noticed it yet.
            if (slot.handle != null && slot.handle.log().isFailed()) {
                logFailed(slot.partition.id(), null);
            }
        }
    }

    void lost() {
        self = Replica.NONE;
    }

    /** Says that the store cannot be trusted until the next incarnation, so that no log counts as unassigned. */
    void suspend() {
        isSuspended = true;
    }

    boolean isSuspended() {
        return isSuspended;
    }

    /** Returns whether a log is being opened or deleted. */
    boolean isChangingLogs() {
        return holders.values().stream().anyMatch(slot -> slot.isOpening || slot.isRemoved);
    }

    /**
     * Forgets the broken replicas and those with these ids, and closes their logs. Completes when the lanes have
     * handled all earlier commands, so that a fenced broker's logs no longer change.
     */
    CompletableFuture<?> forget(Set<String> ids) {
        for (Slot slot : List.copyOf(slots.values())) {
            PartitionId id = slot.partition.id();
            TopicPartition name = slot.topicPartition();
            boolean isBroken = broken.remove(id)
                    || (slot.handle != null && slot.handle.log().isFailed());
            if (isBroken || ids.contains(id.toString())) {
                slots.remove(id);
                waiting.remove(name);
                if (holders.remove(name, slot)) {
                    lanes.send(id, lane -> lane.release(id, () -> logs.close(name)));
                }
            }
        }
        return lanes.caughtUp();
    }

    /** Visits the replicas whose logs are in use, and those that are offline because their logs are corrupt. */
    void forEachLog(BiConsumer<StoredPartition, LogHandle> online, Consumer<StoredPartition> corrupt) {
        slots.forEach((id, slot) -> {
            if (broken.contains(id) && slot.isCorrupt) {
                corrupt.accept(slot.partition);
            } else if (!broken.contains(id) && slot.handle != null) {
                online.accept(slot.partition, slot.handle);
            }
        });
    }

    int brokerId() {
        return brokerId;
    }

    /** Returns the current incarnation, or {@link Replica#NONE} while fenced. */
    Replica self() {
        return self;
    }

    void apply(StoredPartition partition) {
        Slot slot = slots.get(partition.id());
        if (slot == null) {
            if (!partition.state().isReplica(brokerId)) {
                return;
            }
            slot = new Slot(partition);
            slots.put(partition.id(), slot);
            onChange.run();
        } else if (partition.state().isNewerThan(slot.partition.state())) {
            onChange.run();
        }
        slot.partition = partition;
        if (partition.state().isReplica(brokerId)) {
            slot.wasHeld = partition.state().repair().isHeld();
        }
        if (self.isNone()) {
            return;
        }
        slot.isWanted = true;
        if (broken.contains(partition.id())) {
            return;
        }
        if (slot.handle != null) {
            sendRole(slot);
            save(slot);
        } else if (!slot.isOpening) {
            open(slot);
        }
    }

    void configured(TopicState topic) {
        if (topic.equals(topics.put(topic.topicId(), topic))) {
            return;
        }
        for (Slot slot : slots.values()) {
            if (!slot.partition.id().topicId().equals(topic.topicId())) {
                continue;
            }
            onChange.run();
            if (slot.handle != null) {
                slot.handle.settings().configure(topic.config());
                logs.configure(slot.topicPartition(), topic);
                save(slot);
            }
        }
    }

    private TopicState topicOf(Slot slot) {
        return topics.getOrDefault(slot.partition.id().topicId(), slot.partition.topic());
    }

    private void save(Slot slot) {
        ReplicaMetadata seen = new ReplicaMetadata(topicOf(slot), slot.partition.state());
        ReplicaMetadata next = slot.saved == null ? seen : slot.saved.updatedBy(seen);
        if (!next.equals(slot.saved)) {
            slot.saved = next;
            logs.save(slot.topicPartition(), next);
        }
    }

    /** Removes a deleted topic's replicas from the lanes and deletes their logs. */
    void deleted(UUID topicId) {
        onChange.run();
        topics.remove(topicId);
        List<Slot> gone = slots.values().stream()
                .filter(slot -> slot.partition.id().topicId().equals(topicId))
                .toList();
        gone.forEach(this::remove);
    }

    /** Returns the log end; {@link LogEnd#CORRUPT} if the log is corrupt, empty if it is absent, closed or failed. */
    Optional<LogEnd> logEnd(PartitionId id) {
        Slot slot = slots.get(id);
        if (slot != null && slot.isCorrupt && broken.contains(id)) {
            return Optional.of(LogEnd.CORRUPT);
        }
        LogHandle handle = slot == null || broken.contains(id) ? null : slot.handle;
        if (handle == null || handle.log().isFailed()) {
            return Optional.empty();
        }
        long endOffset = handle.log().logEndOffset();
        long current = handle.gauge().highWatermark();
        long highWatermark = current >= 0 ? current : handle.highWatermarkHint();
        return Optional.of(new LogEnd(
                new LogEpochs(handle.log()).lastBatchEpoch(),
                endOffset,
                Math.max(0, Math.min(highWatermark, endOffset))));
    }

    /**
     * Returns how far the log ends of the replicas that are being added have advanced, as seen by the calls so far.
     * Records that are copied again after a log has failed do not count.
     */
    long copiedOffsets() {
        for (Slot slot : slots.values()) {
            if (slot.partition.state().isReassigning()
                    && slot.partition.state().adding().contains(brokerId)) {
                long end = logEnd(slot.partition.id()).map(LogEnd::offset).orElse(0L);
                copiedOffsets += Math.max(0, end - slot.copiedEnd);
                slot.copiedEnd = Math.max(slot.copiedEnd, end);
            }
        }
        return copiedOffsets;
    }

    /** Returns whether the replica was reassigned to other brokers and its log still exists. */
    boolean hasLeft(PartitionId id) {
        Slot slot = slots.get(id);
        return slot != null && !slot.partition.state().isReplica(brokerId);
    }

    /**
     * Deletes a reassigned replica. If it is assigned back later, it starts with an empty log.
     *
     * @param proof a state, read linearizably, that does not list this broker
     * @return false if there is no replica, or the known state is newer or lists this broker
     */
    boolean leave(PartitionId id, PartitionState proof) {
        Slot slot = slots.get(id);
        if (slot == null
                || proof.isReplica(brokerId)
                || slot.partition.state().isReplica(brokerId)
                || slot.partition.state().isNewerThan(proof)) {
            return false;
        }
        // A replica that was never opened may have a directory from an earlier incarnation.
        holders.putIfAbsent(slot.topicPartition(), slot);
        remove(slot);
        return true;
    }

    /** Marks a log as failed. The lane has already dropped its role. */
    void logFailed(PartitionId id, @Nullable Throwable cause) {
        Slot slot = slots.get(id);
        if (slot != null && slot.handle != null && broken.add(id)) {
            slot.isCorrupt = isCorruption(cause);
            slot.staysOffline = cause instanceof InvariantException;
            ReplicaRetention log = slot.handle.log().replica().retention();
            boolean mayLackFlushed = slot.isCorrupt
                    || log.mayHaveLostFlushedRecords()
                    || (cause instanceof InvariantException violation && violation.mayLackRecords());
            Fault lesser = log.mayHaveLostRecords() ? Fault.UNFLUSHED : Fault.UNAVAILABLE;
            slot.fault = mayLackFlushed ? Fault.LOST : lesser;
            slot.needsEpoch = !slot.staysOffline;
            if (slot.fault == Fault.LOST) {
                logs.recordLoss(slot.topicPartition());
            }
            observer.notLeading(id);
        }
    }

    /** An outdated compacted log is replaced like a corrupt one. */
    static boolean isCorruption(@Nullable Throwable cause) {
        Throwable each = cause;
        while (each != null && !(each instanceof CorruptLogException || each instanceof OutdatedReplicaException)) {
            each = each.getCause();
        }
        return each != null;
    }

    /** Returns the replicas with unusable logs, in order of failure. */
    List<PartitionId> broken() {
        return broken.isEmpty() ? List.of() : List.copyOf(broken);
    }

    /** Returns the fault of a broken replica; null if there is none, or the cluster no longer relies on the log. */
    @Nullable
    Fault faultOf(PartitionId id) {
        Slot slot = slots.get(id);
        return slot == null || slot.isWithdrawn || !broken.contains(id) ? null : slot.fault;
    }

    /** Returns whether a broken replica may have had a role in the partition's current leader epoch. */
    boolean needsEpoch(PartitionId id) {
        Slot slot = slots.get(id);
        return slot != null && slot.needsEpoch;
    }

    /** Notes that this broker has begun a leader epoch, in which the broken replica has had no role. */
    void epochBegun(PartitionId id, PartitionState stored) {
        Slot slot = slots.get(id);
        if (slot != null && broken.contains(id)) {
            slot.needsEpoch = false;
            slot.isWithdrawn = stored.entryOf(brokerId) <= Replica.LOST;
            if (slot.isWithdrawn) {
                logs.forgetLoss(slot.topicPartition());
            }
        }
    }

    boolean isCorrupt(PartitionId id) {
        Slot slot = slots.get(id);
        return slot != null && slot.isCorrupt;
    }

    /** Closes and recovers a failed log, then restores the replica's role. */
    void reopen(PartitionId id) {
        Slot slot = slots.get(id);
        if (slot != null && !slot.staysOffline && broken.remove(id)) {
            TopicPartition name = slot.topicPartition();
            if (!LogFaults.reliesOnUnflushed(slot.partition.state())) {
                logs.forgetUnflushed(name);
            }
            restart(slot, slot.handle == null ? null : () -> logs.close(name));
        }
    }

    /** Quarantines a corrupt log and replaces it with an empty one, which catches up from the leader. */
    void renew(PartitionId id) {
        Slot slot = slots.get(id);
        if (slot != null && broken.remove(id)) {
            UUID topicId = slot.partition.id().topicId();
            // If an unclean election has given up the records from 100 to 109, a log that was quarantined earlier may
            // have their only copy. Such logs are therefore kept once the partition has had a loss.
            boolean isReplaced = slot.partition.state().loss().isNone();
            restart(slot, () -> logs.quarantine(slot.topicPartition(), topicId, isReplaced));
        }
    }

    /** Waits for the lane to release the log, runs {@code before}, and opens the log again. */
    private void restart(Slot slot, @Nullable Supplier<CompletionStage<?>> before) {
        slot.isCorrupt = false;
        if (before == null) {
            open(slot);
            return;
        }
        // Prevents a concurrent delete or open.
        slot.isOpening = true;
        slot.handle = null;
        slot.isHandedOver = false;
        CompletableFuture<Void> released = releaseOnLane(slot.partition.id());
        // If that step fails, opening the log reports the problem.
        calls.then(released.thenCompose(done -> before.get()), done -> open(slot), failure -> open(slot));
    }

    private void remove(Slot slot) {
        onChange.run();
        slots.remove(slot.partition.id());
        broken.remove(slot.partition.id());
        waiting.remove(slot.topicPartition(), slot);
        slot.isRemoved = true;
        if (logs.ignoresCase() && holders.get(slot.topicPartition()) == slot) {
            leaving.put(slot.topicPartition().toString(), slot.topicPartition());
        }
        observer.notLeading(slot.partition.id());
        if (holders.get(slot.topicPartition()) == slot && !slot.isOpening) {
            release(slot);
        }
    }

    /** Returns whether the replica is assigned to this broker or its log is being deleted. */
    boolean has(TopicPartition topicPartition, UUID topicId) {
        Slot holder = holders.get(topicPartition);
        return isSuspended
                || slots.containsKey(new PartitionId(topicId, topicPartition.partition()))
                || (holder != null && holder.partition.id().topicId().equals(topicId));
    }

    /** Returns whether every assigned replica is open and handed to its lane. */
    boolean isSettled() {
        return opening == 0 && lanes.waiting() == 0;
    }

    private void open(Slot slot) {
        TopicPartition name = slot.topicPartition();
        TopicPartition other = leaving.getOrDefault(name.toString(), name);
        if (!other.equals(name) && holders.get(name) != slot) {
            waiting.put(other, slot);
            return;
        }
        Slot holder = holders.putIfAbsent(name, slot);
        if (holder != null && holder != slot) {
            waiting.put(name, slot);
            if (!holder.isRemoved) {
                onNameTaken.run();
            }
            return;
        }
        slot.isOpening = true;
        opening++;
        calls.then(
                logs.open(name, slot.partition.id().topicId(), slot.isWithdrawn),
                handle -> {
                    opening--;
                    slot.isOpening = false;
                    slot.isWithdrawn = false;
                    slot.handle = handle;
                    handle.settings().configure(topicOf(slot).config());
                    logs.configure(name, topicOf(slot));
                    slot.saved = null;
                    save(slot);
                    if (slot.isRemoved) {
                        release(slot);
                    } else if (slot.isWanted && !self.isNone()) {
                        sendRole(slot);
                    }
                },
                failure -> {
                    opening--;
                    slot.isOpening = false;
                    if (slot.isRemoved) {
                        release(slot);
                    } else {
                        broken.add(slot.partition.id());
                        slot.isCorrupt = isCorruption(failure);
                        Fault unopened = slot.isCorrupt ? Fault.REJECTED : Fault.UNAVAILABLE;
                        slot.fault = failure instanceof LostLogException ? Fault.LOST : unopened;
                        failures.openFailed(name, failure);
                    }
                });
    }

    private void release(Slot slot) {
        calls.then(releaseOnLane(slot.partition.id()), done -> delete(slot), unused -> {});
    }

    private CompletableFuture<Void> releaseOnLane(PartitionId id) {
        CompletableFuture<Void> released = new CompletableFuture<>();
        lanes.send(id, lane -> lane.release(id, () -> released.complete(null)));
        return released;
    }

    private void delete(Slot slot) {
        TopicPartition name = slot.topicPartition();
        UUID topicId = slot.partition.id().topicId();
        boolean isKept = slot.wasHeld && !slot.partition.state().isReplica(brokerId);
        calls.then(
                isKept ? logs.quarantine(name, topicId, false) : logs.delete(name, topicId),
                existed -> left(name),
                failure -> {
                    failures.deleteFailed(name, failure);
                    left(name);
                });
    }

    private void left(TopicPartition name) {
        // The next log of this name must not inherit a loss.
        logs.forgetLoss(name);
        holders.remove(name);
        leaving.remove(name.toString(), name);
        Slot next = waiting.remove(name);
        if (next != null && next.isWanted && !next.isRemoved) {
            open(next);
        }
    }

    private void sendRole(Slot slot) {
        if (slot.handle != null) {
            // The lane reads its sockets before its commands, and must not acknowledge what the next leader will lack.
            PartitionState known = slot.partition.state();
            slot.handle.settings().onRole(known.leaderEpoch(), known.leader().equals(self));
        }
        if (slot.isRoleQueued) {
            return;
        }
        slot.isRoleQueued = true;
        lanes.send(slot.partition.id(), lane -> {
            if (self.isNone() || slot.isRemoved) {
                slot.isRoleQueued = false;
                return true;
            }
            StoredPartition newest = slot.partition;
            PartitionState state = newest.state();
            LogHandle log = slot.isHandedOver ? null : slot.handle;
            if (!lane.applyState(new PartitionAssignment(newest.id(), state, log, self))) {
                return false;
            }
            slot.isHandedOver = true;
            slot.isRoleQueued = false;
            if (state.leader().equals(self) && slot.handle != null && !broken.contains(newest.id())) {
                observer.leading(newest.id(), newest.topic().name(), state.leaderEpoch());
            } else {
                observer.notLeading(newest.id());
            }
            return true;
        });
    }

    private static final class Slot {
        private StoredPartition partition;
        private @Nullable LogHandle handle;
        private @Nullable ReplicaMetadata saved;
        private boolean isOpening;
        private boolean isHandedOver;
        private boolean isRoleQueued;
        private boolean isWanted;
        private boolean isRemoved;
        private Fault fault = Fault.UNAVAILABLE;
        private boolean needsEpoch;
        /** Set after a violated invariant. Reopening would forget the evidence, and its new epochs would hide it. */
        private boolean staysOffline;
        /** Whether the cluster has stopped relying on the log since it was last open. */
        private boolean isWithdrawn;

        /** Whether its last state as a replica was held (R40). Other replicas have then not copied this log. */
        private boolean wasHeld;

        private long copiedEnd;
        private boolean isCorrupt;

        private Slot(StoredPartition partition) {
            this.partition = partition;
        }

        private TopicPartition topicPartition() {
            return new TopicPartition(partition.topic().name(), partition.id().partition());
        }
    }
}
