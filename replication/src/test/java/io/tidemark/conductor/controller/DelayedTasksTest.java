package io.tidemark.conductor.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tasks that wait by the conductor's clock. */
class DelayedTasksTest {
    private final Deque<Runnable> handedOver = new ArrayDeque<>();
    private final List<String> done = new ArrayList<>();
    private final DelayedTasks tasks = new DelayedTasks(handedOver::add, 100);

    private void handOver() {
        while (!handedOver.isEmpty()) {
            handedOver.remove().run();
        }
    }

    // A task is run at the end of its pause, not before, and only once.
    @Test
    void shouldRunATaskAtTheEndOfItsPause() {
        assertEquals(0, tasks.tick(1000));
        tasks.execute(() -> done.add("a"));
        assertFalse(tasks.isWaiting());
        handOver();
        assertTrue(tasks.isWaiting());

        assertEquals(0, tasks.tick(1099));
        assertEquals(List.of(), done);
        assertEquals(1, tasks.tick(1100));
        assertEquals(0, tasks.tick(1101));
        assertEquals(List.of("a"), done);
        assertFalse(tasks.isWaiting());
    }

    // A task submitted by another task gets its own delay.
    @Test
    void shouldRunTasksInTheirOrder() {
        tasks.execute(() -> {
            done.add("a");
            tasks.execute(() -> done.add("c"));
        });
        tasks.execute(() -> done.add("b"));
        handOver();

        assertEquals(2, tasks.tick(100));
        handOver();
        assertEquals(0, tasks.tick(199));
        assertEquals(1, tasks.tick(200));
        assertEquals(List.of("a", "b", "c"), done);
    }
}
