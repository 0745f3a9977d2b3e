package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class BrokerCommandTest {
    @Test
    void shouldWaitLongerThanTheCloseTimeoutAfterASignal() {
        assertEquals(Duration.ofSeconds(30), BrokerCommand.grace(Duration.ofMillis(100)));
        assertEquals(Duration.ofMinutes(6), BrokerCommand.grace(Duration.ofMinutes(2)));
    }
}
