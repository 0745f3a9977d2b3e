package io.tidemark.conductor.session;

import io.tidemark.conductor.cluster.KnownBroker;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the list of brokers through an outage, and gives each of them a TTL to register again (R10c). Otherwise the
 * first one to return would remove all others from the ISRs. Owned by the conductor.
 */
public final class ReturningBrokers {
    private final LeaseHolder lease;
    private final long ttlNs;
    private final Map<Integer, KnownBroker> awaited = new TreeMap<>();
    private Map<Integer, KnownBroker> stored = Map.of();
    private Map<Integer, KnownBroker> listed = Map.of();
    private boolean isChanged;
    private long lapsedIncarnation;
    private long dueNs;

    public ReturningBrokers(LeaseHolder lease, Duration sessionTtl) {
        this.lease = lease;
        this.ttlNs = sessionTtl.toNanos();
    }

    public void onStored(Map<Integer, KnownBroker> registered) {
        stored = registered;
        isChanged = true;
    }

    /** Returns the brokers that count as registered, or null if they have not changed. */
    public @Nullable Map<Integer, KnownBroker> poll(long nowNs) {
        if (lease.isLapsed()) {
            awaited.putAll(listed);
            lapsedIncarnation = lease.incarnation();
            dueNs = nowNs + ttlNs;
            return null;
        }
        // The clock alone is not enough. If the store returns at 60 s and fails again at 63 s, a broker that is still
        // missing at the deadline of 66 s may be healthy. Only a later renewal shows that it could have registered.
        if (!awaited.isEmpty() && (lease.incarnation() != lapsedIncarnation || lease.wasRenewedWithin(nowNs - dueNs))) {
            awaited.clear();
            isChanged = true;
        }
        if (!isChanged) {
            return null;
        }
        isChanged = false;
        listed = new TreeMap<>(awaited);
        listed.putAll(stored);
        // A broker that has written its registration since is back.
        awaited.values().retainAll(listed.values());
        return listed;
    }
}
