package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.zk.embedded.EnsembleModel.Mutant;
import io.tidemark.coordination.zk.embedded.Greeting.Position;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import io.tidemark.coordination.zk.embedded.ModelDirectory.Write;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.zookeeper.server.util.ZxidUtils;

/**
 * Stands for ZooKeeper's server in the {@link EnsembleModel}: its election, the agreement on an epoch, the copy of the
 * leader's data, and commits. It calls the real {@link Ballot} and {@link Membership} where {@link MemberPeer} does.
 */
final class ModelPeer implements Peer {
    /** ZooKeeper's limits for joining a leader and for a leader without a quorum. */
    private static final long JOIN_MS = 2_500;

    private static final long SILENCE_MS = 700;

    private enum Stage {
        LOOKING,
        CONNECTING,
        AWAITING_EPOCH,
        AWAITING_DATA,
        AWAITING_QUORUM,
        SERVING
    }

    private record Vote(long leader, Position position, long round) {
        boolean beats(Vote other) {
            int order = position.compareTo(other.position);
            return order > 0 || (order == 0 && leader > other.leader);
        }

        /** The comparison for the votes of members that have left the election. */
        boolean hasSameLeader(Vote other) {
            return other != null && leader == other.leader && position.epoch() == other.position.epoch();
        }
    }

    /** The state of one attempt to lead. The sets keep the replies of followers that have since left. */
    private static final class Term {
        final Set<Long> connected = new HashSet<>();
        final Set<Long> promised = new HashSet<>();
        final Map<Long, Integer> stored = new HashMap<>();
        final List<ModelPeer> followers = new ArrayList<>();
        long epoch;
    }

    private final EnsembleModel model;
    private final ModelHost host;
    private final ModelDirectory directory;
    private final Membership membership;
    private final Ballot ballot;
    private final long serverId;
    private final List<ModelPeer> links = new ArrayList<>();
    private final Map<Long, Vote> votes = new HashMap<>();
    private final Map<Long, Vote> decided = new HashMap<>();
    private Roster roster;
    private Stage stage = Stage.LOOKING;
    private Position initial;
    private Vote vote = new Vote(-1, Position.EMPTY, 0);
    private Term term;
    private ModelPeer leader;
    private byte[] obsolete;
    private int committed;
    private long deadlineMs;
    private long nextConnectMs;
    private boolean mustLeave;

    ModelPeer(EnsembleModel model, ModelHost host) {
        this.model = model;
        this.host = host;
        directory = host.directory;
        membership = host.membership;
        ballot = new Ballot(membership);
        roster = membership.roster();
        serverId = membership.identity().own().serverId();
    }

    void look() {
        leaveTerm();
        if (!runsWith(membership.roster())) {
            roster = membership.roster();
            closeLinks();
        }
        ballot.beginRound(
                model.has(Mutant.MAJORITY_STARTS_AN_ENSEMBLE)
                        ? roster.majority()
                        : roster.all().size());
        initial = reported();
        model.checkVoter(host);
        vote = new Vote(serverId, initial, vote.round + 1);
        votes.clear();
        decided.clear();
        nextConnectMs = 0;
        mayDisturbCopies();
    }

    /** Copies vote only after all members have reported, so the most recent one must fail just after that. */
    private void mayDisturbCopies() {
        if (membership.floor() != null) {
            model.operator.mayDisturb(model.operator.mostRecent());
        }
    }

    void close() {
        leaveTerm();
        closeLinks();
    }

    private void leaveTerm() {
        stage = Stage.LOOKING;
        term = null;
        leader = null;
        mustLeave = false;
    }

    private void closeLinks() {
        links.forEach(other -> other.links.remove(this));
        links.clear();
    }

    private Position reported() {
        return new Position(
                directory.currentEpoch, membership.abstains() ? Ballot.ABSTAINING_ZXID : directory.lastZxid());
    }

    void tick() throws IOException {
        links.stream().filter(other -> other.host.side != host.side).forEach(other -> other.links.remove(this));
        links.removeIf(other -> other.host.side != host.side);
        if (stage == Stage.LOOKING) {
            elect();
        } else if (mustLeave || model.nowMs > deadlineMs) {
            look();
        } else if (leads()) {
            lead();
        } else if (!model.isDelayed()) {
            follow();
        }
    }

    private void elect() {
        // ZooKeeper waits for better votes before it acts on a quorum.
        Vote leading = isQuorum(votes, vote::equals) ? vote : null;
        boolean connects = model.nowMs >= nextConnectMs;
        nextConnectMs = connects ? model.nowMs + 200 + model.random.nextInt(1_800) : nextConnectMs;
        for (Member member : roster.all()) {
            if (ballot.needsNextRound(this)) {
                look();
                return;
            }
            ModelPeer sender = member.serverId() == serverId ? this : host.reach(member);
            if (sender != null && sender != this && connects && !links.contains(sender) && host.connect(member)) {
                links.add(sender);
                sender.links.add(this);
            }
            if ((sender == this || links.contains(sender)) && !model.isDelayed() && receive(sender)) {
                return;
            }
        }
        if (vote.equals(leading) && !ballot.needsNextRound(this)) {
            decide(vote);
        } else if (connects && !model.has(Mutant.COPY_STAYS_IN_ITS_ROUND)) {
            ballot.timeOut();
        }
    }

    /** Returns whether the vote ends the election. */
    private boolean receive(ModelPeer sender) {
        Vote theirs = sender.vote;
        boolean isLooking = sender.stage == Stage.LOOKING;
        if (!(sender.roster.all().equals(roster.all()) || model.has(Mutant.LISTS_NOT_COMPARED))
                || !(ballot.counts(sender.serverId, isLooking, theirs.position)
                        || (model.has(Mutant.COPY_VOTES_FOR_OLDER_DATA)
                                && membership.floor() != null
                                && theirs.position.zxid() >= 0))) {
            return false;
        }
        if (!isLooking) {
            decided.put(sender.serverId, theirs);
            if (theirs.round == vote.round) {
                votes.put(sender.serverId, theirs);
            }
            boolean isLeading = theirs.leader == serverId
                    ? theirs.round == vote.round
                    : theirs.hasSameLeader(decided.get(theirs.leader));
            if (isLeading && (isQuorum(votes, theirs::equals) || isQuorum(decided, theirs::hasSameLeader))) {
                decide(theirs);
                return true;
            }
        } else if (theirs.round >= vote.round && initial.zxid() != Ballot.ABSTAINING_ZXID) {
            if (theirs.round > vote.round) {
                votes.clear();
                vote = new Vote(serverId, initial, theirs.round);
            }
            vote = theirs.beats(vote) ? theirs : vote;
            votes.put(sender.serverId, theirs);
        }
        return false;
    }

    private boolean isQuorum(Map<Long, Vote> all, Predicate<Vote> wanted) {
        return all.values().stream().filter(wanted).count() >= roster.majority();
    }

    private boolean isQuorum(Set<Long> serverIds) {
        return roster.all().stream()
                        .filter(member -> serverIds.contains(member.serverId()))
                        .count()
                >= roster.majority();
    }

    private void decide(Vote result) {
        vote = result;
        mayDisturbCopies();
        stage = Stage.CONNECTING;
        deadlineMs = model.nowMs + (leads() ? JOIN_MS : SILENCE_MS);
        if (leads()) {
            term = new Term();
            term.connected.add(serverId);
            term.promised.add(serverId);
            term.epoch = directory.acceptedEpoch + 1;
            stage = Stage.AWAITING_EPOCH;
        }
    }

    private void lead() throws IOException {
        if (stage == Stage.AWAITING_EPOCH && isQuorum(term.connected)) {
            accept(term.epoch);
            stage = Stage.AWAITING_DATA;
        } else if (stage == Stage.AWAITING_DATA && isQuorum(term.promised)) {
            enter(term.epoch);
            term.stored.put(serverId, directory.log.size());
            stage = Stage.AWAITING_QUORUM;
        } else if (stage == Stage.AWAITING_QUORUM && isQuorum(term.stored.keySet())) {
            stage = Stage.SERVING;
            commit(directory.log.size());
            model.trace("leads", host);
        }
        if (stage != Stage.SERVING) {
            return;
        }
        Set<Long> alive = new HashSet<>(Set.of(serverId));
        term.followers.removeIf(follower -> follower.term != term || follower.host.side != host.side);
        term.followers.forEach(follower -> alive.add(follower.serverId));
        deadlineMs = isQuorum(alive) ? model.nowMs + SILENCE_MS : Math.min(deadlineMs, model.nowMs + SILENCE_MS);
        term.stored.put(serverId, directory.log.size());
        Set<Long> holders = new HashSet<>();
        do {
            holders.clear();
            term.stored.forEach((id, length) -> holders.add(length > committed ? id : -1));
        } while (isQuorum(holders) && commit(committed + 1));
        if (model.wantsWrite()) {
            propose(null);
        }
    }

    private boolean commit(int length) {
        committed = length;
        model.checkCommit(host, length);
        return true;
    }

    void propose(byte[] change) {
        long zxid = Math.max(directory.lastZxid(), ZxidUtils.makeZxid(term.epoch, 0)) + 1;
        directory.log.add(new Write(zxid, model.nextId(), change));
        if (change != null || directory.log.size() == 1) {
            model.operator.mayDisturb(host);
        }
    }

    private void follow() throws IOException {
        if (stage == Stage.CONNECTING) {
            register();
        } else if (leader.term != term) {
            look();
        } else if (leader.host.side != host.side) {
            deadlineMs = Math.min(deadlineMs, model.nowMs + SILENCE_MS);
        } else if (stage == Stage.AWAITING_EPOCH && leader.stage.compareTo(Stage.AWAITING_EPOCH) > 0) {
            promise();
        } else if (stage == Stage.AWAITING_DATA && leader.stage.compareTo(Stage.AWAITING_DATA) > 0) {
            model.checkCopy(leader.host, host);
            directory.log = new ArrayList<>(leader.directory.log);
            directory.origin = leader.directory.origin;
            model.mayCrash();
            enter(term.epoch);
            term.stored.put(serverId, directory.log.size());
            term.followers.add(this);
            stage = Stage.AWAITING_QUORUM;
        } else if (stage.compareTo(Stage.AWAITING_QUORUM) >= 0 && leader.stage == Stage.SERVING) {
            directory.log.addAll(leader.directory.log.subList(directory.log.size(), leader.directory.log.size()));
            term.stored.put(serverId, directory.log.size());
            committed = leader.committed;
            stage = Stage.SERVING;
            deadlineMs = model.nowMs + SILENCE_MS;
            if (!term.followers.contains(this)) {
                look();
            }
        }
    }

    private void register() {
        Member elected = membership.roster().withServerId(vote.leader).orElse(null);
        ModelPeer other = elected == null ? null : host.reach(elected);
        if (other == null || !other.leads()) {
            return;
        }
        if (!host.connect(elected)) {
            look();
            return;
        }
        leader = other;
        term = other.term;
        if (other.stage == Stage.AWAITING_EPOCH) {
            term.epoch = Math.max(term.epoch, directory.acceptedEpoch + 1);
            term.connected.add(serverId);
        }
        stage = Stage.AWAITING_EPOCH;
        deadlineMs = model.nowMs + JOIN_MS;
    }

    private void promise() throws IOException {
        if (term.epoch < directory.acceptedEpoch) {
            look();
            return;
        }
        if (term.epoch > directory.acceptedEpoch) {
            accept(term.epoch);
            Position own = reported();
            if (leader.stage == Stage.AWAITING_DATA
                    && own.compareTo(new Position(leader.directory.currentEpoch, leader.directory.lastZxid())) > 0) {
                look();
                return;
            }
            if (own.zxid() != Ballot.ABSTAINING_ZXID) {
                term.promised.add(serverId);
            }
        }
        stage = Stage.AWAITING_DATA;
    }

    private void accept(long epoch) throws IOException {
        membership.beforeEpoch(this);
        directory.acceptedEpoch = epoch;
    }

    private void enter(long epoch) throws IOException {
        membership.beforeEpoch(this);
        directory.currentEpoch = epoch;
        membership.afterEpoch(this, epoch);
        vote = new Vote(vote.leader, new Position(epoch, vote.position.zxid()), vote.round);
        directory.isReplaced &= directory.origin != model.origin;
    }

    /** Returns the leader that would take a client's write through this server, or null. */
    ModelPeer servingLeader() {
        ModelPeer serving = leads() ? this : leader;
        return hasQuorum() && serving.term == term && serving.host.side == host.side ? serving : null;
    }

    int origin() {
        return directory.origin;
    }

    byte[] lastProposedChange() {
        return directory.changeWithin(directory.log.size());
    }

    byte[] lastCommittedChange() {
        return directory.changeWithin(committed);
    }

    @Override
    public boolean runsWith(Roster list) {
        return roster.equals(list);
    }

    @Override
    public boolean hasQuorum() {
        return stage == Stage.SERVING;
    }

    @Override
    public boolean isElecting() {
        return stage == Stage.LOOKING;
    }

    @Override
    public boolean leads() {
        return electedId() == serverId;
    }

    @Override
    public long electedId() {
        return isElecting() ? -1 : vote.leader;
    }

    @Override
    public long lastZxid() {
        return directory.zxidAt(visible());
    }

    @Override
    public long committedZxid() {
        return hasQuorum() || model.has(Mutant.UNCOMMITTED_WRITE_GIVES_THE_ID) ? lastZxid() : 0;
    }

    @Override
    public Roster committedChange(String chroot, Identity of) {
        if (model.has(Mutant.UNCOMMITTED_LIST_ADOPTED)) {
            return EnsembleData.decodeChange(lastProposedChange(), of);
        }
        // Decoding the same value in every step would take most of a run.
        byte[] value = hasQuorum() ? lastCommittedChange() : null;
        if (value == obsolete) {
            return null;
        }
        Roster list = EnsembleData.decodeChange(value, of);
        obsolete = list != null && list.version() <= roster.version() ? value : obsolete;
        return list;
    }

    @Override
    public String ensembleId() {
        return visible() == 0 ? "" : "first-" + directory.log.get(0).id();
    }

    /** A server without a quorum has its whole log in its data. */
    private int visible() {
        return hasQuorum() ? committed : directory.log.size();
    }

    @Override
    public List<Member> unreachable() {
        return roster.all().stream()
                .filter(member -> member.serverId() != serverId && !links.contains(host.reach(member)))
                .toList();
    }

    @Override
    public void leaveQuorum() {
        if (hasQuorum() && !mustLeave) {
            mustLeave = true;
            model.operator.mayDisturb(host);
        }
    }

    @Override
    public void startGreeting() {
        host.startGreeting();
    }

    @Override
    public void greetNow() {
        host.greetNow();
    }

    @Override
    public String toString() {
        return stage + "/" + vote.leader + "/round-" + vote.round;
    }
}
