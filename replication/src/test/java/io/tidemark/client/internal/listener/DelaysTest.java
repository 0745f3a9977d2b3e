package io.tidemark.client.internal.listener;

import static org.junit.jupiter.api.Assertions.assertSame;

import io.tidemark.client.ConsumerConfig;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The decisions of a listener with one worker and two delays, without a broker or a real clock. */
class DelaysTest {
    private static final ConsumerConfig CONFIG = ConsumerConfig.builder().build();
    private static final ListenerSettings SETTINGS =
            new ListenerSettings("in", "g", 1, 1, 0, null, false, null, 0, 0, 1, CONFIG, List.of(1L, 2L), 0);

    @Test
    void shouldKeepTheErrorOfTheHandlerWhenTheCopyFails() {
        Exception thrown = new IllegalStateException();
        Retry retry = Retry.delayed(0, 1, thrown, 0).after(Retry.Cause.OUTAGE, new IOException(), SETTINGS, 0, 0);

        assertSame(thrown, retry.delayedError());
    }
}
