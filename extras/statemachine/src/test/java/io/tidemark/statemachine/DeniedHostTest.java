package io.tidemark.statemachine;

import static io.tidemark.statemachine.Cluster.await;
import static io.tidemark.statemachine.Cluster.failure;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.security.Principal;
import io.tidemark.security.Right;
import io.tidemark.security.SecurityConfig;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A host loses its rights for a while. */
@Tag("slow")
class DeniedHostTest extends OneBroker {
    @Test
    void shouldContinueWhenItsRightsReturnButNotStartWithout() {
        final AtomicBoolean isAllowed = new AtomicBoolean(true);
        final AtomicInteger deniedReads = new AtomicInteger();
        startBroker(config -> config.security(SecurityConfig.builder()
                .authorizer((principal, right, type, name) -> {
                    final boolean result = isAllowed.get();
                    deniedReads.addAndGet(!result && right == Right.READ ? 1 : 0);
                    return result;
                })
                .build()));
        final var other = start(new Counter());
        try (Client limited = broker.client(ClientConfig.builder().build(), new Principal("shop"))) {
            final var host =
                    start(new Counter(), Replicated.builder("sum", limited).replicas(1));
            host.submit(1L).join();

            isAllowed.set(false);
            await("several denials", () -> other.submit(0L).join() == 1 && deniedReads.get() > 5);
            failure(
                    HostStoppedException.class,
                    start(new Counter(), Replicated.builder("sum", limited).replicas(1))
                            .ready());
            assertFalse(host.stopped().isDone());
            isAllowed.set(true);

            assertEquals(2, host.submit(1L).join());
        }
    }
}
