package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.internal.FlushAgent;
import io.tidemark.conductor.FirstFailure;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.YieldingIdleStrategy;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** every failure of an agent thread is reported, and the agent is closed. */
class AgentThreadTest {
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final CountDownLatch cycles = new CountDownLatch(3);
    private final CountDownLatch closed = new CountDownLatch(1);
    private final FirstFailure failure = new FirstFailure();
    private final AgentThread thread = AgentThread.start(
            "agent",
            new Agent() {
                @Override
                public int doWork() {
                    cycles.countDown();
                    if (cycles.getCount() == 1) {
                        throw new OutOfMemoryError("injected");
                    }
                    return 1;
                }

                @Override
                public void onClose() {
                    events.add("closed");
                    closed.countDown();
                }

                @Override
                public String roleName() {
                    return "agent";
                }
            },
            YieldingIdleStrategy.INSTANCE,
            () -> true,
            new AgentErrors(failure, "the agent has failed", (reason, thrown) -> {
                events.add(String.valueOf(thrown.getMessage()));
                if (thrown instanceof IllegalStateException) {
                    throw new IllegalArgumentException("the handler fails as well");
                }
            }));

    // An Error is reported; a requested stop is not.
    @Test
    void shouldContinueAfterAnErrorUntilItIsStopped() throws InterruptedException {
        assertTrue(cycles.await(DEADLINE.toSeconds(), TimeUnit.SECONDS));
        thread.stop(DEADLINE);
        assertTrue(thread.hasEnded());
        assertEquals(List.of("injected", "closed"), events);
        assertEquals("the agent has failed: java.lang.OutOfMemoryError: injected", failure.text());
    }

    // Neither wait has a timeout, so without a wake-up only the interrupt after the stop's timeout would end it.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWakeAnIdleAgentToStopIt(boolean hasOwnWakeUp) throws InterruptedException {
        thread.stop(DEADLINE);
        CountDownLatch idling = new CountDownLatch(1);
        Semaphore selector = new Semaphore(0);
        AtomicBoolean wasInterrupted = new AtomicBoolean();
        ParkIdle idle = new ParkIdle(
                count -> {
                    idling.countDown();
                    if (hasOwnWakeUp) {
                        selector.acquireUninterruptibly();
                    } else {
                        LockSupport.park();
                    }
                    wasInterrupted.set(Thread.currentThread().isInterrupted());
                },
                selector::release);
        AgentThread parked = AgentThread.start(
                "idle",
                new FlushAgent("idle", () -> 0),
                idle,
                () -> true,
                new AgentErrors(failure, "the agent has failed", (reason, thrown) -> {}));
        assertTrue(idling.await(DEADLINE.toSeconds(), TimeUnit.SECONDS));

        parked.stop(DEADLINE);

        assertFalse(wasInterrupted.get());
    }

    // The agent is busy all the time; it ends nevertheless, and is closed although the handler throws.
    @Test
    void shouldReportAnInterruptBeforeItClosesTheAgent() throws InterruptedException {
        assertTrue(cycles.await(DEADLINE.toSeconds(), TimeUnit.SECONDS));
        Thread.getAllStackTraces().keySet().stream()
                .filter(each -> each.getName().equals("agent"))
                .forEach(Thread::interrupt);
        assertTrue(closed.await(DEADLINE.toSeconds(), TimeUnit.SECONDS));
        thread.stop(DEADLINE);
        assertEquals(
                List.of(
                        "injected",
                        "a broker thread was interrupted externally: thread=agent",
                        "the handler fails as well",
                        "closed"),
                events.stream().distinct().toList());
    }
}
