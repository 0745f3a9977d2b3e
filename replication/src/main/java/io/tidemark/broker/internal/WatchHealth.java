package io.tidemark.broker.internal;

import io.tidemark.text.LogText;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when interrupted watches make a broker unhealthy. Such a broker keeps its session, but sees no other broker
 * fail. Time counts only while the session is connected, because the broker's state already reports an outage.
 *
 * <p><b>Threading:</b> owned by the maintenance thread, but any thread may call {@link #problem}.
 */
final class WatchHealth {
    /** A silent outage can look connected for one session timeout, and the watches then need time to reconnect. */
    static final Duration MARGIN = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(WatchHealth.class);

    private final int brokerId;
    private volatile @Nullable Throwable reported;
    private boolean isTiming;
    private long sinceNs;

    WatchHealth(int brokerId) {
        this.brokerId = brokerId;
    }

    /**
     * Takes the current state of the watches.
     *
     * @param interruption why a watch does not work, or null if all of them do
     * @param connectedTtl the timeout of the session, or null if that is not connected
     */
    void tick(@Nullable Throwable interruption, @Nullable Duration connectedTtl, long nowNs) {
        if (interruption == null) {
            isTiming = false;
            if (reported != null) {
                reported = null;
                LOG.info("Broker {} has working watches on the coordination store again", brokerId);
            }
        } else if (reported != null) {
            reported = interruption;
        } else if (connectedTtl == null) {
            isTiming = false;
        } else if (!isTiming) {
            isTiming = true;
            sinceNs = nowNs;
        } else if (nowNs - sinceNs >= connectedTtl.toNanos() + MARGIN.toNanos()) {
            reported = interruption;
            LOG.warn("Broker {} is not healthy: {}", brokerId, LogText.escape(describe(interruption)));
        }
    }

    /** Returns why the broker is not healthy, or empty if its watches work. */
    Optional<String> problem() {
        return Optional.ofNullable(reported).map(WatchHealth::describe);
    }

    private static String describe(Throwable cause) {
        return "watches on the coordination store do not work, so the broker can miss failures of other brokers: cause="
                + cause + "; check the coordination service and this broker's credentials and certificates;"
                + " the broker keeps trying";
    }
}
