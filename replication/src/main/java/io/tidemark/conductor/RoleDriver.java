package io.tidemark.conductor;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.VersionedRecord;
import io.tidemark.controller.LogEnd;
import io.tidemark.controller.TopicConfig;
import io.tidemark.controller.TopicState;
import io.tidemark.fetch.LogEpochs;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.TopicPartition;
import io.tidemark.metadata.ReplicaMetadata;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.LogHandle;
import io.tidemark.pipeline.PartitionAssignment;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives the lane the roles that the records give to this broker: has the log of a new replica opened, which may take
 * long and holds up no other, then hands over the newest record, however many came meanwhile. A record that is not
 * newer changes nothing, so records may be told again at any time. A replica that was moved away stops by its record;
 * its log stays until {@link #leave}. Owned by the conductor.
 */
final class RoleDriver {
    /** Opens and deletes logs, away from the conductor. */
    interface Logs {
        /**
         * Opens or creates the log of a replica and builds its producer table.
         *
         * @param topicPartition names the folder
         * @param topicId the topic that the folder must belong to
         * @return the log; fails with {@link io.tidemark.log.StorageException} if it cannot be opened
         */
        CompletionStage<LogHandle> open(TopicPartition topicPartition, UUID topicId);

        /**
         * Closes a log that has failed, so that it can be opened again, with its recovery. Its writer has given it up.
         *
         * @param topicPartition names the log
         * @return completes when it is closed, whatever could not be made durable
         */
        CompletionStage<Void> close(TopicPartition topicPartition);

        /**
         * Takes a damaged log out of the way, open or not, and keeps its bytes; its writer has given it up.
         *
         * @param topicPartition names the folder
         * @param topicId the topic that the folder must belong to
         * @param isReplaced whether others have everything that was ever committed: then earlier ones may go
         * @return whether there was one; fails with {@link io.tidemark.log.StorageException} if it may come back
         */
        CompletionStage<Boolean> setAside(TopicPartition topicPartition, UUID topicId, boolean isReplaced);

        /**
         * Has an open log keep what its topic wants to be kept, from now on. Returns at once.
         *
         * @param topicPartition names the log
         * @param config of its topic
         */
        void configure(TopicPartition topicPartition, TopicConfig config);

        /** Saves a copy of the partition's metadata beside its log, in the background. */
        void save(TopicPartition topicPartition, ReplicaMetadata metadata);

        /**
         * Deletes the log of a replica, open or not; its writer has given it up.
         *
         * @param topicPartition names the folder
         * @param topicId the topic that the folder must belong to
         * @return whether there was one; fails with {@link io.tidemark.log.StorageException} if it may come back
         */
        CompletionStage<Boolean> delete(TopicPartition topicPartition, UUID topicId);
    }

    /** Is told of replicas that cannot be opened or deleted. */
    interface Failures {
        /**
         * A log could not be opened; the replica has no role until it can be, see {@link #reopen}.
         *
         * @param topicPartition the replica
         * @param cause why
         */
        void openFailed(TopicPartition topicPartition, Throwable cause);

        /**
         * A log could not be deleted; the next start tries again.
         *
         * @param topicPartition the replica
         * @param cause why
         */
        void deleteFailed(TopicPartition topicPartition, Throwable cause);
    }

    private final CoordinationCalls calls;
    private final Logs logs;
    private final Lanes lanes;
    private final Failures failures;
    private final ConductorObserver observer;
    private final int brokerId;
    private final Map<PartitionId, Slot> slots = new HashMap<>();
    private final Map<UUID, TopicState> topics = new HashMap<>();
    /** Who has a folder's name, until its log is deleted. */
    private final Map<TopicPartition, Slot> holders = new HashMap<>();
    /** Who gets it then. */
    private final Map<TopicPartition, Slot> waiting = new HashMap<>();
    /** Whose logs cannot be used. */
    private final Set<PartitionId> broken = new LinkedHashSet<>();

    private Runnable onNameTaken = () -> {};
    private Runnable onChange = () -> {};
    private Replica self = Replica.NONE;
    private int opening;

    /**
     * Begins without a registration.
     *
     * @param brokerId this broker
     * @param calls continues calls on the conductor
     * @param logs opens logs
     * @param lanes of this broker
     * @param failures who is told of failures
     * @param observer receives changes of leadership
     */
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

    /**
     * Sets what is done when a replica cannot be opened since one of another topic has its name: this broker has missed
     * a deletion.
     *
     * @param action run on the conductor, maybe once for each replica
     */
    void onNameTaken(Runnable action) {
        onNameTaken = action;
    }

    /** Sets what runs when the state or the topic of one of this broker's replicas changes. */
    void onChange(Runnable action) {
        onChange = action;
    }

    /**
     * A new life began. Roles are given by the records that are told from now on.
     *
     * @param current this broker in its new incarnation
     */
    void registered(Replica current) {
        self = current;
        slots.values().forEach(slot -> slot.isWanted = false);
    }

    /** The life is over; the lane was fenced. */
    void lost() {
        self = Replica.NONE;
    }

    /**
     * This broker in its current life.
     *
     * @return {@link Replica#NONE} between two lives
     */
    Replica self() {
        return self;
    }

    /**
     * Takes the newest known record of a partition.
     *
     * @param record the record
     */
    void apply(VersionedRecord record) {
        Slot slot = slots.get(record.id());
        if (slot == null) {
            if (!record.state().isReplica(brokerId)) {
                return;
            }
            slot = new Slot(record);
            slots.put(record.id(), slot);
            onChange.run();
        } else if (record.state().isNewerThan(slot.record.state())) {
            onChange.run();
        }
        slot.record = record;
        if (self.isNone()) {
            return;
        }
        slot.isWanted = true;
        if (broken.contains(record.id())) {
            return;
        }
        if (slot.handle != null) {
            say(slot);
            save(slot);
        } else if (!slot.isOpening) {
            open(slot);
        }
    }

    /**
     * Takes the newest known value of a topic. One that was taken before changes nothing.
     *
     * @param topic the topic
     */
    void configured(TopicState topic) {
        if (topic.equals(topics.put(topic.topicId(), topic))) {
            return;
        }
        for (Slot slot : slots.values()) {
            if (!slot.record.id().topicId().equals(topic.topicId())) {
                continue;
            }
            onChange.run();
            if (slot.handle != null) {
                logs.configure(slot.topicPartition(), topic.config());
                save(slot);
            }
        }
    }

    private TopicState topicOf(Slot slot) {
        return topics.getOrDefault(slot.record.id().topicId(), slot.record.topic());
    }

    private void save(Slot slot) {
        ReplicaMetadata seen = new ReplicaMetadata(topicOf(slot), slot.record.state());
        ReplicaMetadata next = slot.saved == null ? seen : slot.saved.updatedBy(seen);
        if (!next.equals(slot.saved)) {
            slot.saved = next;
            logs.save(slot.topicPartition(), next);
        }
    }

    /**
     * A topic was deleted: its replicas leave the lane, and their logs go. Who gets the name next waits for that.
     *
     * @param topicId the topic
     */
    void deleted(UUID topicId) {
        topics.remove(topicId);
        List<Slot> gone = slots.values().stream()
                .filter(slot -> slot.record.id().topicId().equals(topicId))
                .toList();
        gone.forEach(this::doom);
    }

    /**
     * Where the log of a replica ends.
     *
     * @param id the partition
     * @return {@link LogEnd#DAMAGED} if opening it again does not help; empty if this broker has no replica, or its log
     *     is not open or has failed
     */
    Optional<LogEnd> logEnd(PartitionId id) {
        Slot slot = slots.get(id);
        if (slot != null && slot.isCorrupt && broken.contains(id)) {
            return Optional.of(LogEnd.DAMAGED);
        }
        LogHandle handle = slot == null || broken.contains(id) ? null : slot.handle;
        return handle == null || handle.log().isFailed()
                ? Optional.empty()
                : Optional.of(new LogEnd(
                        new LogEpochs(handle.log()).lastBatchEpoch(),
                        handle.log().logEndOffset()));
    }

    /**
     * Whether the newest known record took a replica away from this broker, whose log is still there.
     *
     * @param id the partition
     * @return true until {@link #leave}, or until a record gives it back
     */
    boolean hasLeft(PartitionId id) {
        Slot slot = slots.get(id);
        return slot != null && !slot.record.state().isReplica(brokerId);
    }

    /**
     * A replica was moved away for certain: it leaves the lane, and its log goes. If a record gives it back to this
     * broker later, it begins with an empty log once the old one is gone.
     *
     * @param id the partition
     * @param proof the stored record, read linearizably, that does not name this broker
     * @return false if a record that is known and newer than the proof says something else, or there is no replica
     */
    boolean leave(PartitionId id, PartitionState proof) {
        Slot slot = slots.get(id);
        if (slot == null
                || proof.isReplica(brokerId)
                || slot.record.state().isReplica(brokerId)
                || slot.record.state().isNewerThan(proof)) {
            return false;
        }
        // One that was never opened may have a folder of an earlier life.
        holders.putIfAbsent(slot.topicPartition(), slot);
        doom(slot);
        return true;
    }

    /**
     * The log of a replica failed while it was used; the lane has taken its role away.
     *
     * @param id the partition
     * @param cause why
     */
    void logFailed(PartitionId id, Throwable cause) {
        Slot slot = slots.get(id);
        if (slot != null && slot.handle != null && broken.add(id)) {
            slot.failedIn = self.incarnation();
            slot.isCorrupt = isCorruption(cause);
            observer.notLeading(id);
        }
    }

    private static boolean isCorruption(@Nullable Throwable cause) {
        Throwable each = cause;
        while (each != null && !(each instanceof CorruptLogException)) {
            each = each.getCause();
        }
        return each != null;
    }

    /**
     * The replicas whose logs cannot be used, until {@link #reopen}.
     *
     * @return a copy, in the order in which they failed
     */
    List<PartitionId> broken() {
        return broken.isEmpty() ? List.of() : List.copyOf(broken);
    }

    /**
     * The life in which a log failed while it was used.
     *
     * @param id the partition
     * @return the incarnation, -1 if the log could not even be opened
     */
    long failedIn(PartitionId id) {
        Slot slot = slots.get(id);
        return slot == null ? -1 : slot.failedIn;
    }

    /**
     * Whether bytes are damaged which a broken log had, so that opening it again does not bring them back.
     *
     * @param id the partition
     * @return false if it failed for another reason
     */
    boolean isCorrupt(PartitionId id) {
        Slot slot = slots.get(id);
        return slot != null && slot.isCorrupt;
    }

    /**
     * Tries a broken log again: it is closed, and opened with its recovery; then the replica has the role that the
     * newest record gives to it. If that fails, it is broken again.
     *
     * @param id the partition
     */
    void reopen(PartitionId id) {
        Slot slot = slots.get(id);
        if (slot != null && broken.remove(id)) {
            TopicPartition name = slot.topicPartition();
            restart(slot, slot.handle == null ? null : () -> logs.close(name));
        }
    }

    /**
     * Gives a damaged log up, of which others have everything: its folder is set aside, and an empty log takes its
     * place, which the leader fills.
     *
     * @param id the partition
     */
    void renew(PartitionId id) {
        Slot slot = slots.get(id);
        if (slot != null && broken.remove(id)) {
            UUID topicId = slot.record.id().topicId();
            // What an election has lost may be in a damaged log only.
            boolean isReplaced = slot.record.state().loss().isNone();
            restart(slot, () -> logs.setAside(slot.topicPartition(), topicId, isReplaced));
        }
    }

    /** Opens a log once its lane has let go of it, and something was done about what is there. */
    private void restart(Slot slot, @Nullable Supplier<CompletionStage<?>> before) {
        slot.failedIn = -1;
        slot.isCorrupt = false;
        if (before == null) {
            open(slot);
            return;
        }
        // Nobody else may delete or open it before it is opened.
        slot.isOpening = true;
        slot.handle = null;
        slot.isHandedOver = false;
        PartitionId id = slot.record.id();
        CompletableFuture<Void> released = new CompletableFuture<>();
        lanes.tell(id, lane -> lane.release(id, () -> released.complete(null)));
        // Whatever became of it, opening it tells.
        calls.then(released.thenCompose(done -> before.get()), done -> open(slot), failure -> open(slot));
    }

    private void doom(Slot slot) {
        onChange.run();
        slots.remove(slot.record.id());
        broken.remove(slot.record.id());
        waiting.remove(slot.topicPartition(), slot);
        slot.isDoomed = true;
        observer.notLeading(slot.record.id());
        if (holders.get(slot.topicPartition()) == slot && !slot.isOpening) {
            release(slot);
        }
    }

    /**
     * Whether this broker has, or is about to have, a log.
     *
     * @param topicPartition names it
     * @param topicId of its topic
     * @return true if a record gives this replica to this broker, or the log is being deleted
     */
    boolean has(TopicPartition topicPartition, UUID topicId) {
        Slot holder = holders.get(topicPartition);
        return slots.containsKey(new PartitionId(topicId, topicPartition.partition()))
                || (holder != null && holder.record.id().topicId().equals(topicId));
    }

    /**
     * Whether every wanted replica is open and handed over.
     *
     * @return false while logs are being opened or the lane has no room
     */
    boolean isSettled() {
        return opening == 0 && lanes.waiting() == 0;
    }

    private void open(Slot slot) {
        TopicPartition name = slot.topicPartition();
        Slot holder = holders.putIfAbsent(name, slot);
        if (holder != null && holder != slot) {
            waiting.put(name, slot);
            if (!holder.isDoomed) {
                onNameTaken.run();
            }
            return;
        }
        slot.isOpening = true;
        opening++;
        calls.then(
                logs.open(name, slot.record.id().topicId()),
                handle -> {
                    opening--;
                    slot.isOpening = false;
                    slot.handle = handle;
                    logs.configure(name, topicOf(slot).config());
                    slot.saved = null;
                    save(slot);
                    if (slot.isDoomed) {
                        release(slot);
                    } else if (slot.isWanted && !self.isNone()) {
                        say(slot);
                    }
                },
                failure -> {
                    opening--;
                    slot.isOpening = false;
                    if (slot.isDoomed) {
                        release(slot);
                    } else {
                        broken.add(slot.record.id());
                        slot.isCorrupt = isCorruption(failure);
                        failures.openFailed(name, failure);
                    }
                });
    }

    private void release(Slot slot) {
        CompletableFuture<Void> released = new CompletableFuture<>();
        PartitionId id = slot.record.id();
        lanes.tell(id, lane -> lane.release(id, () -> released.complete(null)));
        calls.then(released, done -> delete(slot), unused -> {});
    }

    private void delete(Slot slot) {
        TopicPartition name = slot.topicPartition();
        calls.then(logs.delete(name, slot.record.id().topicId()), existed -> left(name), failure -> {
            failures.deleteFailed(name, failure);
            left(name);
        });
    }

    private void left(TopicPartition name) {
        holders.remove(name);
        Slot next = waiting.remove(name);
        if (next != null && next.isWanted && !next.isDoomed) {
            open(next);
        }
    }

    private void say(Slot slot) {
        if (slot.isSaying) {
            return;
        }
        slot.isSaying = true;
        lanes.tell(slot.record.id(), lane -> {
            if (self.isNone() || slot.isDoomed) {
                slot.isSaying = false;
                return true;
            }
            VersionedRecord newest = slot.record;
            PartitionState state = newest.state();
            LogHandle log = slot.isHandedOver ? null : slot.handle;
            if (!lane.applyState(new PartitionAssignment(slot.topicPartition(), newest.id(), state, log, self))) {
                return false;
            }
            slot.isHandedOver = true;
            slot.isSaying = false;
            if (state.leader().equals(self) && slot.handle != null && !broken.contains(newest.id())) {
                observer.leading(newest.id(), newest.topic().name(), state.leaderEpoch());
            } else {
                observer.notLeading(newest.id());
            }
            return true;
        });
    }

    /** One replica of this broker. */
    private static final class Slot {
        private VersionedRecord record;
        private @Nullable LogHandle handle;
        private @Nullable ReplicaMetadata saved;
        private boolean isOpening;
        private boolean isHandedOver;
        private boolean isSaying;
        private boolean isWanted;
        private boolean isDoomed;
        /** See {@link #failedIn(PartitionId)}. */
        private long failedIn = -1;
        /** See {@link #isCorrupt(PartitionId)}. */
        private boolean isCorrupt;

        private Slot(VersionedRecord record) {
            this.record = record;
        }

        private TopicPartition topicPartition() {
            return new TopicPartition(record.topic().name(), record.id().partition());
        }
    }
}
