package io.tidemark.partition;

import static io.tidemark.partition.ReplicaStorage.WRITABLE;

import io.tidemark.conductor.IsrWrites;
import io.tidemark.conductor.controller.ControllerWrites;
import io.tidemark.fetch.ReplyFilter;
import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.pipeline.state.PartitionRole;
import io.tidemark.wire.Schema;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A model of one partition on three brokers, small enough to explore every order of events. It only delivers messages;
 * production code makes the decisions: {@link PartitionRole}, {@link PartitionLeader}, {@link PartitionFollower}, and
 * the code behind {@link ReplyFilter}, {@link IsrWrites}, {@link ControllerWrites} and {@link MemoryLog}.
 */
final class ModelWorld {
    static final int BROKERS = 3;
    static final long LAG_NS = 1_000;
    /** The index of the joiner's first condition, after those on the partition state and the leader. */
    private static final int JOINER_CONDITIONS = 3;

    private static final PartitionId ID = new PartitionId(new UUID(1, 1), 0);

    /** Injected bugs that the search must detect. */
    enum Mistake {
        NONE,
        /** An ISR write is unconditional. */
        WRITE_WITHOUT_VERSION,
        /** An election write is unconditional. */
        ELECTION_WITHOUT_VERSION,
        /** A joiner may be another process by the time of the write. */
        JOINER_NOT_CHECKED,
        /** A process that starts again has the number of the one before. */
        SAME_INCARNATION,
        /** A machine that lost power says that nothing is lost. */
        LOSS_NOT_TOLD,
        /** A new follower truncates to its high watermark. */
        TRUNCATE_TO_HIGH_WATERMARK,
        /** A follower of an FSYNCED topic fetches before its fsync. */
        ASK_BEFORE_FORCE,
        /** A leader of an FSYNCED topic counts unflushed records. */
        COUNT_BEFORE_FORCE,
        /** A follower applies a reply of an earlier epoch. */
        REPLY_OF_ANY_EPOCH
    }

    /** A fetch reply in flight. */
    private record Reply(
            int epoch, boolean diverges, int endEpoch, long endOffset, List<MemoryLog.Entry> entries, long committed) {}

    /** A leader's write whose request or reply is in flight. */
    private static final class Write {
        private final Replica by;
        private final PartitionState from;
        private final PartitionState proposed;
        private @Nullable List<BrokerRegistration> seen;
        private boolean isDecided;
        private boolean isStored;

        private Write(Replica by, PartitionState from, PartitionState proposed) {
            this.by = by;
            this.from = from;
            this.proposed = proposed;
        }
    }

    /** A controller's decision on its way to the store. */
    private record Election(PartitionState known, List<BrokerRegistration> seen) {}

    /** Computes and caches the outcomes of writes. */
    record Writers(IsrWrites leaders, ControllerWrites controller) {
        static Writers of(Mistake mistake) {
            return new Writers(
                    new IsrWrites(place -> switch (mistake) {
                        case WRITE_WITHOUT_VERSION -> false;
                        case JOINER_NOT_CHECKED -> place < JOINER_CONDITIONS;
                        default -> true;
                    }),
                    new ControllerWrites(place -> mistake != Mistake.ELECTION_WITHOUT_VERSION));
        }
    }

    /** A machine with its disk, and the process on it if there is one. */
    private static final class Node implements LeaderDecisions {
        private final int id;
        private final MemoryLog log = new MemoryLog();
        private long incarnation = 1;
        private long intactSince = 1;
        /** Exclusive end of what a power failure leaves, on an FSYNCED topic. */
        private long flushedOffset;

        private boolean lossPossible;
        private boolean isRunning = true;
        private long highWatermark;
        private @Nullable PartitionState applied;
        private PartitionRole role = PartitionRole.NONE;
        private @Nullable PartitionLeader leader;
        private @Nullable PartitionFollower follower;
        private @Nullable Reply reply;
        /** A reply that was still in flight when a new epoch began. */
        private @Nullable Reply lateReply;

        private @Nullable Write write;
        private boolean knowsBrokers;

        private Node(int id) {
            this.id = id;
        }

        private Replica self() {
            return new Replica(id, incarnation);
        }

        @Override
        public boolean isIsrFrozen() {
            return false;
        }

        @Override
        public void proposeIsr(PartitionState proposed, Map<Integer, String> shrinkReasons) {
            write = new Write(self(), Objects.requireNonNull(applied), proposed);
        }

        @Override
        public void highWatermarkAdvanced(long offset) {
            highWatermark = offset;
        }

        private boolean isFlushed() {
            return flushedOffset == log.end();
        }

        private void truncateTo(long offset) {
            log.truncateTo(offset);
            flushedOffset = Math.min(flushedOffset, log.end());
        }

        private void end() {
            isRunning = false;
            applied = null;
            role = PartitionRole.NONE;
            leader = null;
            follower = null;
            reply = null;
            lateReply = null;
        }
    }

    private final Mistake mistake;
    private final Writers writers;
    private final boolean isFsynced;
    private final List<Node> nodes = new ArrayList<>();
    private final Map<Integer, BrokerRegistration> registered = new TreeMap<>();
    private final List<MemoryLog.Entry> committed = new ArrayList<>();
    private final Map<Integer, Replica> leaders = new TreeMap<>();
    private PartitionState stored;
    private @Nullable Election election;
    private int appendsLeft;
    private int endsLeft;
    private int powerLeft;
    private long lastId;
    private long nowNs = 1_000 * LAG_NS;

    /**
     * Creates a cluster that already holds records.
     *
     * @param isr how many brokers, from the first, are in sync; below min ISR the others are in the ELR
     * @param durability under REPLICATED a power failure loses the last record, and fewer than min ISR occur; under
     *     FSYNCED it loses all unflushed records, and any number occur
     */
    ModelWorld(Mistake mistake, Writers writers, int isr, int records, int minIsr, Durability durability) {
        this.mistake = mistake;
        this.writers = writers;
        this.isFsynced = durability == Durability.FSYNCED;
        this.appendsLeft = 2;
        this.endsLeft = 3;
        this.powerLeft = isFsynced ? endsLeft : minIsr - 1;
        List<Replica> members = new ArrayList<>();
        List<Replica> eligible = new ArrayList<>();
        for (int id = 0; id < BROKERS; id++) {
            Node node = new Node(id);
            nodes.add(node);
            register(node);
            (id < isr ? members : eligible).add(node.self());
        }
        stored = new PartitionState(
                List.of(0, 1, 2),
                List.of(),
                List.of(),
                members.get(0),
                1,
                1,
                members,
                isr < minIsr ? eligible : List.of(),
                minIsr,
                durability,
                1,
                List.of(),
                RecordLoss.NONE,
                Replica.NONE,
                AcceptedRecords.NONE,
                RepairOutcome.NONE);
        for (int i = 0; i < records; i++) {
            MemoryLog.Entry entry = new MemoryLog.Entry(1, ++lastId);
            for (int id = 0; id < Math.max(isr, minIsr); id++) {
                nodes.get(id).log.append(entry);
                nodes.get(id).flushedOffset = i + 1L;
            }
        }
        nodes.forEach(this::apply);
        nodes.forEach(this::send);
    }

    private void register(Node node) {
        registered.put(
                node.id,
                new BrokerRegistration(
                        node.id,
                        node.incarnation,
                        node.intactSince,
                        isFsynced ? 1 : node.intactSince,
                        "h",
                        1,
                        1,
                        "",
                        "",
                        BrokerRegistration.Status.RUNNING,
                        Schema.VERSION,
                        null,
                        0,
                        0,
                        FileNames.CASE_SENSITIVE,
                        /* knowsLostEntries= */ false,
                        "",
                        null));
        nodes.forEach(other -> other.knowsBrokers = false);
    }

    /** Everything that may happen next. */
    List<String> actions() {
        List<String> all = new ArrayList<>();
        for (Node node : nodes) {
            String by = "" + node.id;
            if (!node.isRunning) {
                add(all, true, "start " + by);
                add(all, registered.containsKey(node.id), "expire " + by);
            } else {
                add(all, endsLeft > 0, "kill " + by);
                add(all, endsLeft > 0 && powerLeft > 0, "power " + by);
                PartitionState applied = node.applied;
                add(all, applied == null || stored.isNewerThan(applied), "apply " + by);
                add(all, node.leader != null && appendsLeft > 0, "append " + by);
                add(all, node.leader != null && !node.knowsBrokers, "news " + by);
                add(all, node.leader != null && !node.leader.isProposalInFlight(), "lag " + by);
                add(all, node.follower != null && mayAsk(node), "fetch " + by);
                add(all, isFsynced && !node.isFlushed(), "force " + by);
                add(all, node.reply != null, "reply " + by);
                add(all, node.lateReply != null, "late " + by);
            }
            Write write = node.write;
            add(all, write != null && !write.isDecided, "write " + by);
            add(all, write != null && write.isDecided, "told " + by);
        }
        boolean isElectionDue = writers.controller().isChanged(stored, registrations());
        add(all, isElectionDue, "elect 0");
        add(all, isElectionDue && election == null, "decide 0");
        add(all, election != null, "elected 0");
        return all;
    }

    /** On an FSYNCED topic a fetch implies an fsync. */
    private boolean mayAsk(Node node) {
        return !isFsynced || node.isFlushed() || mistake == Mistake.ASK_BEFORE_FORCE;
    }

    private static void add(List<String> all, boolean may, String action) {
        if (may) {
            all.add(action);
        }
    }

    void act(String action) {
        Node node = nodes.get(action.charAt(action.length() - 1) - '0');
        switch (action.substring(0, action.indexOf(' '))) {
            case "start" -> start(node);
            case "expire" -> {
                registered.remove(node.id);
                nodes.forEach(other -> other.knowsBrokers = false);
            }
            case "kill" -> {
                endsLeft--;
                node.end();
            }
            case "power" -> powerFails(node);
            case "apply" -> apply(node);
            case "append" -> append(node);
            case "news" -> news(node);
            case "lag" -> lag(node);
            case "fetch" -> fetch(node);
            case "force" -> force(node);
            case "reply" -> {
                deliver(node, node.reply);
                node.reply = null;
            }
            case "late" -> {
                deliver(node, node.lateReply);
                node.lateReply = null;
            }
            case "write" -> write(node);
            case "told" -> told(node);
            case "decide" -> election = new Election(stored, registrations());
            case "elected" -> {
                elect(Objects.requireNonNull(election));
                election = null;
            }
            default -> elect(new Election(stored, registrations()));
        }
        nodes.forEach(this::send);
        nodes.forEach(this::commit);
        check();
    }

    // Processes.

    private void powerFails(Node node) {
        endsLeft--;
        powerLeft--;
        node.end();
        node.lossPossible = true;
        if (isFsynced) {
            node.truncateTo(node.flushedOffset);
        } else if (node.log.end() > node.log.start()) {
            node.truncateTo(node.log.end() - 1);
        }
        node.highWatermark = Math.min(node.highWatermark, node.log.end());
    }

    private void start(Node node) {
        if (mistake != Mistake.SAME_INCARNATION) {
            node.incarnation++;
        }
        if (node.lossPossible && mistake != Mistake.LOSS_NOT_TOLD) {
            node.intactSince = node.incarnation;
        }
        node.lossPossible = false;
        node.isRunning = true;
        register(node);
    }

    private void apply(Node node) {
        PartitionRole role = PartitionRole.of(stored, node.self());
        boolean isBegun = role.isBegunBy(stored, node.applied, node.role);
        node.applied = stored;
        node.role = role;
        if (!isBegun) {
            if (node.leader != null) {
                node.leader.onStateCommitted(stored, nowNs);
            }
            return;
        }
        node.leader = null;
        node.follower = null;
        if (node.reply != null) {
            node.lateReply = node.reply;
            node.reply = null;
        }
        if (role == PartitionRole.LEADER) {
            lead(node);
        } else if (role == PartitionRole.FOLLOWER) {
            follow(node);
        }
    }

    private void lead(Node node) {
        node.log.startEpoch(stored.leaderEpoch());
        Replica other = leaders.putIfAbsent(stored.leaderEpoch(), node.self());
        require(other == null || other.equals(node.self()), "I-05", "two leaders of epoch ", stored.leaderEpoch());
        for (int i = 0; i < committed.size(); i++) {
            require(has(node, i), "I-01", "a leader without what is committed: ", node.self());
        }
        PartitionLeader leader = new PartitionLeader(ID, node.self(), new LagLimit(LAG_NS, LagLimit.NO_LIMIT), node);
        node.leader = leader;
        leader.onBrokers(running(), nowNs);
        node.knowsBrokers = true;
        leader.begin(stored, node.log.start(), node.log.end(), node.highWatermark, nowNs);
        reportFlushed(node, leader);
        node.highWatermark = leader.highWatermark();
    }

    private void force(Node node) {
        node.flushedOffset = node.log.end();
        if (node.leader != null) {
            reportFlushed(node, node.leader);
        }
    }

    private void reportFlushed(Node node, PartitionLeader leader) {
        leader.onFlushed(mistake == Mistake.COUNT_BEFORE_FORCE ? node.log.end() : node.flushedOffset);
    }

    private void follow(Node node) {
        if (mistake == Mistake.TRUNCATE_TO_HIGH_WATERMARK) {
            node.truncateTo(node.highWatermark);
        }
        PartitionFollower follower = new PartitionFollower(ID);
        follower.begin(stored, node.log.start(), node.log.end(), node.highWatermark);
        node.follower = follower;
        node.highWatermark = follower.highWatermark();
    }

    private List<Replica> running() {
        return registered.values().stream()
                .map(one -> new Replica(one.broker(), one.incarnation()))
                .toList();
    }

    // Leaders.

    private static PartitionLeader leaderOf(Node node) {
        PartitionLeader leader = node.leader;
        if (leader == null) {
            throw new IllegalStateException("does not lead: broker=" + node.id);
        }
        return leader;
    }

    private void append(Node node) {
        appendsLeft--;
        PartitionLeader leader = leaderOf(node);
        node.log.append(new MemoryLog.Entry(leader.state().leaderEpoch(), ++lastId));
        leader.onLogEnd(node.log.end(), node.log.start(), nowNs);
        reportFlushed(node, leader);
    }

    private void news(Node node) {
        PartitionLeader leader = leaderOf(node);
        node.knowsBrokers = true;
        leader.onBrokers(running(), nowNs);
        for (Replica live : running()) {
            if (live.incarnation() > 0) {
                leader.onPeerDead(live.broker(), live.incarnation() - 1, nowNs);
            }
        }
    }

    private void lag(Node node) {
        nowNs += 2 * LAG_NS;
        leaderOf(node).tick(nowNs);
    }

    /** The write of a controller arrives, of whichever term: the store may have moved on since it was decided. */
    private void elect(Election decided) {
        PartitionState next =
                writers.controller().storedAfter(new ControllerWrites.Case(decided.known(), decided.seen(), stored));
        require(next.equals(stored) || next.isNewerThan(stored), "I-14", "an election was written over ", stored);
        stored = next;
    }

    private void write(Node node) {
        Write write = node.write;
        if (write == null) {
            return;
        }
        write.isDecided = true;
        PartitionState next = write.proposed;
        if (writers.leaders()
                .isStored(new IsrWrites.Case(
                        write.by, write.from, next, Objects.requireNonNull(write.seen), stored, registrations()))) {
            require(next.isNewerThan(stored), "I-14", "an older record was written over ", stored);
            for (Replica member : next.isr()) {
                require(stored.isr().contains(member) || isRegistered(member), "I-15", "not registered: ", member);
            }
            stored = next;
            write.isStored = true;
        }
        // The state that it was based on no longer matters.
        write.seen = List.of();
    }

    /** A write is based on the registrations at the time of its request, whenever it arrives. */
    private void send(Node node) {
        Write write = node.write;
        if (write != null && write.seen == null) {
            write.seen = registrations();
        }
    }

    private List<BrokerRegistration> registrations() {
        return List.copyOf(registered.values());
    }

    private boolean isRegistered(Replica replica) {
        BrokerRegistration registration = registered.get(replica.broker());
        return registration != null && registration.incarnation() == replica.incarnation();
    }

    private void told(Node node) {
        Write write = node.write;
        node.write = null;
        PartitionLeader leader = node.leader;
        if (write == null
                || leader == null
                || !write.by.equals(node.self())
                || write.proposed.leaderEpoch() != leader.state().leaderEpoch()) {
            return;
        }
        if (!write.isStored) {
            leader.onIsrProposalFailed(write.proposed, nowNs);
        } else if (write.proposed.isNewerThan(leader.state())) {
            node.applied = write.proposed;
            leader.onStateCommitted(write.proposed, nowNs);
        }
    }

    // Fetches.

    private void fetch(Node node) {
        PartitionState applied = node.applied;
        if (applied == null || node.follower == null) {
            return;
        }
        node.reply = null;
        Node to = nodes.get(applied.leader().broker());
        PartitionLeader leader = to.leader;
        if (leader == null || leader.state().leaderEpoch() != applied.leaderEpoch()) {
            return;
        }
        int epoch = applied.leaderEpoch();
        long offset = node.log.end();
        int lastEpoch = node.log.lastBatchEpoch();
        if (to.log.diverges(lastEpoch, offset)) {
            EpochEnd end = to.log.endOffsetForEpoch(lastEpoch);
            node.reply = new Reply(epoch, true, end.epoch(), end.endOffset(), List.of(), leader.highWatermark());
            return;
        }
        if (leader.onFollowerFetch(node.id, node.incarnation, epoch, offset, WRITABLE, nowNs) == FetchCheck.OK) {
            List<MemoryLog.Entry> entries = new ArrayList<>();
            for (long at = offset; at < to.log.end(); at++) {
                entries.add(to.log.at(at));
            }
            node.reply = new Reply(epoch, false, -1, -1, entries, leader.highWatermark());
        }
    }

    private void deliver(Node node, Reply reply) {
        PartitionFollower follower = node.follower;
        if (follower == null) {
            return;
        }
        if (!ReplyFilter.accepts(ID, node.applied.leaderEpoch(), reply.epoch)
                && mistake != Mistake.REPLY_OF_ANY_EPOCH) {
            return;
        }
        if (reply.diverges) {
            node.truncateTo(follower.truncationFor(reply.endEpoch, reply.endOffset, node.log));
            follower.onTruncated(node.log.start(), node.log.end());
        } else {
            reply.entries.forEach(node.log::append);
            follower.onAppended(node.log.end());
            follower.onLeaderHighWatermark(reply.committed, node.log.start());
        }
        node.highWatermark = follower.highWatermark();
    }

    // Invariants.

    private void commit(Node node) {
        PartitionLeader leader = node.leader;
        for (long at = committed.size(); leader != null && at < leader.highWatermark(); at++) {
            committed.add(node.log.at(at));
        }
    }

    private static boolean has(Node node, MemoryLog.Entry entry, long offset) {
        return offset < node.log.end() && node.log.at(offset).equals(entry);
    }

    private boolean has(Node node, int offset) {
        return has(node, committed.get(offset), offset);
    }

    private void check() {
        List<Replica> candidates = new ArrayList<>(stored.isr());
        candidates.addAll(stored.elr());
        for (Replica candidate : candidates) {
            Node node = nodes.get(candidate.broker());
            boolean mayLead = isFsynced || (candidate.incarnation() >= node.intactSince && !node.lossPossible);
            for (int i = 0; mayLead && i < committed.size(); i++) {
                require(has(node, i), "I-02", "a candidate without what is committed: ", candidate);
            }
        }
        for (Node node : nodes) {
            require(node.highWatermark <= node.log.end(), "I-08", "a high watermark above the log of ", node.id);
            for (long at = 0; at < Math.min(node.highWatermark, committed.size()); at++) {
                require(has(node, (int) at), "I-11", "not what is committed is below the high watermark of ", node.id);
            }
            for (Node other : nodes) {
                checkMatching(node.log, other.log);
            }
        }
    }

    /** Same offset and epoch: then the same record, and the same before it (I-04). */
    private static void checkMatching(MemoryLog one, MemoryLog two) {
        boolean mustBeSame = false;
        for (long at = Math.min(one.end(), two.end()) - 1; at >= 0; at--) {
            mustBeSame |= one.at(at).epoch() == two.at(at).epoch();
            require(!mustBeSame || one.at(at).equals(two.at(at)), "I-04", "logs differ at ", at);
        }
    }

    /** Formats the subject only on failure, because a search makes millions of checks. */
    private static void require(boolean holds, String invariant, String text, Object subject) {
        if (!holds) {
            throw new Broken(invariant + ": " + text + subject);
        }
    }

    /** An invariant violation. */
    static final class Broken extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private Broken(String text) {
            super(text);
        }
    }

    long fingerprint() {
        return Fingerprint.of(
                nowNs,
                LAG_NS,
                nodes,
                registered,
                committed,
                leaders,
                stored,
                election,
                appendsLeft,
                endsLeft,
                powerLeft);
    }
}
