package io.tidemark.conductor.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Session;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The conductor starts and ends incarnations while a lane checks the lease. */
@Tag("c2")
@Tag("slow")
class LeaseHolderRaceTest {
    private static final int INCARNATIONS = 300_000;

    private final AtomicInteger begun = new AtomicInteger();
    private final AtomicInteger ended = new AtomicInteger();

    /** A session that stays valid, as it does when only the registration is deleted. */
    private static Session endless() {
        return (Session) Proxy.newProxyInstance(
                Session.class.getClassLoader(),
                new Class<?>[] {Session.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "ttl" -> Duration.ofSeconds(6);
                    case "isValid" -> true;
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }

    /** Counts how often the lease was valid between two incarnations. */
    private int ask(LeaseHolder lease) {
        int wrong = 0;
        int seen = 0;
        while (seen < INCARNATIONS) {
            int endedBefore = ended.get();
            boolean isValid = lease.isValid(1);
            seen = begun.get();
            // Every incarnation started so far had ended before the check.
            wrong += isValid && seen == endedBefore ? 1 : 0;
        }
        return wrong;
    }

    // K-01: the lease is invalid as soon as its incarnation has ended.
    @Test
    void shouldNotBeValidBetweenTwoIncarnations() {
        LeaseHolder lease = new LeaseHolder(false);
        Session session = endless();
        CompletableFuture<Integer> lane =
                CompletableFuture.supplyAsync(() -> ask(lease), task -> new Thread(task).start());
        for (int i = 0; i < INCARNATIONS; i++) {
            begun.incrementAndGet();
            lease.begin(session, 1);
            lease.end();
            ended.incrementAndGet();
        }
        assertEquals(0, lane.join());
        assertTrue(!lease.isValid(1) && lease.incarnation() == -1);
    }
}
