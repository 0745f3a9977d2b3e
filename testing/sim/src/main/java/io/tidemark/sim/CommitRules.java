package io.tidemark.sim;

import io.tidemark.pipeline.LaneView.ReplicaView;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Checks every high watermark (I-01, I-08, I-11, I-13). */
final class CommitRules {
    private final SimCluster cluster;
    private final Oracle oracle;
    private final LogRules logs;
    private final HandoverRules handovers;
    /** Commits checked on FSYNCED topics. The disks are inspected after the 16th, 32nd, 64th and so on. */
    private int fsyncedCommits;

    private int nextLook = 16;

    CommitRules(SimCluster cluster, Oracle oracle, LogRules logs) {
        this.cluster = cluster;
        this.oracle = oracle;
        this.logs = logs;
        this.handovers = new HandoverRules(cluster, oracle);
    }

    private void trace(String text) {
        cluster.world().trace().line(text);
    }

    /**
     * A commit made in the step in which the log failed still counts, even if the replica became leader in that step.
     */
    void checkFailed(PartitionModel model, Mirror mirror, ReplicaView view) {
        SeenRecord record = model.record;
        boolean becameLeader = record != null
                && record.leaderEpoch() == view.leaderEpoch()
                && record.leader().equals(new SeenRecord.Member(mirror.broker, view.incarnation()));
        if ((mirror.role.equals("LEADER") || becameLeader) && mirror.log == view.log()) {
            logs.append(model, mirror, view);
            if (view.highWatermark() > model.committedEnd()) {
                int epoch = becameLeader ? view.leaderEpoch() : mirror.epoch;
                justify(model, epoch, mirror, view);
                model.commit(mirror, view.highWatermark(), epoch);
                oracle.checkCandidates(model);
            }
        } else {
            logs.appendBeforeFailure(model, mirror, view);
        }
        mirror.corrupt(view.log());
        mirror.role = "NONE";
    }

    void check(PartitionModel model, Mirror mirror, ReplicaView view) {
        long highWatermark = view.highWatermark();
        if (highWatermark < view.logStartOffset() || highWatermark > view.logEndOffset()) {
            throw new SimViolation("I-08", "the high watermark lies outside the log: " + mirror.text(view));
        }
        checkForward(mirror, view);
        boolean leads = view.role().equals("LEADER");
        boolean entered = view.leaderEpoch() != mirror.epoch || !view.role().equals(mirror.role);
        if (leads && entered) {
            model.leads(view.leaderEpoch(), mirror.process(view));
            model.begin(view.leaderEpoch(), view.epochStartOffset());
            if (model.awaitsLoss()) {
                lose(model, mirror, view.leaderEpoch());
            }
            model.compare(mirror, model.committedUpTo(view.leaderEpoch()), "I-01");
            trace("broker " + mirror.broker + " leads " + model.partition + ": " + mirror.text(view));
        }
        if (leads && !entered && highWatermark < mirror.highWatermark) {
            throw new SimViolation(
                    "I-13",
                    "a leader's high watermark decreased from " + mirror.highWatermark + ": " + mirror.text(view));
        }
        // A stalled leader that has missed an unclean election still exposes the lost records.
        boolean leadsNow = leads && !model.isBeforeLoss(view.leaderEpoch());
        mirror.outdated = mirror.outdated && !leadsNow && !model.agrees(mirror, highWatermark);
        if (mirror.outdated && mirror.role.equals("LEADER") && highWatermark > mirror.highWatermark) {
            model.onLateCommit(mirror, highWatermark);
        }
        if (highWatermark > model.committedEnd() && !mirror.outdated) {
            // The replica may have lost leadership during this step, or both gained and lost it.
            boolean hasLed = leads || mirror.role.equals("LEADER");
            SeenRecord elected = hasLed ? null : model.electing(mirror.broker);
            if (!hasLed && (elected == null || !view.role().equals("NONE"))) {
                throw new SimViolation(
                        "I-08",
                        "a follower's high watermark is above every leader's: committedEnd=" + model.committedEnd()
                                + ", " + mirror.text(view));
            }
            int epoch =
                    elected != null ? elected.leaderEpoch() : leads ? epochOfCommit(model, mirror, view) : mirror.epoch;
            // A new leader keeps its stored high watermark, which an earlier commit has justified.
            boolean isStored = leads && entered && highWatermark <= mirror.highWatermarkMax;
            if (!(isStored && model.isRegained(mirror, highWatermark))) {
                justify(model, epoch, mirror, view);
            }
            model.commit(mirror, highWatermark, epoch);
            oracle.checkCandidates(model);
        }
        if (!mirror.outdated) {
            model.compare(mirror, highWatermark, "I-11");
        }
        SeenRecord record = model.record;
        if (leads && record != null && record.leaderEpoch() == view.leaderEpoch()) {
            long before = model.show(view.endForClients());
            if (before >= 0) {
                throw new SimViolation(
                        "I-13", "the visible end offset decreased from " + before + ": " + mirror.text(view));
            }
        }
        mirror.role = view.role();
        mirror.epoch = view.leaderEpoch();
        mirror.partitionEpoch = view.partitionEpoch();
        mirror.incarnation = view.incarnation();
        mirror.highWatermark = highWatermark;
        mirror.highWatermarkMax = Math.max(mirror.highWatermarkMax, highWatermark);
        handovers.check(model);
    }

    /** A leader can commit, and begin its next epoch in the same step. */
    private int epochOfCommit(PartitionModel model, Mirror before, ReplicaView view) {
        boolean isEarlier = before.epoch != view.leaderEpoch()
                && before.role.equals("LEADER")
                && before.incarnation == view.incarnation()
                && !whyNotIn(model, view.leaderEpoch(), before, view).isEmpty();
        return isEarlier ? before.epoch : view.leaderEpoch();
    }

    /** Checks that a late message never moves a process back to an older partition state (I-16). */
    private static void checkForward(Mirror mirror, ReplicaView view) {
        boolean isOlder = view.leaderEpoch() < mirror.epoch
                || (view.leaderEpoch() == mirror.epoch && view.partitionEpoch() < mirror.partitionEpoch);
        if (isOlder && view.leaderEpoch() >= 0 && view.incarnation() == mirror.incarnation) {
            throw new SimViolation(
                    "I-16",
                    "a broker went back to an older partition state: before=" + mirror.epoch + "/"
                            + mirror.partitionEpoch
                            + ", now=" + view.leaderEpoch() + "/" + view.partitionEpoch() + ", "
                            + mirror.text(view));
        }
    }

    /** Handles an unclean election: records the new leader lacks are lost, and their readers must be notified. */
    void lose(PartitionModel model, Mirror leader, int epoch) {
        long before = model.committedEnd();
        long from = model.lose(leader, epoch);
        trace("committed records were lost: partition=" + model.partition + ", from=" + from + ", to=" + before);
        for (SimBroker broker : cluster.brokers()) {
            Mirror mirror = oracle.mirror(broker.id, model.partition);
            mirror.verifiedEnd = Math.min(mirror.verifiedEnd, from);
            mirror.outdated |= mirror != leader && from < before;
        }
        cluster.allClients().forEach(client -> client.onLost(model.partition, from));
        if (from < before) {
            oracle.sometimes().reached("committed records lost in an unclean election");
        }
    }

    /**
     * Checks that a leader may advance its high watermark (I-08). All ISR members of a partition state it used in this
     * step must have the records. So must those of the epoch's newest state, because a joining replica counts as soon
     * as it is proposed.
     */
    private void justify(PartitionModel model, int epoch, Mirror mirror, ReplicaView view) {
        String why = whyNotIn(model, epoch, mirror, view);
        if (!why.isEmpty()) {
            throw new SimViolation("I-08", "the high watermark advanced too early: " + why + ", " + mirror.text(view));
        }
    }

    /** Returns why no partition state of this epoch permits the commit, or an empty string if one does. */
    private String whyNotIn(PartitionModel model, int epoch, Mirror mirror, ReplicaView view) {
        int from = mirror.epoch == epoch ? mirror.partitionEpoch : 0;
        int to = view.leaderEpoch() == epoch ? view.partitionEpoch() : Integer.MAX_VALUE;
        SeenRecord newest = model.newest(epoch);
        String why = "there is no partition state for this epoch";
        for (SeenRecord known : model.records(epoch, from, to)) {
            Set<SeenRecord.Member> members = new LinkedHashSet<>(known.isr());
            members.addAll(newest == null ? List.of() : newest.isr());
            why = whyNot(known, members, view);
            if (why.isEmpty()) {
                if (known.fsynced() && ++fsyncedCommits == nextLook) {
                    nextLook *= 2;
                    members.forEach(member -> logs.checkFlushed(oracle.mirror(member.broker(), view.partition())));
                }
                return "";
            }
        }
        return why + ", known=" + from + ".." + to + ", newest=" + newest;
    }

    /** Returns why this partition state does not permit the commit, or an empty string if it does. */
    private String whyNot(SeenRecord known, Set<SeenRecord.Member> members, ReplicaView view) {
        if (known.isr().size() < known.minIsr() || !known.elr().isEmpty()) {
            return "the ISR is below its minimum: state=" + known;
        }
        for (SeenRecord.Member member : members) {
            Mirror other = oracle.mirror(member.broker(), view.partition());
            SeenBroker process = oracle.lastIncarnation(member.broker());
            if (process == null || process.incarnation() != member.incarnation() || other.mayLackUnflushed) {
                continue;
            }
            if (known.fsynced() && other.flushed < view.highWatermark()) {
                return "an ISR member has not flushed the records: member=" + member + ", flushed=" + other.flushed
                        + ", state=" + known;
            }
            if (!other.lost && other.end() < view.highWatermark()) {
                return "an ISR member lacks the records: member=" + member + ", logEnd=" + other.end() + ", state="
                        + known;
            }
        }
        return "";
    }
}
