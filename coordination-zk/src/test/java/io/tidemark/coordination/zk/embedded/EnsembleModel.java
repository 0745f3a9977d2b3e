package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.zk.embedded.Identity.Copy;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import io.tidemark.coordination.zk.embedded.ModelDirectory.Write;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Runs the real decisions of embedded members over a model of ZooKeeper, and checks the invariants. The {@link
 * ModelOperator} causes the faults and runs the commands. One thread runs everything. Depends only on the seed.
 */
final class EnsembleModel {
    /** Wrong designs, which the invariants must detect. Each falsifies the input of one rule, or bypasses the rule. */
    enum Mutant {
        NONE(0),
        IDS_NOT_COMPARED(4),
        UNCOMMITTED_WRITE_GIVES_THE_ID(0),
        EMPTY_MEMBER_VOTES(0),
        MAJORITY_STARTS_AN_ENSEMBLE(40),
        OLDEST_MEMBER_GREETED_LATE(0),
        COPY_NOT_DETECTED(7),
        COPY_VOTES_WITHOUT_ALL(6),
        COPY_VOTES_FOR_OLDER_DATA(6),
        COPY_STAYS_IN_ITS_ROUND(17),
        MARKS_NOT_COMPARED(1),
        LISTS_NOT_COMPARED(0),
        LIST_NOT_STORED(0),
        UNCOMMITTED_LIST_ADOPTED(0),
        CHANGE_WITHOUT_CONDITION(3),
        CHANGE_BEFORE_THE_LAST_HAS_SETTLED(160),
        ADDED_MEMBER_ABSTAINS(2),
        EVERY_DIRECTORY_HAS_THE_TOKEN(0),
        FORCED_ENSEMBLE_KEEPS_THE_ID(1);

        /** The seed to try first. If a later one is needed, the test prints it. */
        final long seed;

        Mutant(long seed) {
            this.seed = seed;
        }
    }

    /** A host loses power. */
    @SuppressWarnings("serial")
    static final class Crash extends RuntimeException {}

    private record Version(int origin, long number) {}

    static final int HOSTS = 6;

    private static final boolean TRACES = Boolean.getBoolean("ensemble.trace");
    private static final long TICK_MS = 100;
    private static final long FAULTS_MS = 60_000;
    private static final long RECOVERY_MS = 25_000;

    final SplittableRandom random;
    final List<ModelHost> hosts;
    final ModelOperator operator;
    long nowMs;
    boolean hasFaults = true;

    /** The ensemble that the operator uses. Each forced ensemble has a higher number. */
    int origin;

    private final Mutant mutant;
    private final Map<Integer, List<Write>> committed = new HashMap<>();
    private final Map<Version, Roster> lists = new HashMap<>();
    private final Map<Version, Set<Long>> holders = new HashMap<>();
    private final int delayPercent;
    private final int crashPermille;
    private final int writePercent;
    private long ids;

    EnsembleModel(long seed, Mutant mutant) {
        random = new SplittableRandom(seed);
        this.mutant = mutant;
        delayPercent = random.nextInt(40);
        crashPermille = random.nextInt(3) * 10;
        writePercent = 5 + random.nextInt(40);
        hosts = IntStream.rangeClosed(1, HOSTS)
                .mapToObj(id -> new ModelHost(this, id))
                .toList();
        operator = new ModelOperator(this);
    }

    void run() {
        operator.createEnsemble();
        while (nowMs < FAULTS_MS) {
            tick();
        }
        hasFaults = false;
        operator.heal();
        if (!recovers()) {
            check(!mustRecover(), () -> "the members have their data, and do not all serve");
            operator.continueFromAMinority();
            check(recovers(), () -> "a forced ensemble does not serve");
        }
        check(operator.changesMembers() && recovers(), () -> "a healthy ensemble cannot change its members");
        if (operator.takesOldestMemberBack()) {
            check(recovers(), () -> "the oldest member does not return");
        }
    }

    void tick() {
        nowMs += TICK_MS;
        int first = random.nextInt(HOSTS);
        try {
            for (int index = 0; index < HOSTS; index++) {
                hosts.get((first + index) % HOSTS).tick();
            }
            operator.tick();
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    /** Returns whether all members come to serve, and commit further writes. */
    private boolean recovers() {
        long endMs = nowMs + RECOVERY_MS;
        int before = committed().size();
        while (nowMs < endMs) {
            tick();
            if (!members().stream().allMatch(this::serves)) {
                before = committed().size();
            } else if (committed().size() > before + 1) {
                return true;
            }
        }
        return false;
    }

    boolean serves(ModelHost host) {
        return host.peer != null
                && host.peer.hasQuorum()
                && host.directory.origin == origin
                && host.peer.runsWith(list());
    }

    /** Returns whether a majority may vote, or every member has data. */
    private boolean mustRecover() {
        Roster list = list();
        List<ModelDirectory> all = members().stream()
                .map(host -> host.directory)
                .filter(directory -> directory.identity != null)
                .toList();
        long voters = all.stream()
                .filter(directory -> !directory.isReplaced && directory.read().copy() == Copy.NO)
                .filter(directory -> directory.epoch() > 0 || operator.wasAdded(directory, list))
                .count();
        long withData = all.stream()
                .filter(directory -> directory.epoch() > 0 && directory.origin == origin)
                .filter(directory -> directory.read().copy() != Copy.OUTDATED)
                .count();
        return voters >= list.majority()
                || withData == list.all().size()
                || committed().isEmpty();
    }

    /** Returns the latest list that a member of the operator's ensemble has stored. */
    Roster list() {
        return hosts.stream()
                .map(host -> host.directory)
                .filter(directory -> directory.origin == origin && directory.epoch() > 0)
                .map(directory -> directory.identity.roster())
                .max(Comparator.comparingLong(Roster::version))
                .orElseGet(() -> Roster.first(host(1).uri.all()));
    }

    List<ModelHost> members() {
        return list().ids().stream().map(this::host).toList();
    }

    List<Write> committed() {
        return committed.computeIfAbsent(origin, none -> new ArrayList<>());
    }

    /** Invariant: all leaders of an ensemble commit one sequence of writes, so no acknowledged write is lost. */
    void checkCommit(ModelHost leader, int length) {
        List<Write> known = committed.computeIfAbsent(leader.directory.origin, none -> new ArrayList<>());
        List<Write> own = leader.directory.log;
        for (int index = 0; index < length; index++) {
            if (index == known.size()) {
                checkChange(leader.directory.origin, own.get(index).change());
                known.add(own.get(index));
            }
            check(known.get(index).equals(own.get(index)), () -> "an acknowledged write is lost: leader=" + leader.id);
        }
    }

    /** Invariant: the data of one ensemble never replaces that of another. */
    void checkCopy(ModelHost leader, ModelHost follower) {
        check(
                follower.directory.log.isEmpty() || follower.directory.origin == leader.directory.origin,
                () -> "the data of another ensemble is erased: follower=" + follower.id + ", leader=" + leader.id);
    }

    /** Invariants: each version is committed once, and only after a majority of the previous list has stored that. */
    private void checkChange(int of, byte[] value) {
        if (value == null || !operator.isFor(value, of)) {
            return;
        }
        Roster next = ModelOperator.listIn(value);
        check(lists.put(new Version(of, next.version()), next) == null, () -> "two lists have one version: " + next);
        Version previous = new Version(of, next.version() - 1);
        check(
                holders.getOrDefault(previous, Set.of()).size()
                        >= lists.get(previous).majority(),
                () -> "a list is committed before a majority has the previous one: " + next);
    }

    /** Invariant: a member stores only a list that is committed, or with which its ensemble began. */
    void checkStoredList(ModelDirectory directory) {
        Roster list = directory.identity.roster();
        if (directory.epoch() == 0 || directory.origin < 0) {
            return;
        }
        Version version = new Version(directory.origin, list.version());
        if (lists.keySet().stream().noneMatch(known -> known.origin == directory.origin)) {
            lists.put(version, list);
        }
        // A copy from before the first write has no id, so it takes any ensemble's list (R29). It has nothing to lose.
        if (directory.log.isEmpty() && !list.equals(lists.get(version)) && lists.containsValue(list)) {
            return;
        }
        check(list.equals(lists.get(version)), () -> "a member stores a list that is not committed: " + list);
        if (!directory.identity.isRemoved()) {
            holders.computeIfAbsent(version, none -> new HashSet<>())
                    .add(directory.identity.own().serverId());
        }
    }

    /** Invariant: only the directory that a command has added may vote as that of an added member. */
    void checkVoter(ModelHost host) {
        check(
                !host.membership.identity().isNewcomer()
                        || host.directory.wasProposed
                        || host.membership.abstains()
                        || host.membership.hasData(),
                () -> "an emptied member votes as an added one: host=" + host.id);
    }

    /** Invariant: a listed member that has its own directory never stops. */
    void checkFailure(ModelHost host) {
        trace("fails", host);
        ModelDirectory directory = host.directory;
        Optional<Member> listed = list().withId(host.id);
        boolean hasOwnDirectory = !directory.isReplaced
                && (directory.epoch() == 0
                        ? committed().isEmpty()
                        : directory.origin == origin && listed.equals(Optional.of(directory.identity.own())));
        check(listed.isEmpty() || !hasOwnDirectory, () -> "a member stops without a reason: host=" + host.id);
    }

    private void check(boolean holds, Supplier<String> violation) {
        if (!holds) {
            StringBuilder text = new StringBuilder(violation.get() + ", atMs=" + nowMs);
            hosts.forEach(host -> text.append("\n    ").append(host));
            throw new AssertionError(text.toString());
        }
    }

    void trace(String event, ModelHost host) {
        if (TRACES) {
            System.out.println(nowMs + " " + event + (host == null ? "" : ": " + host));
        }
    }

    ModelHost host(int id) {
        return hosts.get(id - 1);
    }

    boolean has(Mutant wanted) {
        return mutant == wanted;
    }

    boolean isDelayed() {
        return random.nextInt(100) < (hasFaults ? delayPercent : 5);
    }

    boolean wantsWrite() {
        return random.nextInt(100) < (hasFaults ? writePercent : 20);
    }

    void mayCrash() {
        if (hasFaults && random.nextInt(1_000) < crashPermille) {
            throw new Crash();
        }
    }

    long nextId() {
        return ++ids;
    }

    long nowNs() {
        return TimeUnit.MILLISECONDS.toNanos(nowMs);
    }
}
