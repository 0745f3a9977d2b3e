package io.tidemark.statemachine;

import io.tidemark.client.Admin;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.TidemarkException;
import io.tidemark.wire.ErrorCode;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One state machine's share of the {@code data.bytes.max} of the broker that leads its log. Thread-safe. */
final class SizeLimit {
    private static final Logger LOG = LoggerFactory.getLogger(SizeLimit.class);
    private static final String KEY = "data.bytes.max";
    private static final long BYTES_MIN = 4L << 20;
    private static final long INTERVAL_NS = 10_000_000_000L;

    private final Settings settings;
    private volatile long total = Long.MAX_VALUE;
    private volatile long share = Long.MAX_VALUE;
    private volatile long askedNs = System.nanoTime() - INTERVAL_NS;
    private volatile boolean isDenied;

    SizeLimit(Settings settings) {
        this.settings = settings;
    }

    long bytes() {
        return share;
    }

    /** Blocks. Throws only an exception that is worth a retry, and otherwise keeps the last value. */
    void refresh(Admin admin) {
        try {
            if (!isDenied && System.nanoTime() - askedNs >= INTERVAL_NS) {
                final long limit = admin.brokerCounters(leader(admin)).getOrDefault(KEY, -1L);
                total = limit < 0 ? Long.MAX_VALUE : limit;
                askedNs = System.nanoTime();
            }
            share = total == Long.MAX_VALUE ? total : total / Math.max(1, machines(admin.listTopics()));
        } catch (TidemarkException e) {
            if (e.retriable() || e instanceof ClientClosedException) {
                throw e;
            }
            isDenied = e.reason() == ErrorCode.AUTHORIZATION_FAILED;
            LOG.debug("state machine {} cannot ask for {}", settings.name(), KEY, e);
        }
    }

    private int leader(Admin admin) {
        final String topic = settings.commands().topic();
        final int leader = admin.describeTopic(topic).partitions().get(0).leader();
        if (leader < 0) {
            throw new TidemarkException(ErrorCode.NOT_LEADER, "the topic has no leader: topic=" + topic, null);
        }
        return leader;
    }

    private static long machines(List<String> topics) {
        return topics.stream().filter(name -> name.endsWith(".snapshots")).count();
    }

    /** Throws an {@link IllegalStateException} if no snapshots could keep the topics within the limit. */
    void requirePossible() {
        if (total < BYTES_MIN) {
            throw new IllegalStateException("the broker's size limit is too small for a state machine: " + KEY + "="
                    + total + ", required: " + BYTES_MIN + " or more, and ten times a snapshot; raise it");
        }
    }
}
