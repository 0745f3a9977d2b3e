package io.tidemark.broker.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.ConnectionLostException;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class WatchHealthTest {
    private static final Duration TTL = Duration.ofSeconds(6);
    private static final long LIMIT_NS = TTL.plus(WatchHealth.MARGIN).toNanos();

    private final Throwable lost = new ConnectionLostException("no quorum");
    private final WatchHealth health = new WatchHealth(1);

    @Test
    void shouldReportALastingInterruptionOnceUntilTheWatchesWork() {
        Logger logger = (Logger) LoggerFactory.getLogger(WatchHealth.class);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.addAppender(lines);
        logger.setLevel(Level.WARN);
        try {
            Throwable denied = new AccessDeniedException("expired\ncertificate");
            health.tick(denied, TTL, 0);
            health.tick(denied, TTL, LIMIT_NS - 1);
            assertEquals(Optional.empty(), health.problem());
            health.tick(denied, TTL, LIMIT_NS);
            health.tick(denied, null, 2 * LIMIT_NS);
            health.tick(denied, TTL, 3 * LIMIT_NS);
            assertTrue(health.problem().orElseThrow().contains("expired\ncertificate"));
            assertEquals(1, lines.list.size());
            assertTrue(lines.list.get(0).getFormattedMessage().contains("expired\\ncertificate"));

            health.tick(null, TTL, 3 * LIMIT_NS);
            assertEquals(Optional.empty(), health.problem());
        } finally {
            logger.setLevel(null);
            logger.detachAppender(lines);
        }
    }

    @Test
    void shouldNotAddUpShortInterruptions() {
        for (long nowNs = 0; nowNs < 10 * LIMIT_NS; nowNs += LIMIT_NS) {
            health.tick(lost, TTL, nowNs);
            health.tick(lost, TTL, nowNs + LIMIT_NS - 1);
            assertEquals(Optional.empty(), health.problem());
            health.tick(null, TTL, nowNs + LIMIT_NS - 1);
        }
    }

    @Test
    void shouldLeaveAnOutageToTheSession() {
        health.tick(lost, TTL, 0);
        health.tick(lost, null, 1);
        health.tick(lost, null, 10 * LIMIT_NS);
        health.tick(lost, TTL, 11 * LIMIT_NS);
        health.tick(lost, TTL, 12 * LIMIT_NS - 1);
        assertEquals(Optional.empty(), health.problem());
    }
}
