package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.zk.embedded.Greeting.Position;
import io.tidemark.coordination.zk.embedded.Identity.Copy;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.zookeeper.server.util.ZxidUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps a member's identity current, and decides whether it may vote. It outlives the peers, which are
 * replaced after a failed write, and when a member must stop voting or gets another server id. It reaches the server,
 * the directory and the clock only through its arguments, so that a model can run it.
 *
 * <p>The member's own thread calls {@link #load} and {@link #step}, and the peer's thread the methods for epochs. They
 * write under this object's lock. Connection threads only read, and never wait for a disk.
 */
final class Membership {
    private static final long MARK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(5);

    /** Lets an ensemble that has grown from this one member greet it before it forms a quorum alone. */
    private static final long ALONE_NS = TimeUnit.MILLISECONDS.toNanos(3 * GreetingPace.SHORT_PAUSE_MS);

    private static final long SWITCH_NS = TimeUnit.SECONDS.toNanos(2);

    private final MemberList uri;
    private final CoordinationServer.Config config;
    private final IdentityStore file;
    private final @Nullable Identity storedAtStart;
    private final boolean predatesIdentities;
    private final Contacts contacts;
    private final LongSupplier nanoClock;
    private final Logger log;
    private volatile Identity identity;
    private volatile long epoch;
    private volatile String derivedId = "";
    private volatile @Nullable Peer peer;
    private volatile @Nullable Long servingSinceNs;
    private volatile @Nullable String awaited;
    private volatile @Nullable Position floor;
    private volatile boolean isFounding;
    private List<Member> unreachable = List.of();
    private @Nullable String adoptedFrom;
    private long adoptedNs;
    private long startNs;
    private long nextMarkNs;

    /** Reads the identity, and rejects a directory of another member. */
    Membership(MemberList uri, CoordinationServer.Config config, IdentityStore file, LongSupplier nanoClock, Logger log)
            throws IOException {
        this.uri = uri;
        this.config = config;
        this.file = file;
        this.nanoClock = nanoClock;
        this.log = log;
        contacts = new Contacts(nanoClock);
        identity = file.resolve(uri, config.id());
        storedAtStart = file.read();
        // A removed member starts no peer, and the others believe its list only if it reports data.
        epoch = file.epoch();
        predatesIdentities = storedAtStart == null && epoch > 0;
    }

    /** Prepares a run of a peer, after the directory was repaired. */
    synchronized void load() throws IOException {
        epoch = file.epoch();
        if (epoch == 0 && identity.mark() > 0) {
            identity = file.resolve(uri, config.id());
        }
        if (epoch == 0) {
            file.write(identity);
        }
        floor = null;
        isFounding = false;
        startNs = nanoClock.getAsLong();
    }

    /** Runs when the peer has loaded its data, and before it listens. */
    void attach(Peer started) {
        peer = started;
        deriveId(started, contacts.recent());
    }

    void detach() {
        servingSinceNs = null;
        peer = null;
    }

    Identity identity() {
        return identity;
    }

    Roster roster() {
        return identity.roster();
    }

    Contacts contacts() {
        return contacts;
    }

    Greeting greeting() {
        // The epoch is written last, so a member never reports data with the mark of an empty one.
        long current = epoch;
        Identity own = identity;
        Peer running = peer;
        Long sinceNs = servingSinceNs;
        boolean isServing = sinceNs != null && running != null && running.runsWith(own.roster());
        return new Greeting(
                own.ensemble().isEmpty() ? own.withIds(derivedId, own.cluster()) : own,
                config.clusterId().get().orElse(""),
                uri.chroot(),
                current == 0 ? Position.EMPTY : new Position(current, running == null ? 0 : running.lastZxid()),
                isServing ? TimeUnit.NANOSECONDS.toMillis(nanoClock.getAsLong() - Objects.requireNonNull(sinceNs)) : -1,
                running != null && running.leads(),
                awaited);
    }

    /** A connection is only as good as the list by which the peer counts. */
    boolean admits(Greeting own, Greeting theirs) {
        Peer running = peer;
        return running != null && running.runsWith(own.roster()) && own.admits(theirs);
    }

    void heard(Member sender, Greeting theirs) {
        Greeting own = greeting();
        Greeting earlier = contacts.record(sender, theirs);
        if (own.hasQuorum() && own.isForeignTo(theirs) && (earlier == null || !own.isForeignTo(earlier))) {
            log.warn("a member of another cluster is rejected: member={}, {}", sender, own.idsBeside(theirs));
        }
    }

    boolean hasData() {
        return epoch > 0;
    }

    /**
     * An empty member (R30), a copy without a {@link #floor()} (R31) and an outdated member (R31a) abstain. An empty
     * one votes if it was added (R32a), or if all members are empty.
     */
    boolean abstains() {
        Identity own = identity;
        return switch (own.copy()) {
            case OUTDATED -> true;
            case SUSPECTED -> floor == null;
            case NO -> !hasData() && !isFounding && !own.isNewcomer();
        };
    }

    /** Returns the least position that this member may vote for, or null for any (R31). */
    @Nullable
    Position floor() {
        return identity.copy() == Copy.SUSPECTED ? floor : null;
    }

    /** Lets an empty member vote, because all are empty. */
    void found() {
        isFounding = true;
    }

    /** Stores the ids and the list before the member takes a leader's data. */
    synchronized void beforeEpoch(Peer running) throws IOException {
        Greeting own = greeting();
        Greeting leader = leaderOf(running);
        // An empty member may have the id of an ensemble that it has failed to join.
        String known = hasData() ? own.ensemble() : "";
        String ensemble = leader != null && (!hasData() || identity.ensemble().isEmpty()) ? leader.ensemble() : known;
        String cluster = Stream.concat(
                        Stream.of(identity.cluster(), own.hostCluster()),
                        contacts.recent().values().stream().filter(own::admits).map(Greeting::cluster))
                .filter(id -> !id.isEmpty())
                .findFirst()
                .orElse("");
        store(running, identity.withIds(ensemble.isEmpty() ? known : ensemble, cluster));
    }

    /** Runs when the member has stored all that the leader of this epoch started with. */
    synchronized void afterEpoch(Peer running, long newEpoch) throws IOException {
        store(running, identity.reaching(Math.max(running.lastZxid(), ZxidUtils.makeZxid(newEpoch, 0))));
        epoch = newEpoch;
    }

    /** Acts on the data and the greetings. Returns false if the peer must be replaced. */
    synchronized boolean step(Peer running) throws IOException {
        long nowNs = nanoClock.getAsLong();
        if (!running.runsWith(roster())) {
            running.leaveQuorum();
            // A peer that is between an election and a quorum does not react.
            return nowNs - adoptedNs < SWITCH_NS;
        }
        boolean hasQuorum = running.hasQuorum();
        if (hasQuorum != (servingSinceNs != null)) {
            servingSinceNs = hasQuorum ? nowNs : null;
            nextMarkNs = nowNs;
            running.greetNow();
        }
        List<Member> missing = running.unreachable();
        if (!missing.equals(unreachable)) {
            unreachable = missing;
            running.greetNow();
        }
        boolean isJoining = !hasQuorum && !running.isElecting();
        // Read once, because a greeting that has not been used to derive the id would look like another ensemble's.
        Map<String, Greeting> heard = contacts.recent();
        if (!isJoining) {
            deriveId(running, heard);
        }
        Standing standing = new Standing(greeting(), heard);
        Roster committed = running.committedChange(uri.chroot(), standing.own().identity());
        if (committed != null && adopt(running, committed)) {
            return !identity.isRemoved();
        }
        Greeting informed = standing.bestInformed().orElse(null);
        if (informed != null && hasData() && adopt(running, informed.roster())) {
            return !identity.isRemoved();
        }
        if (informed != null && !hasData() && adoptWhileEmpty(informed)) {
            return false;
        }
        if (standing.isRefuted()) {
            log.warn(
                    "the directory of the embedded ZooKeeper is an older copy, so its member does not vote until it has"
                            + " caught up: member={}",
                    identity.own());
            store(running, identity.with(Copy.OUTDATED));
            return false;
        }
        String conflict = hasQuorum ? standing.displacement() : standing.fatalConflict();
        // A joining member cannot derive its id. Without one, it may take its own ensemble for another one.
        if (conflict != null && !(isJoining && standing.own().ensemble().isEmpty())) {
            throw new CoordinationException(conflict);
        }
        if (hasQuorum) {
            withQuorum(running, standing, nowNs);
        } else {
            withoutQuorum(running, standing, nowNs);
        }
        return true;
    }

    Standing standing() {
        return new Standing(greeting(), contacts.recent());
    }

    private void withQuorum(Peer running, Standing standing, long nowNs) throws IOException {
        awaited = null;
        if (identity.ensemble().isEmpty()) {
            // The leader chooses, because the oldest node may be deleted before every member has seen it.
            Greeting leader = leaderOf(running);
            update(running, own -> own.withIds(leader == null ? derivedId : leader.ensemble(), own.cluster()));
        }
        if (nowNs - nextMarkNs >= 0) {
            nextMarkNs = nowNs + MARK_INTERVAL_NS;
            long zxid = running.committedZxid();
            update(running, own -> own.reaching(zxid));
        }
        Identity learnt = identity;
        for (Greeting other : standing.fellows()) {
            learnt = standing.own().admits(other) ? learnt.learning(other.identity()) : learnt;
        }
        if (!learnt.equals(identity)) {
            write(learnt);
        }
    }

    /** The URI may name the address of a replacement that has not happened yet. The others then keep the stored one. */
    private void preferStoredAddresses(Peer running, Standing standing, long nowNs) {
        Identity stored = storedAtStart;
        if (stored == null || !hasData() || !stored.own().equals(identity.own())) {
            return;
        }
        Roster list = stored.roster();
        if (list.version() == roster().version()
                && !list.equals(roster())
                && standing.fellows().stream().anyMatch(other -> list.isSameAs(other.roster()))) {
            identity = identity.with(identity.own(), list);
            adoptedNs = nowNs;
            running.startGreeting();
        }
    }

    private void withoutQuorum(Peer running, Standing standing, long nowNs) {
        preferStoredAddresses(running, standing, nowNs);
        if (roster().all().size() == 1 && nowNs - startNs < ALONE_NS) {
            return;
        }
        Position best = identity.copy() == Copy.SUSPECTED ? standing.mostRecentOfAll() : null;
        if (best != null) {
            floor = best;
        }
        if (!hasData() && roster().all().size() == 1 && awaited == null) {
            found();
        }
    }

    /** Stores a later list, and only then leaves the quorum for an election under that list (R32). */
    private boolean adopt(Peer running, Roster next) throws IOException {
        if (next.version() <= roster().version()) {
            return false;
        }
        servingSinceNs = null;
        write(identity.with(identity.own(), next));
        adoptedNs = nanoClock.getAsLong();
        running.startGreeting();
        running.leaveQuorum();
        log.info("the embedded ZooKeeper has a new member list: members={}, version={}", next, next.version());
        return true;
    }

    /** For an empty member, the URI only says whom to ask. */
    private boolean adoptWhileEmpty(Greeting informed) {
        Roster next = informed.roster();
        Member listed = next.find(identity.own()).orElse(null);
        awaited = listed == null ? informed.ensemble() : null;
        // The versions of two ensembles say nothing about each other.
        boolean isFirst = adoptedFrom == null || Greeting.differ(adoptedFrom, informed.ensemble());
        boolean isLater = next.version() > roster().version() || (isFirst && !next.isSameAs(roster()));
        if (listed == null || !isLater) {
            return false;
        }
        adoptedFrom = informed.ensemble();
        identity = identity.with(listed, next);
        return true;
    }

    /** Returns null if this member leads, or its leader has no greetings. */
    private @Nullable Greeting leaderOf(Peer running) {
        return roster().withServerId(running.electedId())
                .filter(leader -> leader.serverId() != identity.own().serverId())
                .map(contacts::latest)
                .orElse(null);
    }

    /** An uncommitted first write may be replaced, and its id would then make the member a stranger to the others. */
    private void deriveId(Peer running, Map<String, Greeting> heard) {
        if (!hasData() || !identity.ensemble().isEmpty() || !derivedId.isEmpty()) {
            return;
        }
        boolean wasServing = running.committedZxid() > 0;
        String id = running.ensembleId();
        if ((wasServing && running.committedZxid() > 0)
                || predatesIdentities
                || heard.values().stream().anyMatch(other -> other.ensemble().equals(id))) {
            derivedId = id;
        }
    }

    private void update(Peer running, UnaryOperator<Identity> change) throws IOException {
        Identity next = change.apply(identity);
        if (!next.equals(identity)) {
            store(running, next);
        }
    }

    private void store(Peer running, Identity next) throws IOException {
        write(next);
        running.greetNow();
    }

    private void write(Identity next) throws IOException {
        file.write(next);
        identity = next;
    }

    /** An empty member also greets those of its URI, because it may have adopted the list of an outdated member. */
    Stream<Member> toGreet() {
        Identity own = identity;
        Stream<Member> unlisted = uri.all().stream()
                .filter(member -> !hasData() && own.roster().find(member).isEmpty());
        return Stream.concat(
                own.roster().all().stream()
                        .filter(member -> member.serverId() != own.own().serverId()),
                unlisted);
    }
}
