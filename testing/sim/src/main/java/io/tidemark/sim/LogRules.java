package io.tidemark.sim;

import io.tidemark.pipeline.LaneView.ReplicaView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Checks each change to a log against its previous contents (D-01, D-07, D-10, D-11, I-09, K-01). */
final class LogRules {
    private final SimCluster cluster;
    private final Oracle oracle;
    private boolean sessionsEndedEarly;

    LogRules(SimCluster cluster, Oracle oracle) {
        this.cluster = cluster;
        this.oracle = oracle;
    }

    /** Called when sessions may expire earlier than their brokers expect. */
    void onSessionsEnded() {
        sessionsEndedEarly = true;
    }

    boolean haveSessionsEndedEarly() {
        return sessionsEndedEarly;
    }

    /** Checks that no recovery point exceeds the flushed offset (D-07), because recovery trusts everything below it. */
    void checkRecoveryPoints(SimBroker broker) {
        Map<String, Long> points = broker.recoveryPoints();
        for (Mirror mirror : oracle.mirrors(broker.id)) {
            long point = points.getOrDefault(SimClient.TOPIC + "-" + mirror.partition, 0L);
            long flushed = mirror.log == null ? point : Math.max(mirror.flushed, mirror.log.flushedOffset());
            // Recovery flushes the log even if opening then fails, so check the disk itself.
            SeenBatch missing =
                    mirror.mayLackUnflushed || mirror.released || point <= flushed ? null : missing(mirror, point);
            if (missing != null) {
                throw new SimViolation(
                        "D-07",
                        "a recovery point is above the flushed offset: broker=" + broker.id + ", partition="
                                + mirror.partition + ", recoveryPoint=" + point + ", flushed=" + flushed + ", missing="
                                + missing);
            }
        }
    }

    /** Checks that everything reported as flushed would survive a power failure (D-01). */
    void checkFlushed(Mirror mirror) {
        if (mirror.log == null || mirror.lost || mirror.mayLackUnflushed || mirror.released || mirror.rotten != null) {
            return;
        }
        SeenBatch missing = missing(mirror, mirror.flushed);
        if (missing != null) {
            throw new SimViolation(
                    "D-01",
                    "the disk lacks what is reported as flushed: broker=" + mirror.broker + ", partition="
                            + mirror.partition + ", flushed=" + mirror.flushed + ", missing=" + missing);
        }
    }

    /** Returns the first batch below the offset that a power failure could lose, or null. */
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
        boolean isReopened = mirror.log != view.log();
        if (isReopened || truncations != mirror.truncations) {
            mirror.stored.forget();
        }
        if (isReopened) {
            reopen(model, mirror, view);
        } else if (view.logEndOffset() < mirror.end()
                || view.logStartOffset() < mirror.start
                || (truncations != mirror.truncations && !mirror.isTailOf(view))) {
            truncate(model, mirror, view);
        }
        retain(model, mirror, view);
        if (!isReopened && view.log().isFailed() && truncations != mirror.truncations) {
            // A truncation has failed after it cut the files, so the log still reports its old end.
            return;
        }
        mirror.truncations = truncations;
        mirror.flushed = view.log().flushedOffset();
        append(model, mirror, view);
    }

    /** Retention may delete only committed records (D-10). */
    private void retain(PartitionModel model, Mirror mirror, ReplicaView view) {
        if (view.logStartOffset() > mirror.start) {
            if (view.logStartOffset() > model.committedEnd()) {
                throw new SimViolation(
                        "D-10",
                        "uncommitted records were deleted: committedEnd=" + model.committedEnd() + ", "
                                + mirror.text(view));
            }
            mirror.deleteBelow(view.logStartOffset());
            oracle.sometimes().reached(Sometimes.DELETED_BY_RETENTION);
        }
    }

    /** A follower may have acknowledged batches that it appended in the step in which its log failed. */
    void appendBeforeFailure(PartitionModel model, Mirror mirror, ReplicaView view) {
        if (mirror.log == view.log()
                && LogProbe.truncations(view.log()) == mirror.truncations
                && !mirror.mayLackUnflushed) {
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
     * Checks that a leader without a session appends nothing after its successor is elected (K-01). Skipped if sessions
     * expired early, which a broker cannot detect.
     */
    private void checkLease(PartitionModel model, Mirror mirror, ReplicaView view, SeenBatch batch) {
        SeenRecord record = model.record;
        boolean isDeposed = record != null && record.leaderEpoch() > view.leaderEpoch();
        // With CONTINUE_ACKS_ALL it may append, but not acknowledge. The history checks that.
        if (isDeposed
                && !cluster.world().parameters().continues()
                && !sessionsEndedEarly
                && !isRegistered(mirror.broker, view.incarnation())) {
            throw new SimViolation(
                    "K-01",
                    "a leader without a session appended a record after the next was elected: partition="
                            + model.partition + ", leaderEpoch=" + view.leaderEpoch() + ", incarnation="
                            + view.incarnation() + ", batch=" + batch + ", record=" + record);
        }
    }

    private boolean isRegistered(int broker, long incarnation) {
        SeenBroker process = oracle.registered().get(broker);
        return process != null && process.incarnation() == incarnation;
    }

    /** Checks that a reopened log has what the previous process left, except for permitted losses. */
    private void reopen(PartitionModel model, Mirror mirror, ReplicaView view) {
        retain(model, mirror, view);
        boolean isRotten = mirror.rotten != null;
        List<SeenBatch> found = mirror.withoutRot(mirror.stored.read(view.logStartOffset(), view.logEndOffset()));
        List<SeenBatch> before = new ArrayList<>(mirror.batches);
        boolean mayLose = mirror.lost || mirror.mayLackUnflushed || mirror.released || isRotten;
        if (!mayLose && mirror.log != null) {
            for (int i = 0; i < before.size(); i++) {
                if (i >= found.size() || !found.get(i).isSameAs(before.get(i))) {
                    throw new SimViolation(
                            "D-01",
                            "broker " + mirror.broker + " lost a batch across a restart:"
                                    + " partition=" + model.partition + ", lost=" + before.get(i) + ", logEnd="
                                    + view.logEndOffset());
                }
            }
        }
        boolean isKnown = mirror.log != null && !mirror.mayLackUnflushed && !mirror.released;
        for (int i = 0; isKnown && i < found.size(); i++) {
            SeenBatch batch = found.get(i);
            boolean isNew = view.role().equals("LEADER") && batch.epoch() == view.leaderEpoch();
            if (!isNew && (i >= before.size() || !batch.isSameAs(before.get(i)))) {
                throw new SimViolation(
                        "D-11",
                        "removed records reappeared after a restart: broker=" + mirror.broker
                                + ", partition=" + model.partition + ", found=" + batch + ", before="
                                + (i < before.size() ? before.get(i) : "none"));
            }
        }
        boolean mayLack = (mirror.lost || mirror.mayLackUnflushed) && !isRotten;
        for (int i = 0; mayLack && !mirror.released && i < before.size(); i++) {
            SeenBatch fsynced = before.get(i);
            if (fsynced.next() <= mirror.flushed
                    && (i >= found.size() || !found.get(i).isSameAs(fsynced))) {
                throw new SimViolation(
                        "D-01",
                        "flushed records were lost: broker=" + mirror.broker
                                + ", partition="
                                + model.partition + ", lost=" + fsynced + ", flushed=" + mirror.flushed + ", found="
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
        mirror.isOpen = true;
        mirror.lost = false;
        mirror.mayLackUnflushed = false;
        mirror.threatened = false;
        // A log opened after its reassignment was cancelled may be deleted at any time.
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
