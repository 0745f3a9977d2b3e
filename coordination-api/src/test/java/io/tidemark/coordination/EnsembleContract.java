package io.tidemark.coordination;

import static io.tidemark.coordination.ContractCase.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/**
 * Member failures in a three-member service: contract cases 25, 26, 28, 41, 45, 47, 53 and 58. To test a back end,
 * write a subclass.
 */
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class EnsembleContract {
    /** For sessions that must outlive what is done to the service. */
    private static final Duration LONG_TTL = Duration.ofSeconds(40);

    private final List<Coordination> clients = new ArrayList<>();
    private @Nullable EnsembleFixture opened;
    private int cases;

    /** Starts the service. */
    protected abstract EnsembleFixture openFixture() throws Exception;

    @BeforeAll
    final void open() throws Exception {
        opened = openFixture();
    }

    @AfterEach
    final void repair() {
        clients.forEach(Coordination::close);
        clients.clear();
        cases++;
        fixture().repair();
    }

    @AfterAll
    final void close() {
        fixture().close();
    }

    protected final EnsembleFixture fixture() {
        return Objects.requireNonNull(opened, "the service is there while a test runs");
    }

    private static CoordinationConfig.Builder config() {
        return CoordinationConfig.builder()
                .connectTimeout(Duration.ofSeconds(2))
                .operationTimeout(Duration.ofSeconds(5));
    }

    protected final Coordination openClient() {
        Coordination client = fixture().openClient("/case-" + cases, config());
        clients.add(client);
        return client;
    }

    private Coordination openClientOf(int member) {
        Coordination client = fixture().openClientOf(member, "/case-" + cases, config());
        clients.add(client);
        return client;
    }

    private static <T> T onceReachable(Supplier<CompletionStage<T>> call) {
        long beganNs = System.nanoTime();
        while (true) {
            CompletionStage<T> stage = call.get();
            Await.until(() -> "the end of a call", stage.toCompletableFuture()::isDone);
            if (!stage.toCompletableFuture().isCompletedExceptionally()) {
                return Await.value(stage);
            }
            CoordinationException failed = Await.failure(CoordinationException.class, stage);
            if (System.nanoTime() - beganNs > Await.DEADLINE.toNanos()) {
                throw new AssertionError("the service does not come back", failed);
            }
        }
    }

    /** Creates a key, retrying until it exists. */
    private static void put(Coordination client, String path) {
        Txn txn = Txn.builder().create(Key.of(path), bytes("v")).build();
        TxnResult result = onceReachable(() -> client.commit(txn));
        assertTrue(
                result.isCommitted() || result.equals(new TxnResult.Conflict(0, TxnResult.Kind.EXISTS)),
                () -> "unexpected: " + result);
    }

    private static Optional<Entry> get(Coordination client, String path) {
        return onceReachable(() -> client.get(Key.of(path), ReadMode.LINEARIZABLE));
    }

    protected static Session openSession(Coordination client, Duration ttl) {
        return onceReachable(() -> client.openSession(ttl));
    }

    private static void createEphemeral(Coordination client, String path, Session session) {
        Txn txn =
                Txn.builder().createEphemeral(Key.of(path), bytes("v"), session).build();
        assertTrue(onceReachable(() -> client.commit(txn)).isCommitted());
    }

    // Cases 26 and 41: sessions, ephemeral keys and watches survive a crash of the service's leader.
    @Test
    void shouldOutliveTheLeaderOfTheService() {
        Coordination client = openClient();
        Session session = openSession(client, LONG_TTL);
        createEphemeral(client, "/w/mine", session);
        WatchView view = new WatchView();
        Await.done(client.watch(Key.of("/w"), view).ready());
        fixture().kill(fixture().leader());
        put(client, "/w/after");
        Await.until(
                () -> "the watch to see both: " + view.values(),
                () -> view.values().keySet().containsAll(Set.of("/w/mine", "/w/after")));
        Await.until(() -> "the session to be back", () -> session.state() == Session.State.CONNECTED);
        assertTrue(session.isValid(Duration.ZERO));
        assertTrue(get(client, "/w/mine").orElseThrow().isOwnedBy(session));
    }

    // Case 45, CO-10: a leader that was paused during an election must not serve stale reads when it resumes.
    @Test
    @Tag("long")
    void shouldNotReadThePastFromALeaderThatWasDeposed() {
        int deposed = fixture().leader();
        Coordination late = openClientOf(deposed);
        put(late, "/before");
        assertTrue(get(late, "/before").isPresent());
        fixture().pause(deposed);
        Coordination writer = openClientOf((deposed + 1) % EnsembleFixture.MEMBERS);
        put(writer, "/after");
        CompletionStage<Optional<Entry>> asleep = late.get(Key.of("/after"), ReadMode.LINEARIZABLE);
        Await.until(() -> "the end of a read", asleep.toCompletableFuture()::isDone);
        Await.failure(ConnectionLostException.class, asleep);
        fixture().resume(deposed);
        assertTrue(get(late, "/after").isPresent(), "a linearizable read showed the past");
    }

    // Cases 25, 28 and 47: the one remaining member is reachable, but must not commit or renew sessions.
    @Test
    @Tag("long")
    void shouldDecideNothingWithoutAMajority() {
        Coordination client = openClient();
        Session session = openSession(client, fixture().ttl());
        createEphemeral(client, "/mine", session);
        int leader = fixture().leader();
        fixture().pause(leader);
        fixture().pause((leader + 1) % EnsembleFixture.MEMBERS);
        Await.until(() -> "the session to be invalid", () -> !session.isValid(Duration.ZERO));
        CompletionStage<Optional<Entry>> read = client.get(Key.of("/mine"), ReadMode.LINEARIZABLE);
        CompletionStage<TxnResult> write =
                client.commit(Txn.builder().create(Key.of("/other"), bytes("v")).build());
        Await.until(() -> "the end of a read", read.toCompletableFuture()::isDone);
        Await.failure(ConnectionLostException.class, read);
        Await.until(() -> "the end of a write", write.toCompletableFuture()::isDone);
        Await.failure(CoordinationException.class, write);
        fixture().repair();
        assertEquals(Session.State.EXPIRED, Await.value(session.terminated()));
        Await.until(() -> "the key to vanish", () -> get(client, "/mine").isEmpty());
        Session next = openSession(client, fixture().ttl());
        createEphemeral(client, "/mine", next);
    }

    // Case 41: each member is killed and started in turn, under traffic. Nothing that was acknowledged is lost.
    @Test
    @Tag("long")
    void shouldLoseNothingInARollingRestart() {
        Coordination client = openClient();
        Session session = openSession(client, LONG_TTL);
        createEphemeral(client, "/mine", session);
        WatchView view = new WatchView();
        Await.done(client.watch(Key.of("/w"), view).ready());
        Set<String> acknowledged = new TreeSet<>();
        for (int member = 0; member < EnsembleFixture.MEMBERS; member++) {
            fixture().kill(member);
            putSome(client, "/w/down-" + member, acknowledged);
            fixture().start(member);
            putSome(client, "/w/up-" + member, acknowledged);
        }
        Await.until(
                () -> "the watch to see " + acknowledged + ": " + view.values(),
                () -> view.values().keySet().equals(acknowledged));
        for (String path : acknowledged) {
            assertTrue(get(client, path).isPresent(), "lost: " + path);
        }
        Await.until(() -> "the session to be back", () -> session.state() == Session.State.CONNECTED);
        assertTrue(get(client, "/mine").orElseThrow().isOwnedBy(session));
    }

    private static void putSome(Coordination client, String prefix, Set<String> acknowledged) {
        for (int i = 0; i < 10; i++) {
            put(client, prefix + "-" + i);
            acknowledged.add(prefix + "-" + i);
        }
    }

    // Case 26: the members become unreachable in turn, and the session fails over.
    @Test
    @Tag("long")
    void shouldMoveToTheMemberThatIsReachable() {
        Coordination client = openClient();
        Session session = openSession(client, LONG_TTL);
        createEphemeral(client, "/mine", session);
        for (int reachable = 0; reachable < EnsembleFixture.MEMBERS; reachable++) {
            fixture().heal(client);
            for (int member = 0; member < EnsembleFixture.MEMBERS; member++) {
                if (member != reachable) {
                    fixture().cutOff(client, member);
                }
            }
            put(client, "/by/" + reachable);
            Await.until(() -> "the session to be back", () -> session.state() == Session.State.CONNECTED);
        }
        assertTrue(session.isValid(Duration.ZERO));
        assertTrue(get(client, "/mine").orElseThrow().isOwnedBy(session));
    }

    // The member keeps its connections open. No request of the client times out, and its watch must move regardless.
    @Test
    @Tag("long")
    void shouldLeaveASilentMember() {
        Coordination writer = openClient();
        Coordination client = fixture()
                .openClient(
                        "/case-" + cases,
                        CoordinationConfig.builder()
                                .connectTimeout(Duration.ofMinutes(5))
                                .operationTimeout(Duration.ofMinutes(5)));
        clients.add(client);
        fixture().cutOff(client, 1);
        fixture().cutOff(client, 2);
        Session session = openSession(client, Duration.ofSeconds(15));
        WatchView view = new WatchView();
        Await.done(client.watch(Key.of("/w"), view).ready());
        List<Session.State> states = new CopyOnWriteArrayList<>();
        session.addListener((changed, state) -> states.add(state));
        fixture().heal(client);
        fixture().proxies(client).get(0).partition();
        put(writer, "/w/after");
        CompletionStage<Optional<Entry>> inFlight = client.get(Key.of("/w/after"), ReadMode.LINEARIZABLE);
        Await.until(() -> "the session to move: " + states, () -> {
            assertTrue(session.isValid(session.ttl().dividedBy(3)), "a broker would have stopped acknowledging");
            return states.contains(Session.State.SUSPENDED) && session.state() == Session.State.CONNECTED;
        });
        Await.until(() -> "the watch to move", () -> view.values().containsKey("/w/after"));
        assertTrue(Await.value(inFlight).isPresent());
        createEphemeral(client, "/mine", session);
    }

    // Cases 53 and 58, CO-11: the elected client is partitioned while the service's leader crashes.
    @Test
    @Tag("long")
    void shouldHaveOneLeaderWhileTheServiceElectsItsOwn() {
        Coordination first = openClient();
        Coordination second = openClient();
        Leadership old = campaign(first);
        CompletableFuture<Leadership> next = election(second)
                .campaign(openSession(second, LONG_TTL), bytes("second"))
                .toCompletableFuture();
        for (int member = 0; member < EnsembleFixture.MEMBERS; member++) {
            fixture().cutOff(first, member);
        }
        fixture().kill(fixture().leader());
        Await.until(() -> "a successor", () -> {
            boolean followed = next.isDone();
            assertFalse(followed && old.isValid(Duration.ZERO), "two valid leaders");
            return followed;
        });
        Leadership current = Await.value(next);
        assertEquals(old.term() + 1, current.term());
        assertTrue(onceReachable(() -> second.commit(current.guard(Txn.builder())
                        .create(Key.of("/by/next"), bytes("v"))
                        .build()))
                .isCommitted());
        fixture().heal(first);
        TxnResult late = onceReachable(() -> first.commit(
                old.guard(Txn.builder()).create(Key.of("/by/old"), bytes("v")).build()));
        assertEquals(new TxnResult.Conflict(0, TxnResult.Kind.VERSION), late);
        Await.done(old.lost());
        assertFalse(old.isValid(Duration.ZERO));
    }

    private Leadership campaign(Coordination client) {
        Session session = openSession(client, fixture().ttl());
        return Await.value(election(client).campaign(session, bytes("first")));
    }

    private static LeaderElection election(Coordination client) {
        return LeaderElection.byName(client, Key.of("/leader"), Key.of("/leader_epoch"));
    }
}
