package io.tidemark.coordination;

import static io.tidemark.coordination.ContractCase.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * The part of the contract about certificates, logins and permissions that change while a client runs. A subclass lists
 * the faults that its service can have. They run one after another, so they can share the service.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
public abstract class RejectionContract {
    /** Outlasts every fault, also one that restarts three servers twice on a busy machine. */
    private static final Duration TTL = Duration.ofMinutes(2);

    private final AtomicInteger runs = new AtomicInteger();

    /** A change of the service or of the clients' files. {@code end} reverts {@code begin}. */
    public record Fault(String name, Runnable begin, Runnable end) {}

    /** For subclasses. */
    protected RejectionContract() {}

    /** Opens a client with the certificates and credentials that the faults affect. The caller closes it. */
    protected abstract Coordination openClient(CoordinationConfig.Builder config);

    /** Makes the client connect and log in again, to the next member if there are several. */
    protected abstract void reconnect(Coordination client);

    /** Returns the faults during which the whole service denies access to every client. */
    protected abstract List<Fault> rejections();

    /** Returns the faults that must deny nothing, such as one of a single member. The default is none. */
    protected List<Fault> toleratedFaults() {
        return List.of();
    }

    /** Returns the number of members. The default is 1. */
    protected int members() {
        return 1;
    }

    // Case 60.
    @TestFactory
    final Stream<DynamicTest> shouldReportARejectionAndRecover() {
        return cases(rejections(), Run::rejected);
    }

    // Case 61.
    @TestFactory
    final Stream<DynamicTest> shouldKeepWorkingWhileAMemberAccepts() {
        return cases(toleratedFaults(), Run::tolerated);
    }

    private Stream<DynamicTest> cases(List<Fault> faults, Consumer<Run> steps) {
        return faults.stream()
                .map(fault -> DynamicTest.dynamicTest(fault.name(), () -> {
                    try (Coordination client = open()) {
                        steps.accept(new Run(fault, client));
                    }
                }));
    }

    private Coordination open() {
        return openClient(CoordinationConfig.builder().operationTimeout(Await.DEADLINE.dividedBy(2)));
    }

    /** Collects the causes that a watch reports. */
    private static final class View extends WatchView {
        private final List<Throwable> causes = new CopyOnWriteArrayList<>();

        @Override
        public synchronized void onDegraded(Throwable cause) {
            causes.add(cause);
        }

        boolean wasDenied() {
            return causes.stream().anyMatch(AccessDeniedException.class::isInstance);
        }
    }

    /** One client with a watch, a leader and a waiting candidate, during one fault. */
    private final class Run {
        private final Key dir = Key.of("/run-" + runs.incrementAndGet());
        private final View view = new View();
        private final Fault fault;
        private final Coordination client;
        private final Watch watch;
        private final Session session;
        private final Leadership leader;
        private final CompletableFuture<Leadership> candidate;

        Run(Fault fault, Coordination client) {
            this.fault = fault;
            this.client = client;
            LeaderElection election = LeaderElection.byQueue(client, dir.child("election"), dir.child("term"));
            leader = Await.value(election.campaign(Await.value(client.openSession(TTL)), bytes("leader")));
            session = Await.value(client.openSession(TTL));
            candidate = election.campaign(session, bytes("candidate")).toCompletableFuture();
            watch = client.watch(dir, view);
            Await.until(() -> "the candidate's key", () -> view.values().containsValue("candidate"));
        }

        void rejected() {
            View lateView = new View();
            fault.begin().run();
            try {
                reconnect(client);
                Await.until(() -> "a report of the rejection: causes=" + view.causes, view::wasDenied);
                assertInstanceOf(
                        AccessDeniedException.class, watch.interruption().orElseThrow());
                Await.failure(AccessDeniedException.class, client.get(dir, ReadMode.LINEARIZABLE));
                Await.failure(
                        AccessDeniedException.class, client.watch(dir, lateView).ready());
                Await.failure(AccessDeniedException.class, leader.resign());
                try (Coordination starting = open()) {
                    Await.failure(AccessDeniedException.class, starting.get(dir, ReadMode.LINEARIZABLE));
                }
            } finally {
                fault.end().run();
            }
            Await.until(
                    () -> "the watch: " + watch.interruption(),
                    () -> watch.interruption().isEmpty());
            assertCandidateLeads();
            Await.until(
                    () -> "the watch that was rejected from its start",
                    () -> !lateView.values().isEmpty());
        }

        void tolerated() {
            fault.begin().run();
            try {
                // A new watch comes first, so that it meets the fault on the old connection.
                Await.done(client.watch(dir, new View()).ready());
                for (int i = 0; i < members(); i++) {
                    assertServed();
                    reconnect(client);
                }
                assertServed();
                Await.done(leader.resign());
                assertCandidateLeads();
                assertFalse(view.wasDenied(), view.causes::toString);
            } finally {
                fault.end().run();
            }
        }

        private void assertServed() {
            Await.value(client.get(dir, ReadMode.LINEARIZABLE));
            Await.until(() -> "the session: " + session, () -> session.state() == Session.State.CONNECTED);
        }

        private void assertCandidateLeads() {
            assertEquals(leader.term() + 1, Await.value(candidate).term());
            Await.until(
                    () -> "the watch to see the new term: " + watch.interruption(),
                    () -> Long.toString(leader.term() + 1)
                            .equals(view.values().get(dir.child("term").path())));
            assertTrue(session.isValid(Duration.ZERO));
        }
    }
}
