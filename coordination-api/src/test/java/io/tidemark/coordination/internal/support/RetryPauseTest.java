package io.tidemark.coordination.internal.support;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class RetryPauseTest {
    @Test
    void shouldDoubleAndThenGrowSlowlyToItsLimit() {
        RetryPause pause = new RetryPause(Duration.ofMillis(100), Duration.ofMillis(320));
        List<Long> pausesMs =
                Stream.generate(() -> pause.nextNs() / 1_000_000).limit(100).toList();
        assertEquals(List.of(100L, 200L, 320L, 360L, 405L), pausesMs.subList(0, 5));
        assertEquals(2_000, pausesMs.get(99));
        pause.reset();
        assertEquals(100_000_000, pause.nextNs());
    }
}
