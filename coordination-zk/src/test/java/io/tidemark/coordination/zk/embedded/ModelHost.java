package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.zk.embedded.EnsembleModel.Mutant;
import io.tidemark.coordination.zk.embedded.GreetingPace.Outcome;
import io.tidemark.coordination.zk.embedded.Identity.Copy;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.helpers.NOPLogger;

/** A host in the {@link EnsembleModel}. It runs the real {@link Membership} as {@link EmbeddedServer} does. */
final class ModelHost {
    private static final long ANNOUNCEMENT_MS = 4_000;

    final int id;
    final List<ModelDirectory> backups = new ArrayList<>();
    ModelDirectory directory;
    MemberList uri;
    Membership membership;
    ModelPeer peer;

    /** Why the member has stopped by itself, or null. */
    String failure;

    /** Hosts reach each other only on the same side. */
    int side;

    long downUntilMs;
    long stalledUntilMs;

    private final EnsembleModel model;
    private final List<Greeted> greeted = new ArrayList<>();
    private long announcesUntilMs;

    private static final class Greeted {
        final Member member;
        final GreetingPace pace;
        long nextMs;

        Greeted(Member member) {
            this.member = member;
            pace = new GreetingPace(member);
        }
    }

    ModelHost(EnsembleModel model, int id) {
        this.model = model;
        this.id = id;
        directory = new ModelDirectory(model);
    }

    void stop() {
        closePeer();
        membership = null;
    }

    /** Gives each of the member's threads a turn. */
    void tick() throws IOException {
        try {
            if (membership == null) {
                if (uri != null && failure == null && model.nowMs >= downUntilMs) {
                    start();
                }
                return;
            }
            greet();
            if (peer == null) {
                if (model.nowMs >= announcesUntilMs) {
                    throw new CoordinationException("the member was removed");
                }
                return;
            }
            peer.tick();
            if (model.nowMs >= stalledUntilMs && !model.isDelayed()) {
                supervise();
            }
        } catch (EnsembleModel.Crash crash) {
            model.trace("crashes in a write", this);
            stop();
        } catch (CoordinationException fatal) {
            failure = fatal.getMessage();
            model.checkFailure(this);
            stop();
        }
    }

    private void start() throws IOException {
        var config = new CoordinationServer.Config(
                id,
                Path.of("unused"),
                CoordinationSecurity.none(),
                Duration.ofSeconds(6),
                "member",
                stopped -> {},
                Optional::empty);
        membership = new Membership(uri, config, directory, model::nowNs, NOPLogger.NOP_LOGGER);
        model.trace("starts", this);
        openPeer();
    }

    private void supervise() throws IOException {
        if (!membership.step(peer)) {
            closePeer();
            openPeer();
        } else if (!peer.hasQuorum() && model.random.nextInt(8) == 0) {
            var unused = membership.standing().need(null);
        }
    }

    private void openPeer() throws IOException {
        startGreeting();
        if (membership.identity().isRemoved()) {
            announcesUntilMs = model.nowMs + ANNOUNCEMENT_MS;
            return;
        }
        membership.load();
        if (model.has(Mutant.EMPTY_MEMBER_VOTES)) {
            membership.found();
        }
        directory.currentEpoch = directory.epoch();
        directory.acceptedEpoch = Math.max(directory.acceptedEpoch, directory.currentEpoch);
        peer = new ModelPeer(model, this);
        membership.attach(peer);
        peer.look();
    }

    private void closePeer() {
        if (peer != null) {
            membership.detach();
            peer.close();
            peer = null;
        }
    }

    void startGreeting() {
        greeted.clear();
        membership.toGreet().map(Greeted::new).forEach(greeted::add);
    }

    void greetNow() {
        greeted.forEach(other -> other.nextMs = 0);
    }

    private void greet() {
        for (Greeted other : greeted) {
            if (model.nowMs >= other.nextMs) {
                Outcome outcome = Outcome.ABSENT;
                if (reach(other.member) != null) {
                    boolean isAdmitted = connect(other.member);
                    outcome = isAdmitted && membership.greeting().hasQuorum() ? Outcome.SETTLED : Outcome.REPLIED;
                } else if (model.has(Mutant.COPY_VOTES_WITHOUT_ALL)
                        && membership.identity().copy() == Copy.SUSPECTED) {
                    Greeting own = membership.greeting();
                    membership.heard(
                            other.member, withIdentity(own, own.identity().with(other.member, own.roster())));
                }
                Roster list = model.has(Mutant.OLDEST_MEMBER_GREETED_LATE)
                        ? Roster.first(List.of(other.member))
                        : membership.roster();
                other.nextMs = model.nowMs
                        + (peer == null ? GreetingPace.SHORT_PAUSE_MS : other.pace.pauseMsAfter(outcome, list));
            }
        }
    }

    /** Returns the server that accepts connections at a member's address, or null. */
    ModelPeer reach(Member member) {
        ModelHost other = model.host(member.id());
        return other.side == side ? other.peer : null;
    }

    /** Exchanges greetings as {@link PeerPorts} does, and returns whether both sides admit the connection. */
    boolean connect(Member to) {
        Membership other = model.host(to.id()).membership;
        Greeting own = greetingOf(membership);
        Greeting theirs = greetingOf(other);
        Greeting sent = received(own, theirs);
        Greeting reply = received(theirs, own);
        other.heard(sent.member(), sent);
        membership.heard(to, reply);
        if (model.has(Mutant.LISTS_NOT_COMPARED)
                && !own.isForeignTo(theirs)
                && !own.roster().isSameAs(theirs.roster())) {
            return true;
        }
        return other.admits(theirs, sent)
                && membership.admits(own, reply)
                && reply.member().serverId() == to.serverId();
    }

    private Greeting greetingOf(Membership sender) {
        Greeting sent = sender.greeting();
        Identity all = sent.identity();
        if (!model.has(Mutant.MARKS_NOT_COMPARED)) {
            return sent;
        }
        return withIdentity(
                sent,
                new Identity(
                        all.own(),
                        all.roster(),
                        all.ensemble(),
                        all.replaced(),
                        all.cluster(),
                        all.token(),
                        all.mark(),
                        all.copy(),
                        Map.of()));
    }

    private Greeting received(Greeting sent, Greeting receiver) {
        return model.has(Mutant.IDS_NOT_COMPARED) && !receiver.ensemble().isEmpty()
                ? withIdentity(sent, sent.identity().withIds(receiver.ensemble(), ""))
                : sent;
    }

    static Greeting withIdentity(Greeting of, Identity identity) {
        return new Greeting(
                identity, of.hostCluster(), of.chroot(), of.position(), of.servingMs(), of.leads(), of.awaited());
    }

    @Override
    public String toString() {
        Identity own = membership == null ? directory.read() : membership.identity();
        return "host=" + id + ", side=" + side + ", origin=" + directory.origin + ", replaced=" + directory.isReplaced
                + ", epoch=" + directory.epoch() + ", writes=" + directory.log.size() + ", peer=" + peer
                + (own == null
                        ? ""
                        : ", serverId=" + own.own().serverId() + ", list="
                                + own.roster().version() + own.roster().ids() + ", id=" + own.ensemble() + ", copy="
                                + own.copy())
                + (failure == null ? "" : ", failure=" + failure);
    }
}
