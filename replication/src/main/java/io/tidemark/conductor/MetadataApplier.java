package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.StateReader;
import io.tidemark.conductor.cluster.VersionedRecord;
import io.tidemark.controller.TopicState;
import io.tidemark.partition.PartitionId;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Brings what this broker hears of partitions and topics to where it counts: the view, the roles, the disk. It hears of
 * it from the controller; when it begins a life, when it has heard nothing for a while, or when something does not fit,
 * it reads all of it. Deletions always come before records, so that a name is free for whoever has it next. Owned by
 * the conductor.
 */
final class MetadataApplier {
    private final ClusterView view;
    private final StateReader reader;
    private final RoleDriver roles;
    private final StrayLogReconciler strays;
    private final MovedReplicas moved;
    private final FailedReplicas broken;
    private final ConductorEventLogger log;
    private final ControllerSilence silence = new ControllerSilence();
    /** Topics of which the present controller has told. */
    private final Set<UUID> told = new HashSet<>();

    /** The controller epoch in which it did. */
    private long toldIn;

    private boolean isRead;

    /**
     * What sees to replicas that have no role, though there is a log.
     *
     * @param moved ends those that were moved away
     * @param broken brings those back whose logs failed
     */
    record Ends(MovedReplicas moved, FailedReplicas broken) {}

    /**
     * Knows nothing yet.
     *
     * @param view where it is kept
     * @param reader reads all of it
     * @param roles of this broker
     * @param strays compares the disk with it
     * @param ends what sees to replicas that were moved away, and to those whose logs failed
     * @param log of this broker
     */
    MetadataApplier(ClusterView view, StateReader reader, RoleDriver roles, StrayLogReconciler strays, Ends ends, ConductorEventLogger log) {
        this.view = view;
        this.reader = reader;
        this.roles = roles;
        this.strays = strays;
        this.moved = ends.moved();
        this.broken = ends.broken();
        this.log = log;
        broken.onRecord(this::recordSeen);
    }

    /**
     * Begins to listen for a controller.
     *
     * @param nowNs now
     */
    void begin(long nowNs) {
        silence.heard(nowNs);
    }

    /**
     * Takes what the controller sent. If it does not know a topic that is known here, that may have been deleted by a
     * controller that died before it told anybody: then everything is read.
     *
     * @param records records, maybe none
     * @param deleted ids of deleted topics, maybe none
     * @param isAll whether it has told of all topics now that it knows
     * @param nowNs now
     */
    void heard(List<VersionedRecord> records, List<UUID> deleted, boolean isAll, long nowNs) {
        silence.heard(nowNs);
        deleted(deleted);
        if (toldIn != view.controllerEpoch()) {
            toldIn = view.controllerEpoch();
            told.clear();
        }
        records.forEach(record -> told.add(record.id().topicId()));
        records.forEach(this::recordSeen);
        if (isAll && !view.topics().stream().allMatch(topic -> told.contains(topic.topicId()))) {
            readAgain();
        }
    }

    /**
     * Takes a record.
     *
     * @param record the record, maybe not newer than the known one
     */
    void recordSeen(VersionedRecord record) {
        VersionedRecord before = view.record(record.id());
        if (view.apply(record)) {
            log.recordLearnt(before, record);
            apply(record);
        }
        configured(record.topic());
    }

    private void apply(VersionedRecord record) {
        roles.apply(record);
        if (roles.hasLeft(record.id())) {
            moved.left(record);
        }
    }

    /**
     * Takes a topic, whose configuration may be another one.
     *
     * @param topic the topic, maybe not newer than the known one
     */
    void configured(TopicState topic) {
        view.apply(topic);
        TopicState newest = view.topic(topic.topicId());
        if (newest != null) {
            roles.configured(newest);
        }
    }

    /**
     * Takes the news that topics are deleted.
     *
     * @param topicIds their ids, maybe known before
     */
    void deleted(Collection<UUID> topicIds) {
        for (UUID topicId : topicIds) {
            if (view.delete(topicId)) {
                roles.deleted(topicId);
            }
        }
    }

    /**
     * The log of a replica failed while it was used.
     *
     * @param id the partition
     * @param cause why
     */
    void logFailed(PartitionId id, Throwable cause) {
        roles.logFailed(id, cause);
        log.logFailed(view.nameOf(id), cause);
    }

    /** Reads everything, and compares the disk with it. */
    void read() {
        reader.read((records, deleted) -> {
            isRead = true;
            deleted(deleted);
            for (VersionedRecord record : records) {
                view.apply(record);
                VersionedRecord newest = view.record(record.id());
                if (newest != null) {
                    apply(newest);
                    configured(record.topic());
                }
            }
            strays.compare(Set.copyOf(deleted));
        });
    }

    /** Reads everything unless that is under way: something was missed. */
    void readAgain() {
        if (!reader.isReading()) {
            read();
        }
    }

    /**
     * Reads everything after a long silence, and sees to what was moved away or has failed.
     *
     * @param nowNs now
     * @return count of things done
     */
    int tick(long nowNs) {
        log.brokenReplicas(roles.broken().size());
        int count = moved.tick(nowNs) + broken.tick(nowNs);
        if (isRead && silence.isOver(nowNs)) {
            read();
            count++;
        }
        return count;
    }

    /**
     * Whether everything was read once.
     *
     * @return true from then on
     */
    boolean isRead() {
        return isRead;
    }

    /** Gives up what is being read. */
    void close() {
        reader.close();
    }
}
