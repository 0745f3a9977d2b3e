package io.tidemark.coordination;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Interrupts and errors. Not part of the contract suite, so other back ends may choose whether to run them. */
public interface HostSafetyCases extends ContractCase {
    @Test
    default void shouldEndSessionsWhenClosedByAnInterruptedCaller() {
        Coordination other = openClient();
        Coordination client = openClient();
        Session session = openSession(client);
        ContractCase.createEphemeral(client, "/one", "1", session);
        ContractCase.createEphemeral(client, "/two", "2", openSession(client));
        Thread.currentThread().interrupt();
        session.close();
        assertTrue(Thread.interrupted());
        assertTrue(ContractCase.read(other, "/one").isEmpty());
        Thread.currentThread().interrupt();
        client.close();
        assertTrue(Thread.interrupted());
        assertTrue(ContractCase.read(other, "/two").isEmpty());
    }

    @Test
    default void shouldPassAnErrorOfAListenerToTheHandler() {
        CompletableFuture<Throwable> reported = new CompletableFuture<>();
        Coordination client = fixture().openClient(config().callbackErrorHandler(reported::complete));
        Error error = new NoSuchMethodError("injected");
        openSession(client).addListener((session, state) -> {
            throw error;
        });
        assertSame(error, Await.value(reported));
        assertTrue(ContractCase.read(client, "/absent").isEmpty());
    }

    @Test
    @SuppressWarnings("NullAway")
    default void shouldFailOnlyTheCallWithABadArgument() {
        Duration forever = ChronoUnit.FOREVER.getDuration();
        Coordination client = openClient();
        Session session = Await.value(client.openSession(forever));
        Key key = Key.of("/leader");
        LeaderElection election = LeaderElection.byName(client, key, Key.of("/term"));
        List<Executable> calls = List.of(
                () -> client.get(null, ReadMode.LINEARIZABLE),
                () -> client.get(key, null),
                () -> client.list(null, ReadMode.LINEARIZABLE),
                () -> client.list(key, null),
                () -> client.watch(key, null),
                () -> client.commit(null),
                () -> client.openSession(null),
                () -> session.addListener(null),
                () -> election.with(null, null),
                () -> election.campaign(null, new byte[0]));
        calls.forEach(call -> assertThrows(NullPointerException.class, call));
        assertFalse(session.isValid(forever));
        assertTrue(session.isValid(forever.negated()));
        assertTrue(Await.value(election.campaign(session, new byte[0])).isValid(Duration.ZERO));
    }
}
