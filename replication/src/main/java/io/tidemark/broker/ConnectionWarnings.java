package io.tidemark.broker;

import io.tidemark.text.LogText;
import io.tidemark.transport.ConnectionProblem;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.agrona.concurrent.NanoClock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs each kind of connection problem at most once in ten seconds. Thread-safe. */
final class ConnectionWarnings implements ConnectionProblem.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionWarnings.class);
    private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

    private final int brokerId;
    private final NanoClock clock;
    private final Map<ConnectionProblem, Long> loggedAtNs = new EnumMap<>(ConnectionProblem.class);
    private final Map<ConnectionProblem, Long> totals = new EnumMap<>(ConnectionProblem.class);

    ConnectionWarnings(int brokerId, NanoClock clock) {
        this.brokerId = brokerId;
        this.clock = clock;
    }

    @Override
    public synchronized void onProblem(ConnectionProblem problem, String details) {
        long total = totals.merge(problem, 1L, Long::sum);
        long nowNs = clock.nanoTime();
        Long lastNs = loggedAtNs.get(problem);
        if (lastNs == null || nowNs - lastNs >= INTERVAL_NS) {
            loggedAtNs.put(problem, nowNs);
            LOG.warn("{}: brokerId={}, total={}, {}", problem.text(), brokerId, total, LogText.escape(details));
        }
    }
}
