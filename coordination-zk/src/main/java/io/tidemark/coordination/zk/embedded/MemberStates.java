package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.EnsembleMember.State;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.util.List;
import java.util.function.Function;
import org.apache.zookeeper.server.quorum.Leader;
import org.apache.zookeeper.server.quorum.LearnerHandler;

/** What a running member knows about each member. Only a leader knows the state of all. */
final class MemberStates {
    private MemberStates() {}

    static List<EnsembleMember> seenBy(MemberPeer peer) {
        Function<Member, State> states = states(peer);
        return peer.members().stream()
                .map(member -> new EnsembleMember(member.id(), member.toString(), states.apply(member)))
                .toList();
    }

    /** Returns the view of a member that has stopped. */
    static List<EnsembleMember> stopped(List<EnsembleMember> last, int ownId) {
        return last.stream()
                .map(member -> new EnsembleMember(
                        member.id(), member.address(), member.id() == ownId ? State.DOWN : State.UNKNOWN))
                .toList();
    }

    private static Function<Member, State> states(MemberPeer peer) {
        long own = peer.serverId();
        if (!peer.hasQuorum()) {
            List<Member> unreachable = peer.unreachable();
            return member -> member.serverId() == own
                    ? State.JOINING
                    : unreachable.contains(member) ? State.DOWN : State.UNKNOWN;
        }
        Leader leader = peer.leader;
        if (leader != null) {
            List<LearnerHandler> connected = leader.getLearners();
            return member -> member.serverId() == own ? State.LEADER : ofLearner(member, connected);
        }
        long elected = peer.getCurrentVote().getId();
        return member ->
                member.serverId() == elected ? State.LEADER : member.serverId() == own ? State.FOLLOWER : State.UNKNOWN;
    }

    private static State ofLearner(Member member, List<LearnerHandler> connected) {
        State state = State.DOWN;
        for (LearnerHandler learner : connected) {
            if ((Long) Internals.get(LearnerHandler.class, "sid", learner) == member.serverId()) {
                // ZooKeeper lists a follower as synced from before it has received the snapshot.
                Object check = Internals.get(LearnerHandler.class, "syncLimitCheck", learner);
                if ((Boolean) Internals.get(check.getClass(), "started", check)) {
                    return State.FOLLOWER;
                }
                state = State.JOINING;
            }
        }
        return state;
    }
}
