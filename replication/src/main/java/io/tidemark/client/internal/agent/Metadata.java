package io.tidemark.client.internal.agent;

import io.tidemark.client.AuthorizationException;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.security.Principal;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.security.internal.Denials;
import io.tidemark.wire.ErrorCode;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Refreshes the client's metadata on demand and every minute. Client thread only, except for {@link #view()}. */
public final class Metadata {
    private static final long PAUSE_NS = 50_000_000L;
    private static final long POLL_NS = 250_000_000L;
    private static final long AGE_IN_USE_NS = 5_000_000_000L;
    private static final long AGE_MAX_NS = 60_000_000_000L;
    private static final long CALL_NS = 5_000_000_000L;

    /** At least two seconds of retries, because a new topic may reach a broker late. */
    private static final int GONE_MISSES = 40;

    private final Set<String> topics = new HashSet<>();
    private final Set<String> borrowed = new HashSet<>();
    private final Map<String, Integer> misses = new HashMap<>();
    private final Set<String> denied = new HashSet<>();
    private final Supplier<Principal> principal;
    private volatile MetadataSnapshot view = MetadataSnapshot.EMPTY;
    private @Nullable MetadataCall call;
    private long refreshAtAgeNs;
    private long started;
    private long completed;
    private long waitingSinceNs;
    private long askedAtNs;

    Metadata(Supplier<Principal> principal) {
        this.principal = principal;
    }

    public MetadataSnapshot view() {
        return view;
    }

    /** Schedules a refresh. */
    public void refresh() {
        refreshAtAge(PAUSE_NS);
    }

    /** Schedules a refresh without the usual pause, for a caller that waits. */
    public void refreshNow() {
        refreshAtAge(0);
    }

    /** Schedules a refresh at a rate that can be kept up while a broker is silent. */
    public void poll() {
        refreshAtAge(POLL_NS);
    }

    /** Schedules a refresh within seconds, so that an active producer finds added partitions. */
    public void markInUse() {
        refreshAtAge(AGE_IN_USE_NS);
    }

    private void refreshAtAge(long ageNs) {
        refreshAtAgeNs = Math.min(refreshAtAgeNs, ageNs);
    }

    /** Returns a mark for {@link #refreshesSince}. */
    public long mark() {
        return started;
    }

    /** Returns the number of refreshes that started after the mark and have succeeded. */
    public long refreshesSince(long mark) {
        return Math.max(0, completed - mark);
    }

    /** Returns how long the current refresh, with its retries, has had no reply; 0 if there is none. */
    long unansweredNs(long nowNs) {
        return started == completed ? 0 : nowNs - waitingSinceNs;
    }

    public boolean isLedElsewhere(String topic, int partition, HostPort address) {
        return view.isElsewhere(view.leader(topic, partition), address);
    }

    /** Includes a topic in future refreshes. */
    public void add(String topic) {
        borrowed.remove(topic);
        if (topics.add(topic)) {
            refresh();
        }
    }

    /** Like {@link #add}, for a reader of all topics, which {@linkplain #release releases} the deleted ones. */
    public void borrow(String topic) {
        if (topics.add(topic)) {
            borrowed.add(topic);
            refresh();
        }
    }

    /** Forgets a topic that was only borrowed. */
    public void release(String topic) {
        if (borrowed.contains(topic)) {
            remove(topic);
            view = view.without(topic);
        }
    }

    /** Returns whether brokers have reported the topic as unknown for long enough to consider it deleted. */
    public boolean isGone(String topic) {
        return misses.getOrDefault(topic, 0) >= GONE_MISSES;
    }

    /** Returns the number of consecutive replies that reported the topic as unknown. */
    public int misses(String topic) {
        return misses.getOrDefault(topic, 0);
    }

    /** Returns whether the last reply about the topic said that the client has no right on it. */
    public boolean isDenied(String topic) {
        return denied.contains(topic);
    }

    /** Returns the exception for a denial whose reply has no message. Thread-safe. */
    public AuthorizationException denial(Right right, ResourceType type, String name) {
        return new AuthorizationException(Denials.text(principal.get(), right, type, name));
    }

    /** Stops refreshing a topic that does not exist. */
    public void remove(String topic) {
        topics.remove(topic);
        borrowed.remove(topic);
        misses.remove(topic);
    }

    public void update(MetadataReplyReader reply) {
        denied.retainAll(topics);
        reply.topics().forEach(topic -> denied.remove(topic.name()));
        reply.failures().forEach((topic, code) -> {
            if (code == ErrorCode.AUTHORIZATION_FAILED) {
                denied.add(topic);
                misses.remove(topic);
            } else {
                denied.remove(topic);
            }
            if (code == ErrorCode.UNKNOWN_TOPIC) {
                misses.merge(topic, 1, Integer::sum);
            }
        });
        reply.topics().forEach(topic -> misses.remove(topic.name()));
        view = view.with(reply.cluster(), reply.topics());
    }

    /** Returns how long no refresh is due; at most 0 during one. */
    long quietNs(long nowNs) {
        return call != null ? 0 : refreshAtAgeNs - (nowNs - askedAtNs);
    }

    /** Starts a refresh if one is due. */
    void tick(Calls calls, long nowNs) {
        final MetadataCall running = call;
        if (running != null) {
            if (!running.result().isDone()) {
                return;
            }
            if (running.result().isCompletedExceptionally()) {
                refresh();
            } else {
                update(running.result().join());
                completed = started;
            }
            call = null;
        }
        if (started == 0 || nowNs - askedAtNs >= refreshAtAgeNs) {
            if (started == completed) {
                started++;
                waitingSinceNs = nowNs;
            }
            call = calls.add(new MetadataCall(
                    Collections.unmodifiableSet(new TreeSet<>(topics)), 0, Deadlines.after(nowNs, CALL_NS)));
            refreshAtAgeNs = AGE_MAX_NS;
            askedAtNs = nowNs;
        }
    }
}
