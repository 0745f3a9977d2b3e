package io.tidemark.client.internal;

import io.tidemark.wire.ErrorCode;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Refreshes the client's metadata on demand and every minute. Client thread only, except for {@link #view()}. */
final class Metadata {
    private static final long PAUSE_NS = 50_000_000L;
    private static final long AGE_MAX_NS = 60_000_000_000L;
    private static final long CALL_NS = 5_000_000_000L;

    /** At least two seconds of retries, because a new topic may reach a broker late. */
    private static final int GONE_MISSES = 40;

    private final Set<String> topics = new HashSet<>();
    private final Map<String, Integer> misses = new HashMap<>();
    private volatile MetadataSnapshot view = MetadataSnapshot.EMPTY;
    private @Nullable MetadataCall call;
    private boolean wanted = true;
    private boolean asked;
    private long askedAtNs;

    MetadataSnapshot view() {
        return view;
    }

    /** Schedules a refresh. */
    void refresh() {
        wanted = true;
    }

    /** Includes a topic in future refreshes. */
    void add(String topic) {
        if (topics.add(topic)) {
            wanted = true;
        }
    }

    /** Returns whether brokers have reported the topic as unknown for long enough to consider it deleted. */
    boolean isGone(String topic) {
        return misses.getOrDefault(topic, 0) >= GONE_MISSES;
    }

    /** Returns the number of consecutive replies that reported the topic as unknown. */
    int misses(String topic) {
        return misses.getOrDefault(topic, 0);
    }

    /** Stops refreshing a topic that does not exist. */
    void remove(String topic) {
        topics.remove(topic);
        misses.remove(topic);
    }

    void update(MetadataReplyReader reply) {
        reply.failures().forEach((topic, code) -> {
            if (code == ErrorCode.UNKNOWN_TOPIC) {
                misses.merge(topic, 1, Integer::sum);
            }
        });
        reply.topics().forEach(topic -> misses.remove(topic.name()));
        view = view.with(reply.cluster(), reply.topics());
    }

    /** Starts a refresh if one is due. */
    void tick(Calls calls, long nowNs) {
        final MetadataCall running = call;
        if (running != null) {
            if (!running.result().isDone()) {
                return;
            }
            call = null;
            if (running.result().isCompletedExceptionally()) {
                wanted = true;
            } else {
                update(running.result().join());
            }
        }
        final long ageNs = nowNs - askedAtNs;
        if (!asked || (wanted && ageNs >= PAUSE_NS) || ageNs >= AGE_MAX_NS) {
            asked = true;
            wanted = false;
            askedAtNs = nowNs;
            call = calls.add(new MetadataCall(
                    Collections.unmodifiableSet(new TreeSet<>(topics)), 0, Deadlines.after(nowNs, CALL_NS)));
        }
    }
}
