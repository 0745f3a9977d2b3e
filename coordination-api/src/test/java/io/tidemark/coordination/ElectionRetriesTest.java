package io.tidemark.coordination;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ElectionRetriesTest {
    private int pauses;

    @Test
    void shouldBackOffOnlyWhileRejected() {
        ElectionRetries retries = new ElectionRetries(
                task -> {
                    pauses++;
                    task.run();
                },
                Key.of("/leader"));
        List<Integer> waited = new ArrayList<>();
        Runnable retry = () -> {
            waited.add(pauses);
            pauses = 0;
        };
        for (int i = 0; i < 5; i++) {
            retries.after(new AccessDeniedException("planned"), retry);
        }
        retries.after(new ConnectionLostException("planned"), retry);
        retries.accepted();
        retries.after(new CoordinationException("a secret cannot be read"), retry);
        assertEquals(List.of(1, 2, 4, 8, 8, 1, 1), waited);
    }
}
