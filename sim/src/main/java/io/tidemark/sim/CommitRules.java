package io.tidemark.sim;

import io.tidemark.pipeline.LaneView.ReplicaView;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** What may count as committed, and where (I-01, I-08, I-11, I-13): each high watermark is judged. */
final class CommitRules {
    private final SimCluster cluster;
    private final Oracle oracle;
    private final LogRules logs;
    /** Commits of forced copies that were judged; the disks are looked at after the 16th, the 32nd, the 64th... */
    private int forcedCommits;

    private int nextLook = 16;

    CommitRules(SimCluster cluster, Oracle oracle, LogRules logs) {
        this.cluster = cluster;
        this.oracle = oracle;
        this.logs = logs;
    }

    private void trace(String text) {
        cluster.world().trace().line(text);
    }

    /**
     * Its log failed. What it committed within the step in which that happened is committed all the same, also when it
     * came to lead in the same step: seed 2149733, whose next process began with the high watermark of that step.
     */
    void checkFailed(PartitionModel model, Mirror mirror, ReplicaView view) {
        SeenRecord record = model.record;
        boolean cameToLead = record != null
                && record.leaderEpoch() == view.leaderEpoch()
                && record.leader().equals(new SeenRecord.Member(mirror.broker, view.incarnation()));
        if ((mirror.role.equals("LEADER") || cameToLead) && mirror.log == view.log()) {
            logs.append(model, mirror, view);
            if (view.highWatermark() > model.committedEnd()) {
                int epoch = cameToLead ? view.leaderEpoch() : mirror.epoch;
                justify(model, epoch, mirror, view);
                model.commit(mirror, view.highWatermark(), epoch);
                oracle.checkCandidates(model);
            }
        } else {
            logs.appendBeforeFailure(model, mirror, view);
        }
        mirror.corruption(view.log());
        mirror.role = "NONE";
    }

    void judge(PartitionModel model, Mirror mirror, ReplicaView view) {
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
                lose(model, mirror, view);
            }
            model.compare(mirror, model.committedUpTo(view.leaderEpoch()), "I-01");
            trace("broker " + mirror.broker + " leads " + model.partition + ": " + mirror.text(view));
        }
        if (leads && !entered && highWatermark < mirror.highWatermark) {
            throw new SimViolation(
                    "I-13",
                    "a leader's high watermark went back from " + mirror.highWatermark + ": " + mirror.text(view));
        }
        // A leader that stood still, and does not know that it was replaced with a loss, goes on showing what is lost.
        boolean leadsNow = leads && !model.isBeforeLoss(view.leaderEpoch());
        mirror.outdated = mirror.outdated && !leadsNow && !model.agrees(mirror, highWatermark);
        if (highWatermark > model.committedEnd() && !mirror.outdated) {
            // It may have been the leader at the beginning of the step, and have lost its role within it; or it became
            // the leader in this step and gave up in it too (seed 83001127).
            boolean hasLed = leads || mirror.role.equals("LEADER");
            SeenRecord elected = hasLed ? null : model.electing(mirror.broker);
            if (!hasLed && (elected == null || !view.role().equals("NONE"))) {
                throw new SimViolation(
                        "I-08",
                        "a follower's high watermark is above every leader's: committedEnd=" + model.committedEnd()
                                + ", " + mirror.text(view));
            }
            int epoch = elected != null ? elected.leaderEpoch() : leads ? view.leaderEpoch() : mirror.epoch;
            justify(model, epoch, mirror, view);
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
                        "I-13", "the end shown to clients went back from " + before + ": " + mirror.text(view));
            }
        }
        mirror.role = view.role();
        mirror.epoch = view.leaderEpoch();
        mirror.partitionEpoch = view.partitionEpoch();
        mirror.incarnation = view.incarnation();
        mirror.highWatermark = highWatermark;
    }

    /** No message, however late, has a process go by an older record than it did (I-16). */
    private static void checkForward(Mirror mirror, ReplicaView view) {
        boolean isOlder = view.leaderEpoch() < mirror.epoch
                || (view.leaderEpoch() == mirror.epoch && view.partitionEpoch() < mirror.partitionEpoch);
        if (isOlder && view.leaderEpoch() >= 0 && view.incarnation() == mirror.incarnation) {
            throw new SimViolation(
                    "I-16",
                    "a broker went back to an older record: before=" + mirror.epoch + "/" + mirror.partitionEpoch
                            + ", now=" + view.leaderEpoch() + "/" + view.partitionEpoch() + ", "
                            + mirror.text(view));
        }
    }

    /** Nobody was left who had everything. What the new leader lacks is lost, and whoever has read it must be told. */
    private void lose(PartitionModel model, Mirror leader, ReplicaView view) {
        long before = model.committedEnd();
        long from = model.lose(leader, view.leaderEpoch());
        trace("partition " + model.partition + " has lost what was committed from " + from + " to " + before);
        for (SimBroker broker : cluster.brokers()) {
            Mirror mirror = oracle.mirror(broker.id, model.partition);
            mirror.verifiedEnd = Math.min(mirror.verifiedEnd, from);
            mirror.outdated |= mirror != leader && from < before;
        }
        cluster.allClients().forEach(client -> client.onLost(model.partition, from));
        if (from < before) {
            oracle.sometimes().reached("committed records lost, as the record says");
        }
    }

    /**
     * Whether the leader of an epoch may raise its high watermark (I-08): by a record that it went by in this step, all
     * whose in-sync replicas have everything. So must those of the epoch's newest record, which it may not know to be
     * stored yet: who joins counts from the moment at which it is proposed.
     */
    private void justify(PartitionModel model, int epoch, Mirror mirror, ReplicaView view) {
        int from = mirror.epoch == epoch ? mirror.partitionEpoch : 0;
        int to = view.leaderEpoch() == epoch ? view.partitionEpoch() : Integer.MAX_VALUE;
        SeenRecord newest = model.newest(epoch);
        String why = "there is no record of this epoch";
        for (SeenRecord known : model.records(epoch, from, to)) {
            Set<SeenRecord.Member> members = new LinkedHashSet<>(known.isr());
            members.addAll(newest == null ? List.of() : newest.isr());
            why = whyNot(known, members, view);
            if (why.isEmpty()) {
                if (known.fsynced() && ++forcedCommits == nextLook) {
                    nextLook *= 2;
                    members.forEach(member -> logs.checkForced(oracle.mirror(member.broker(), view.partition())));
                }
                return;
            }
        }
        throw new SimViolation(
                "I-08",
                "committed against the rule: " + why + ", known=" + from + ".." + to + ", newest=" + newest + ", "
                        + mirror.text(view));
    }

    /** Why nothing may be committed by a record up to a high watermark; empty if it may. */
    private String whyNot(SeenRecord known, Set<SeenRecord.Member> members, ReplicaView view) {
        if (known.isr().size() < known.minIsr() || !known.elr().isEmpty()) {
            return "the ISR is below its minimum by " + known;
        }
        for (SeenRecord.Member member : members) {
            Mirror other = oracle.mirror(member.broker(), view.partition());
            SeenBroker life = oracle.lastIncarnation(member.broker());
            if (life == null || life.incarnation() != member.incarnation() || other.damaged) {
                continue;
            }
            if (known.fsynced() && other.flushed < view.highWatermark()) {
                return "the disk of " + member + " has " + other.flushed + " by " + known;
            }
            if (!other.lost && other.end() < view.highWatermark()) {
                return "the log of " + member + " ends at " + other.end() + " by " + known;
            }
        }
        return "";
    }
}
