package io.tidemark.coordination.zk.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.zk.embedded.EnsembleModel.Mutant;
import io.tidemark.coordination.zk.embedded.Greeting.Position;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import io.tidemark.coordination.zk.embedded.ModelDirectory.Write;
import io.tidemark.coordination.zk.embedded.Survey.NotYet;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Causes the faults of the {@link EnsembleModel}, within the limits that the protocol states, and follows the advice of
 * errors. It runs the real {@link MemberChanges}. Time passes inside their requests, so commands and faults overlap.
 */
final class ModelOperator implements MemberChanges.Ensemble {
    /** Longer than an election, whose leader would otherwise count the replies of the previous directory. */
    private static final long REPLACEMENT_MS = 3_500;

    private static final int COMMANDS_MAX = 2;

    private enum Fault {
        CRASH,
        PARTITION,
        STALL,
        STALL_OTHERS,
        LAG_AND_LOSE,
        BACK_UP,
        WIPE,
        RESTORE,
        REVERT,
        MOVE_ALL,
        MISPLACE,
        FORCE,
        CHANGE
    }

    private final EnsembleModel model;
    private final SplittableRandom random;
    private final List<Fault> faults = new ArrayList<>();
    private final Map<Long, ModelDirectory> added = new HashMap<>();
    private final IdentityHashMap<byte[], Integer> proposedIn = new IdentityHashMap<>();
    private final List<Fault> losses;
    private final int faultPercent;
    private final int disturbPercent;
    private final int durationMs;
    private ModelHost disturbed;
    private ModelHost reverted;
    private long quietUntilMs;
    private long healMs;
    private int commands;

    ModelOperator(EnsembleModel model) {
        this.model = model;
        random = model.random;
        faultPercent = 2 + random.nextInt(8);
        durationMs = 2_000 + random.nextInt(6_000);
        // Each seed has its own mix, so that frequent faults do not hide the rare ones.
        int mix = random.nextInt(5);
        disturbPercent = mix == 0 ? 70 : random.nextInt(90);
        if (mix == 0) {
            faults.addAll(List.of(Fault.LAG_AND_LOSE, Fault.LAG_AND_LOSE, Fault.MOVE_ALL));
            losses = List.of(Fault.RESTORE);
        } else if (mix == 1) {
            faults.addAll(List.of(Fault.LAG_AND_LOSE, Fault.CHANGE));
            losses = List.of(Fault.WIPE);
        } else {
            losses = List.of(Fault.WIPE, Fault.RESTORE, Fault.REVERT);
            drawFaults();
        }
    }

    private void drawFaults() {
        faults.addAll(List.of(Fault.CRASH, Fault.PARTITION, Fault.BACK_UP, Fault.LAG_AND_LOSE));
        for (Fault fault : Fault.values()) {
            int weight = random.nextBoolean() ? 0 : fault == Fault.FORCE || fault == Fault.MOVE_ALL ? 1 : 3;
            IntStream.range(0, weight).forEach(unused -> faults.add(fault));
        }
    }

    void createEnsemble() {
        List<Integer> ids =
                IntStream.rangeClosed(1, pick(List.of(1, 3, 3, 5))).boxed().toList();
        ids.forEach(id -> model.host(id).uri = uriOf(ids, id));
    }

    /** Returns a URI with these members and the host's own. An unused host makes their number odd. */
    private static MemberList uriOf(List<Integer> members, int own) {
        List<Integer> ids = new ArrayList<>(members);
        if (!ids.contains(own)) {
            ids.add(own);
        }
        if (ids.size() > Roster.SIZE_MAX) {
            ids.remove(0);
        }
        for (int spare = EnsembleModel.HOSTS; ids.size() % 2 == 0; spare--) {
            if (!ids.contains(spare)) {
                ids.add(spare);
            }
        }
        return MemberList.parse(URI.create(
                ids.stream().map(ModelOperator::address).collect(Collectors.joining(",", "zk+embedded://", "/t"))
                        + ids.stream().map(String::valueOf).collect(Collectors.joining(",", "?ids=", ""))));
    }

    private static String address(int id) {
        return "h:" + 10 * id;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    void tick() {
        if (model.nowMs >= healMs) {
            model.hosts.forEach(any -> any.side = 0);
        }
        ModelHost host = disturbed;
        disturbed = null;
        if (host != null && model.hasFaults) {
            cause(pick(List.of(Fault.CRASH, Fault.CRASH, Fault.PARTITION, Fault.STALL_OTHERS, Fault.CHANGE)), host);
        }
        if (reverted != null && !reverted.directory.isReplaced) {
            reverted = null;
        }
        for (ModelHost stopped : model.hosts) {
            if (stopped.failure != null && random.nextInt(20) == 0) {
                followAdvice(stopped);
            }
        }
        if (model.hasFaults && model.nowMs >= quietUntilMs && random.nextInt(100) < faultPercent) {
            cause(pick(faults), pick(model.members()));
        }
    }

    /** Causes a fault at a moment that random ones would rarely hit. */
    void mayDisturb(ModelHost host) {
        if (model.hasFaults && random.nextInt(100) < disturbPercent) {
            disturbed = host;
        }
    }

    private void followAdvice(ModelHost host) {
        if (model.list().withId(host.id).isPresent() || isSettled()) {
            install(host, new ModelDirectory(model), "moves the directory away");
        } else {
            host.failure = null;
        }
    }

    private boolean isSettled() {
        return model.members().stream().filter(model::serves).count()
                >= model.list().majority();
    }

    private void cause(Fault fault, ModelHost member) {
        switch (fault) {
            case CRASH -> crash(random.nextInt(4) == 0 ? pick(model.hosts) : member, random.nextInt(durationMs));
            case PARTITION -> {
                model.hosts.forEach(host -> host.side = random.nextInt(2));
                healMs = model.nowMs + random.nextInt(2 * durationMs);
                model.trace(
                        "partition "
                                + model.hosts.stream().map(host -> host.side).toList(),
                        null);
            }
            case STALL -> pick(model.hosts).stalledUntilMs = model.nowMs + random.nextInt(3_000);
            case STALL_OTHERS -> {
                ModelHost awake = pick(model.members());
                model.hosts.forEach(host -> host.stalledUntilMs = host == awake ? 0 : model.nowMs + 3_000);
            }
            case LAG_AND_LOSE -> lagAndLose(random.nextBoolean() ? member : newest());
            case BACK_UP -> member.backups.add(member.directory.snapshot());
            case WIPE, RESTORE, REVERT, MISPLACE -> {
                if (mayLose(member)) {
                    lose(fault, member);
                }
            }
            case MOVE_ALL -> {
                boolean mayMove = reverted == null && !model.committed().isEmpty();
                for (ModelHost host : mayMove ? model.members() : List.<ModelHost>of()) {
                    crash(host, REPLACEMENT_MS + random.nextInt(1_000));
                    host.directory.hasNewInode = true;
                }
            }
            case FORCE -> {
                if (reverted == null && commands == 0 && haveIds() && !isSettled()) {
                    var unused = force(pick(model.hosts));
                }
            }
            case CHANGE -> {
                if (reverted == null && commands < COMMANDS_MAX) {
                    change(member);
                }
            }
        }
    }

    private void crash(ModelHost host, long downMs) {
        host.stop();
        host.downUntilMs = Math.max(host.downUntilMs, model.nowMs + downMs);
        model.trace("crashes", host);
    }

    /** A minority misses writes. Then a member that has them loses its directory, and returns to that minority. */
    private void lagAndLose(ModelHost victim) {
        List<ModelHost> members = model.members();
        if (members.size() < 3 || !members.stream().allMatch(model::serves)) {
            return;
        }
        victim.backups.add(victim.directory.snapshot());
        List<ModelHost> others = new ArrayList<>(members);
        others.remove(victim);
        model.hosts.forEach(host -> host.side = 0);
        for (int count = (members.size() - 1) / 2; count > 0; count--) {
            others.remove(random.nextInt(others.size())).side = 1;
        }
        quietUntilMs = model.nowMs + 3 * REPLACEMENT_MS;
        healMs = quietUntilMs;
        IntStream.range(0, 5 + random.nextInt(10)).forEach(unused -> pause());
        if (!model.hasFaults || !model.members().contains(victim) || !mayLose(victim)) {
            return;
        }
        Fault loss = pick(losses);
        lose(loss, victim);
        victim.side = 1;
        if (loss == Fault.RESTORE && random.nextInt(3) > 0) {
            members.forEach(host -> crash(host, victim.downUntilMs - model.nowMs));
            healMs = 0;
        }
    }

    private ModelHost newest() {
        return model.members().get(model.members().size() - 1);
    }

    ModelHost mostRecent() {
        return model.members().stream()
                .max(Comparator.comparingLong(host -> host.directory.lastZxid()))
                .orElseThrow();
    }

    /** Another member must keep all acknowledged writes, because nothing could bring them back. */
    private boolean mayLose(ModelHost member) {
        List<Write> committed = model.committed();
        long lost = model.members().stream()
                .filter(other -> other.directory.isReplaced)
                .count();
        return reverted == null
                && (lost == 0 || random.nextInt(4) == 0)
                && !committed.isEmpty()
                && model.members().stream()
                        .filter(other -> other != member && !other.directory.isReplaced)
                        .anyMatch(other -> other.directory.origin == model.origin
                                && other.directory.log.contains(committed.get(committed.size() - 1)));
    }

    private void lose(Fault fault, ModelHost member) {
        ModelHost source = fault == Fault.MISPLACE ? pick(model.hosts) : member;
        if (fault == Fault.MISPLACE && haveIds() && random.nextBoolean()) {
            install(member, ofAnotherEnsemble(member), "gets the directory of another ensemble");
        } else if (fault == Fault.WIPE) {
            install(member, new ModelDirectory(model), "is wiped");
        } else if (!source.backups.isEmpty()) {
            boolean isLatest = fault != Fault.REVERT && random.nextInt(4) > 0;
            ModelDirectory old =
                    (isLatest ? source.backups.get(source.backups.size() - 1) : pick(source.backups)).snapshot();
            old.hasNewInode |= fault != Fault.REVERT;
            if ((fault == Fault.REVERT && !isRefutedByAll(old, member)) || isBeforeARemoval(old) || isAlone(old)) {
                return;
            }
            reverted = fault == Fault.REVERT ? member : null;
            install(member, old, fault + " from host " + source.id);
        }
    }

    /** Limit: a member with data belongs to no ensemble until it has stored an id. */
    private boolean haveIds() {
        return model.members().stream()
                .map(host -> host.directory)
                .allMatch(directory -> directory.epoch() == 0
                        ? directory.isReplaced && !wasAdded(directory, model.list())
                        : !directory.identity.ensemble().isEmpty());
    }

    private static boolean isAlone(ModelDirectory old) {
        return old.epoch() > 0 && old.identity.roster().all().size() == 1;
    }

    /**
     * Gives the oldest member a backup or a URI that lists only itself. Limit: it then starts alone unless another
     * member greets it in time, so no other fault may be in progress.
     */
    boolean takesOldestMemberBack() {
        ModelHost oldest = model.members().get(0);
        ModelDirectory old = oldest.backups.stream()
                .filter(backup -> backup.origin == model.origin && isAlone(backup))
                .findFirst()
                .orElseGet(() -> new ModelDirectory(model))
                .snapshot();
        if (old.identity == null && random.nextBoolean()) {
            return false;
        }
        old.hasNewInode = true;
        install(oldest, old, "returns alone");
        oldest.uri = uriOf(List.of(), oldest.id);
        oldest.downUntilMs += random.nextInt(5_000);
        return true;
    }

    /** Limit: a removed member that has not learnt of its removal can form a quorum with copies from its time. */
    private boolean isBeforeARemoval(ModelDirectory old) {
        return old.epoch() > 0
                && old.origin == model.origin
                && !model.list().all().containsAll(old.identity.roster().all());
    }

    /** Limit: a reverted disk is detected only by a member that has seen a higher mark. */
    private boolean isRefutedByAll(ModelDirectory old, ModelHost member) {
        return commands == 0
                && old.epoch() > 0
                && old.origin == model.origin
                && old.identity.roster().equals(model.list())
                && model.members().stream()
                        .filter(other -> other != member)
                        .map(other -> other.directory)
                        .allMatch(other -> other.epoch() > 0
                                && !other.isReplaced
                                && other.identity.seenOf(old.identity.own()) > old.identity.mark());
    }

    /** Returns a directory with the same list, whose later epoch would win every election. */
    private ModelDirectory ofAnotherEnsemble(ModelHost member) {
        ModelDirectory foreign = new ModelDirectory(model);
        foreign.origin = -(int) model.nextId();
        foreign.currentEpoch = 1_000;
        foreign.log.add(new Write((1_000L << 32) + 1, model.nextId(), null));
        foreign.identity = Identity.initial(model.list().withId(member.id).orElseThrow(), model.list(), "")
                .withIds(foreign.newId(), "")
                .reaching(foreign.lastZxid());
        return foreign;
    }

    private void install(ModelHost host, ModelDirectory directory, String event) {
        host.stop();
        host.uri = uriOf(model.list().ids(), host.id);
        host.directory = directory;
        host.failure = null;
        host.downUntilMs = model.nowMs + REPLACEMENT_MS + random.nextInt(1_000);
        directory.isReplaced = true;
        model.trace(event, host);
    }

    /** Forces a new ensemble. The other hosts keep running with their directories, which the manual advises against. */
    private boolean force(ModelHost host) {
        ModelDirectory directory = host.directory;
        if (directory.epoch() == 0 || directory.origin != model.origin || directory.log.isEmpty()) {
            return false;
        }
        crash(host, 0);
        try {
            Identity old = directory.resolve(host.uri, host.id);
            String id = model.has(Mutant.FORCED_ENSEMBLE_KEEPS_THE_ID) ? old.ensemble() : directory.newId();
            directory.identity = ForcedEnsemble.identity(
                    old, new Position(directory.epoch(), directory.lastZxid()), id, member -> {
                        if (host.reach(member) == null) {
                            throw new ConnectException();
                        }
                        return model.host(member.id()).membership.greeting();
                    });
        } catch (CoordinationException rejected) {
            return false;
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        directory.origin = ++model.origin;
        directory.hasNewInode = false;
        directory.isReplaced = false;
        host.failure = null;
        added.clear();
        model.trace("is forced", host);
        return true;
    }

    /** Follows the manual's steps. */
    void continueFromAMinority() {
        model.hosts.forEach(ModelHost::stop);
        ModelHost best = model.members().stream()
                .filter(host -> host.directory.origin == model.origin && host.directory.epoch() > 0)
                .filter(host -> host.directory.identity.own().id() == host.id)
                .max(Comparator.comparingLong(host -> host.directory.lastZxid()))
                .orElseThrow();
        if (!force(best)) {
            throw new AssertionError("a stopped ensemble cannot be forced: " + best);
        }
        model.hosts.stream()
                .filter(host -> host != best)
                .forEach(host -> install(host, new ModelDirectory(model), "is emptied"));
    }

    void heal() {
        healMs = 0;
        model.hosts.forEach(host -> host.stalledUntilMs = 0);
        // A member of another ensemble stops only if it has no quorum and hears a majority.
        model.hosts.stream()
                .filter(host -> host.directory.epoch() > 0 && host.directory.origin != model.origin)
                .forEach(host -> install(host, new ModelDirectory(model), "is emptied"));
    }

    private void change(ModelHost member) {
        member.backups.add(member.directory.snapshot());
        int size = model.list().all().size();
        boolean removes = size == Roster.SIZE_MAX || (size > 1 && random.nextBoolean());
        ModelHost spare = removes && random.nextBoolean() ? null : prepareSpare();
        var unused = run(Duration.ofSeconds(2 + random.nextInt(15)), changes -> {
            model.trace(
                    "command: remove=" + (removes ? member.id : 0) + ", add=" + (spare == null ? 0 : spare.id), null);
            if (spare == null) {
                return removes && changes.remove(member.id);
            }
            return removes
                    ? changes.replace(member.id, spare.id, address(spare.id))
                    : changes.add(spare.id, address(spare.id));
        });
    }

    /** Replaces a member, or adds one to a list that has no majority without its oldest member. */
    boolean changesMembers() {
        ModelHost member = pick(model.members());
        boolean grows = model.members().size() < 3;
        ModelHost spare = prepareSpare();
        return spare != null
                && run(
                        Duration.ofSeconds(30),
                        changes -> grows
                                ? changes.add(spare.id, address(spare.id))
                                : changes.replace(member.id, spare.id, address(spare.id)))
                && (model.members().size() >= 3 || changesMembers());
    }

    /** Returns an unlisted host that runs with an empty directory, or null while a removed one may still be needed. */
    private ModelHost prepareSpare() {
        List<ModelHost> members = model.members();
        ModelHost spare = pick(
                model.hosts.stream().filter(host -> !members.contains(host)).toList());
        boolean knowsAMember = spare.uri != null
                && spare.uri.all().stream().anyMatch(listed -> members.contains(model.host(listed.id())));
        if (spare.directory.epoch() > 0 || !knowsAMember) {
            if (!isSettled()) {
                return null;
            }
            boolean isNew = spare.uri == null;
            install(spare, new ModelDirectory(model), "is prepared");
            spare.downUntilMs = isNew ? 0 : spare.downUntilMs;
        }
        return spare;
    }

    private boolean run(Duration timeout, Predicate<MemberChanges> command) {
        CoordinationConfig config = CoordinationConfig.builder()
                .operationTimeout(timeout)
                .nanoClock(model::nowNs)
                .build();
        List<Integer> ids = model.list().ids();
        commands++;
        try {
            return command.test(new MemberChanges(uriOf(ids, ids.get(0)), config, this));
        } catch (CoordinationException | IllegalArgumentException failed) {
            model.trace(failed.getMessage(), null);
            return false;
        } finally {
            commands--;
        }
    }

    /** Returns whether this list added the directory's member, and the member still has that directory. */
    boolean wasAdded(ModelDirectory directory, Roster list) {
        return added.get(list.version()) == directory;
    }

    @Override
    public Greeting ask(Member member) throws IOException {
        if (random.nextInt(20) == 0) {
            model.tick();
        }
        ModelHost host = model.host(member.id());
        if (host.peer == null || (host.side != 0 && random.nextBoolean())) {
            throw new ConnectException();
        }
        Greeting reply = Greeting.decode(host.membership.greeting().encode());
        if (model.has(Mutant.CHANGE_BEFORE_THE_LAST_HAS_SETTLED) && reply.hasQuorum()) {
            Identity own = reply.identity();
            return ModelHost.withIdentity(reply, own.with(own.own(), model.list()));
        }
        return reply;
    }

    @Override
    public void updateChange(List<Member> servers, UnaryOperator<byte[]> change) throws NotYet {
        mayDisturb(pick(model.members()));
        pause();
        byte[] read = leaderOf(servers).lastCommittedChange();
        boolean isConditional = !model.has(Mutant.CHANGE_WITHOUT_CONDITION);
        byte[] value = change.apply(isConditional ? read : null);
        pause();
        ModelPeer leader = leaderOf(servers);
        if (value != null && (leader.lastProposedChange() == read || !isConditional)) {
            byte[] proposed = mutated(value);
            proposedIn.put(proposed, leader.origin());
            leader.propose(proposed);
        }
    }

    static Roster listIn(byte[] change) {
        String text = new String(change, UTF_8);
        return Roster.decode(text.substring(text.indexOf(' ') + 1));
    }

    /** A forced ensemble has the changes of the earlier one in its data, and ignores them. */
    boolean isFor(byte[] change, int origin) {
        return proposedIn.get(change) == origin;
    }

    private byte[] mutated(byte[] value) {
        String text = new String(value, UTF_8);
        Roster next = listIn(value);
        Member last = next.all().get(next.all().size() - 1);
        ModelDirectory directory = model.host(last.id()).directory;
        if (directory.identity != null
                && !next.newcomer().isEmpty()
                && next.newcomer().equals(directory.identity.token())) {
            added.put(next.version(), directory);
            directory.wasProposed = true;
        }
        if (model.has(Mutant.ADDED_MEMBER_ABSTAINS)) {
            text = text.substring(0, text.lastIndexOf(';') + 1);
        }
        return text.getBytes(UTF_8);
    }

    private ModelPeer leaderOf(List<Member> servers) throws NotYet {
        return servers.stream()
                .map(member -> model.host(member.id()).peer)
                .filter(Objects::nonNull)
                .map(ModelPeer::servingLeader)
                .filter(Objects::nonNull)
                .findFirst()
                .orElseThrow(() -> new NotYet("the connection is lost"));
    }

    @Override
    public void pause() {
        for (int ticks = 1 + random.nextInt(3); ticks > 0; ticks--) {
            model.tick();
        }
    }
}
