package io.tidemark.tools.system;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

/** A task's failure is reported exactly once. */
final class WorkerTest {
    @Test
    void shouldReportAtCloseAFailureThatWasNotAwaited() {
        Worker worker = Worker.named("worker");
        Worker.Task<String> task = worker.prepare(() -> {
            throw new NoSuchMethodError("injected");
        });
        task.start();
        Worker.Task<String> next = worker.prepare(() -> "done");
        next.start();
        assertEquals("done", next.await(DEADLINE));
        assertEquals(
                "java.lang.NoSuchMethodError: injected",
                assertThrows(CommandFailure.class, worker::close).getMessage());
        assertDoesNotThrow(worker::close);
    }
}
