package io.tidemark.fetch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** L-19: what the watchdog sees of a long load. */
class LoadProgressTest {
    @Test
    void shouldAdvanceWithEachReadAndEndBeforeTheLaneTakesTheResult() {
        List<Runnable> tasks = new ArrayList<>();
        LoadScheduler loads = new LoadScheduler(tasks::add, () -> {}, () -> 0, warning -> {});
        Set<Long> seen = new HashSet<>();
        loads.submit(LoadScheduler.Kind.URGENT, null, "key", new Load() {
            @Override
            protected void run() {
                seen.add(loads.progress(thread -> 0));
                seen.add(loads.progress(thread -> 1));
                advanced(100);
                seen.add(loads.progress(thread -> 1));
            }

            @Override
            protected void onDone() {}
        });
        assertTrue(loads.isLoading());

        tasks.get(0).run();

        assertEquals(3, seen.size());
        assertFalse(loads.isLoading());
    }
}
