package io.tidemark.sim;

import io.tidemark.pipeline.LaneView.ReplicaView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What a log may take, keep and lose, against what it had before (D-01, D-07, D-10, D-11, I-09, K-01). */
final class LogRules {
    private final SimCluster cluster;
    private final Oracle oracle;
    private boolean sessionsEndedEarly;

    LogRules(SimCluster cluster, Oracle oracle) {
        this.cluster = cluster;
        this.oracle = oracle;
    }

    /** The service ends sessions whose time is not over. */
    void onSessionsEnded() {
        sessionsEndedEarly = true;
    }

    /** No log is said to be durable beyond what was forced (D-07): recovery looks at nothing below. */
    void checkRecoveryPoints(SimBroker broker) {
        Map<String, Long> points = broker.recoveryPoints();
        for (Mirror mirror : oracle.mirrors(broker.id)) {
            long point = points.getOrDefault(SimClient.TOPIC + "-" + mirror.partition, 0L);
            long flushed = mirror.log == null ? point : Math.max(mirror.flushed, mirror.log.flushedOffset());
            // A recovery forces what it finds, also if the log cannot be opened after it: then the disk must have it.
            SeenBatch missing = mirror.damaged || mirror.released || point <= flushed ? null : missing(mirror, point);
            if (missing != null) {
                throw new SimViolation(
                        "D-07",
                        "a recovery point is above what was forced: broker=" + broker.id + ", partition="
                                + mirror.partition + ", recoveryPoint=" + point + ", flushed=" + flushed + ", missing="
                                + missing);
            }
        }
    }

    /** A power failure now would leave everything that the log says was forced (D-01). */
    void checkForced(Mirror mirror) {
        if (mirror.log == null || mirror.lost || mirror.damaged || mirror.released || mirror.rotten != null) {
            return;
        }
        SeenBatch missing = missing(mirror, mirror.flushed);
        if (missing != null) {
            throw new SimViolation(
                    "D-01",
                    "the disk lacks what is said to be forced: broker=" + mirror.broker + ", partition="
                            + mirror.partition + ", flushed=" + mirror.flushed + ", missing=" + missing);
        }
    }

    /** The first batch below an offset that a power failure now might take; null if there is none. */
    private @Nullable SeenBatch missing(Mirror mirror, long toOffset) {
        List<SeenBatch> durable = cluster.broker(mirror.broker).durable(mirror.partition, mirror.start, toOffset);
        for (int i = 0; i < mirror.batches.size(); i++) {
            SeenBatch batch = mirror.batches.get(i);
            if (batch.next() <= toOffset
                    && (i >= durable.size() || !durable.get(i).isSameAs(batch))) {
                return batch;
            }
        }
        return null;
    }

    void synchronize(PartitionModel model, Mirror mirror, ReplicaView view) {
        long truncations = LogProbe.truncations(view.log());
        if (mirror.log != view.log() || truncations != mirror.truncations) {
            mirror.stored.forget();
        }
        if (mirror.log != view.log()) {
            reopen(model, mirror, view);
        } else if (view.logEndOffset() < mirror.end()
                || view.logStartOffset() < mirror.start
                || (truncations != mirror.truncations && !mirror.isTailOf(view))) {
            truncate(model, mirror, view);
        }
        retain(model, mirror, view);
        mirror.truncations = truncations;
        mirror.flushed = view.log().flushedOffset();
        append(model, mirror, view);
    }

    /** The beginning of a log may go when it is committed, and not before (D-10). */
    private void retain(PartitionModel model, Mirror mirror, ReplicaView view) {
        if (view.logStartOffset() > mirror.start) {
            if (view.logStartOffset() > model.committedEnd()) {
                throw new SimViolation(
                        "D-10",
                        "deleted what is not committed: committedEnd=" + model.committedEnd() + ", "
                                + mirror.text(view));
            }
            mirror.deleteBelow(view.logStartOffset());
            oracle.sometimes().reached(Sometimes.DELETED_BY_RETENTION);
        }
    }

    /** A follower may have told its leader of batches that it appended in the step in which its log failed. */
    void appendBeforeFailure(PartitionModel model, Mirror mirror, ReplicaView view) {
        if (mirror.log == view.log() && LogProbe.truncations(view.log()) == mirror.truncations && !mirror.damaged) {
            append(model, mirror, view);
        }
    }

    void append(PartitionModel model, Mirror mirror, ReplicaView view) {
        if (view.logEndOffset() > mirror.end()) {
            boolean leads = view.role().equals("LEADER");
            for (SeenBatch batch : mirror.stored.readNew(mirror.end(), view.logEndOffset())) {
                model.link(mirror, batch);
                if (leads && mirror.role.equals("LEADER") && batch.epoch() == view.leaderEpoch()) {
                    model.leads(batch.epoch(), mirror.process(view));
                    checkLease(model, mirror, view, batch);
                }
            }
        }
    }

    /**
     * A leader whose session is over takes nothing once another one may lead (K-01). Not where the service ended
     * sessions before their time: nobody can know that.
     */
    private void checkLease(PartitionModel model, Mirror mirror, ReplicaView view, SeenBatch batch) {
        SeenRecord record = model.record;
        boolean isDeposed = record != null && record.leaderEpoch() > view.leaderEpoch();
        // Who goes on without a session may take what no acknowledgement will follow; the history tells if one did.
        if (isDeposed
                && !cluster.world().knobs().continues()
                && !sessionsEndedEarly
                && !isRegistered(mirror.broker, view.incarnation())) {
            throw new SimViolation(
                    "K-01",
                    "a leader without a session took a record after the next was elected: partition="
                            + model.partition + ", leaderEpoch=" + view.leaderEpoch() + ", incarnation="
                            + view.incarnation() + ", batch=" + batch + ", record=" + record);
        }
    }

    private boolean isRegistered(int broker, long incarnation) {
        SeenBroker life = oracle.registered().get(broker);
        return life != null && life.incarnation() == incarnation;
    }

    /** A process opened its log: what was there when the last one ended must be there, unless it may be lost. */
    private void reopen(PartitionModel model, Mirror mirror, ReplicaView view) {
        retain(model, mirror, view);
        boolean isRotten = mirror.rotten != null;
        List<SeenBatch> found = mirror.withoutRot(mirror.stored.read(view.logStartOffset(), view.logEndOffset()));
        List<SeenBatch> before = new ArrayList<>(mirror.batches);
        boolean mayLose = mirror.lost || mirror.damaged || mirror.released || isRotten;
        if (!mayLose && mirror.log != null) {
            for (int i = 0; i < before.size(); i++) {
                if (i >= found.size() || !found.get(i).isSameAs(before.get(i))) {
                    throw new SimViolation(
                            "D-01",
                            "broker " + mirror.broker + " lost a batch by the end of its process:"
                                    + " partition=" + model.partition + ", lost=" + before.get(i) + ", logEnd="
                                    + view.logEndOffset());
                }
            }
        }
        boolean isKnown = mirror.log != null && !mirror.damaged && !mirror.released;
        for (int i = 0; isKnown && i < found.size(); i++) {
            SeenBatch batch = found.get(i);
            boolean isNew = view.role().equals("LEADER") && batch.epoch() == view.leaderEpoch();
            if (!isNew && (i >= before.size() || !batch.isSameAs(before.get(i)))) {
                throw new SimViolation(
                        "D-11",
                        "something came back that was not there when the process ended: broker=" + mirror.broker
                                + ", partition=" + model.partition + ", found=" + batch + ", before="
                                + (i < before.size() ? before.get(i) : "none"));
            }
        }
        boolean mayLack = (mirror.lost || mirror.damaged) && !isRotten;
        for (int i = 0; mayLack && !mirror.released && i < before.size(); i++) {
            SeenBatch forced = before.get(i);
            if (forced.next() <= mirror.flushed
                    && (i >= found.size() || !found.get(i).isSameAs(forced))) {
                throw new SimViolation(
                        "D-01",
                        "a failure of the power, the disk or the process took what was forced: broker=" + mirror.broker
                                + ", partition="
                                + model.partition + ", lost=" + forced + ", flushed=" + mirror.flushed + ", found="
                                + (i < found.size() ? found.get(i) : "none") + ", logStart="
                                + view.logStartOffset() + ", logEnd=" + view.logEndOffset() + ", start="
                                + mirror.start + ", end=" + mirror.end());
            }
        }
        if (mirror.lost && found.size() < before.size()) {
            oracle.sometimes().reached("power failure lost records");
        }
        mirror.batches.clear();
        mirror.verifiedEnd = 0;
        mirror.start = view.logStartOffset();
        mirror.log = view.log();
        mirror.lost = false;
        mirror.damaged = false;
        mirror.threatened = false;
        // A log that is opened late, when a move was cancelled already, may be deleted at any time from now on.
        mirror.released = model.record != null && !model.record.isHolder(mirror.broker);
        mirror.role = "NONE";
        mirror.epoch = -1;
        mirror.highWatermark = 0;
        found.forEach(batch -> model.link(mirror, batch));
    }

    private void truncate(PartitionModel model, Mirror mirror, ReplicaView view) {
        boolean keepsLeading =
                mirror.role.equals("LEADER") && view.role().equals("LEADER") && mirror.epoch == view.leaderEpoch();
        if (keepsLeading) {
            throw new SimViolation(
                    "I-09",
                    "a leader truncated: partition=" + model.partition + ", broker=" + mirror.broker + ", from="
                            + mirror.end() + ", to=" + view.logEndOffset());
        }
        oracle.sometimes().reached("truncation");
        int lastEpoch = mirror.lastEpoch();
        int epochs = 0;
        while (!mirror.batches.isEmpty() && !mirror.isTailOf(view)) {
            SeenBatch removed = mirror.removeLast();
            if (model.isCommitted(removed)) {
                throw new SimViolation(
                        "I-09",
                        "a committed batch was truncated: partition=" + model.partition
                                + ", broker=" + mirror.broker + ", batch=" + removed + ", committedEnd="
                                + model.committedEnd() + ", now=" + mirror.text(view) + ", there="
                                + mirror.stored.find(
                                        Math.min(removed.base(), view.logEndOffset()),
                                        Math.min(removed.next(), view.logEndOffset())));
            }
            if (removed.epoch() != lastEpoch) {
                lastEpoch = removed.epoch();
                epochs++;
            }
        }
        if (mirror.batches.isEmpty()) {
            mirror.start = view.logStartOffset();
        }
        if (epochs > 0) {
            oracle.sometimes().reached(Sometimes.TWO_EPOCHS_CUT);
        }
    }
}
