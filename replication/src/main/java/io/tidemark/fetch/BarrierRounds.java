package io.tidemark.fetch;

import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.wire.sbe.FetchReplyEncoder;
import io.tidemark.wire.sbe.FetchRequestDecoder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The leader side of the rounds that confirm read barriers. A round's number travels in a fetch reply, and returns in
 * the next request if the follower is still in the leader's epoch. Rounds are independent of a partition's data, so
 * they wait for no fsync, throttle or load. Owned by the lane.
 *
 * <p>Numbers rise across all partitions and epochs of the lane. A confirmation therefore also covers all lower rounds,
 * and never one that started after the follower's reply was built.
 */
public final class BarrierRounds {
    /** Further rounds go into the next reply. */
    static final int REPLY_ROUNDS_MAX = 256;

    private final FetchService fetches;
    private long lastRound;

    public BarrierRounds(FetchService fetches) {
        this.fetches = fetches;
    }

    /** Returns a round that no follower has seen. */
    public long next() {
        return ++lastRound;
    }

    /** Queues the round for each member of the maximal ISR that fetches in this epoch and has not been sent it. */
    public void send(ServedPartition partition, PartitionLeader leader, long round) {
        for (int i = 0; i < partition.entries.size(); i++) {
            FetchEntry entry = partition.entries.get(i);
            if (entry.rounds.asked < round && isOfMember(entry, leader)) {
                entry.rounds.asked = round;
                entry.rounds.askedEpoch = entry.leaderEpoch;
                entry.session.unsentRounds.addLast(entry);
                fetches.serveLater(entry.session);
            }
        }
    }

    /** Returns a member of the maximal ISR that has not confirmed the round, or null if all have. */
    public static @Nullable Replica unconfirmed(ServedPartition partition, PartitionLeader leader, long round) {
        Replica self = leader.state().leader();
        Replica member = unconfirmed(partition, leader.state().isr(), self, round);
        PartitionState proposal = leader.proposal();
        return member != null || proposal == null ? member : unconfirmed(partition, proposal.isr(), self, round);
    }

    private static @Nullable Replica unconfirmed(
            ServedPartition partition, List<Replica> members, Replica self, long round) {
        for (int i = 0; i < members.size(); i++) {
            Replica member = members.get(i);
            if (!member.equals(self) && !hasConfirmed(partition, member, round)) {
                return member;
            }
        }
        return null;
    }

    /** Only a confirmation by the incarnation of the ISR entry counts (R22). */
    private static boolean hasConfirmed(ServedPartition partition, Replica member, long round) {
        for (int i = 0; i < partition.entries.size(); i++) {
            FetchEntry entry = partition.entries.get(i);
            if (isOf(entry, member) && entry.rounds.confirmed >= round) {
                return true;
            }
        }
        return false;
    }

    /** Tells the leader which members of the stored ISR have not confirmed a round that began at the given time. */
    public static void reportOverdue(ServedPartition partition, PartitionLeader leader, long round, long sinceNs) {
        for (Replica member : leader.state().isr()) {
            if (!hasConfirmed(partition, member, round)) {
                leader.onRoundOverdue(member.broker(), sinceNs);
            }
        }
    }

    private static boolean isOf(FetchEntry entry, Replica member) {
        return entry.session.broker == member.broker() && entry.session.incarnation == member.incarnation();
    }

    private static boolean isOfMember(FetchEntry entry, PartitionLeader leader) {
        FetchSession session = entry.session;
        PartitionState proposal = leader.proposal();
        return entry.leaderEpoch == leader.state().leaderEpoch()
                && (leader.state().isrIncarnation(session.broker) == session.incarnation
                        || (proposal != null && proposal.isrIncarnation(session.broker) == session.incarnation));
    }

    /** Reads the last group of a request. */
    static void onConfirmed(FetchSession session, FetchRequestDecoder request) {
        for (FetchRequestDecoder.ConfirmedDecoder confirmed : request.confirmed()) {
            FetchEntry entry =
                    session.entries.get(confirmed.topicIdHigh(), confirmed.topicIdLow(), confirmed.partition());
            if (entry != null && confirmed.round() <= entry.rounds.asked) {
                entry.rounds.confirmed = Math.max(entry.rounds.confirmed, confirmed.round());
                PartitionLeader leader = entry.leader();
                if (leader != null && entry.leaderEpoch == leader.state().leaderEpoch()) {
                    leader.onRoundConfirmed(session.broker, session.incarnation);
                }
            }
        }
    }

    /** Writes the last group of a reply. */
    static void encode(FetchSession session, FetchReplyEncoder reply) {
        int count = Math.min(session.unsentRounds.size(), REPLY_ROUNDS_MAX);
        FetchReplyEncoder.RoundsEncoder group = reply.roundsCount(count);
        for (int i = 0; i < count; i++) {
            FetchEntry entry = session.unsentRounds.removeFirst();
            group.next()
                    .topicIdHigh(entry.id.topicId().getMostSignificantBits())
                    .topicIdLow(entry.id.topicId().getLeastSignificantBits())
                    .partition(entry.id.partition())
                    .leaderEpoch(entry.rounds.askedEpoch)
                    .round(entry.rounds.asked);
        }
    }
}
