package io.tidemark.coordination;

import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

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
}
