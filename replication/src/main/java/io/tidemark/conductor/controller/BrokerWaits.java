package io.tidemark.conductor.controller;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.KnownBroker;
import io.tidemark.controller.AddPartitions;
import io.tidemark.controller.AdminResult;
import io.tidemark.controller.ControllerRequest;
import io.tidemark.controller.CreateTopic;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.ReadMode;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.OutdatedRegistrations;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Delays requests for new partitions until their brokers are known. A request first waits for the controller's watch to
 * report every broker that had registered before it. If it then lacks brokers, it is submitted again after each change
 * of the brokers, and a last time at its deadline.
 *
 * <p>Suppose that an application starts three brokers and at once creates a topic, while the watch has reported only
 * two. Without the first wait, a topic with 12 partitions of two replicas each would put none on the third broker.
 */
final class BrokerWaits {
    /** Leaves room for other admin requests. Further requests do not wait for missing brokers. */
    private static final int WAITS_MAX = PendingAdminRequests.REQUESTS_MAX / 2;

    /** A listed broker can leave again before the watch reports it. */
    private static final long WATCH_WAIT_MAX_NS = TimeUnit.SECONDS.toNanos(2);

    private final Coordination coordination;
    private final CoordinationCalls calls;
    private final ClusterView view;
    private final BiConsumer<Long, ControllerRequest> core;
    private final Map<Long, Wait> waits = new LinkedHashMap<>();

    private static final class Wait {
        private final long requestId;
        private final ControllerRequest request;
        private final long deadlineNs;
        private long dueNs;
        /** The registrations that the view must reach; null while they are being read. */
        private @Nullable List<Entry> registered;

        private boolean isSubmitted;

        private Wait(long requestId, ControllerRequest request, long nowNs, long waitNs) {
            this.requestId = requestId;
            this.request = request;
            this.deadlineNs = nowNs + waitNs;
            this.dueNs = nowNs + Math.min(waitNs / 2, WATCH_WAIT_MAX_NS);
        }
    }

    BrokerWaits(
            Coordination coordination,
            CoordinationCalls calls,
            ClusterView view,
            BiConsumer<Long, ControllerRequest> core) {
        this.coordination = coordination;
        this.calls = calls;
        this.view = view;
        this.core = core;
    }

    /** Passes a request to the core, at once unless it creates partitions. */
    void begin(long requestId, ControllerRequest request, long nowNs, long waitNs) {
        if (waitNs <= 0 || !(request instanceof CreateTopic || request instanceof AddPartitions)) {
            core.accept(requestId, request);
            return;
        }
        Wait wait = new Wait(requestId, request, nowNs, waitNs);
        waits.put(requestId, wait);
        calls.then(
                coordination.list(MetadataKeys.BROKER_IDS, ReadMode.LINEARIZABLE),
                listing -> listed(wait, listing.entries()),
                failure -> listed(wait, List.of()));
    }

    private void listed(Wait wait, List<Entry> registered) {
        if (wait.registered == null && waits.containsKey(wait.requestId)) {
            wait.registered = registered;
            submitIfKnown(wait);
        }
    }

    private void submitIfKnown(Wait wait) {
        List<Entry> registered = wait.registered;
        if (!wait.isSubmitted && registered != null && registered.stream().allMatch(this::isKnown)) {
            submit(wait);
        }
    }

    private boolean isKnown(Entry registration) {
        return MetadataKeys.brokerOf(registration.key())
                // The view never shows an outdated broker (R12b).
                .filter(id -> !OutdatedRegistrations.isOutdated(registration))
                .map(id -> {
                    KnownBroker known = view.broker(id);
                    return known != null
                            && known.version().modRevision()
                                    >= registration.version().modRevision();
                })
                .orElse(true);
    }

    private void submit(Wait wait) {
        wait.isSubmitted = true;
        wait.registered = List.of();
        core.accept(wait.requestId, wait.request);
    }

    /** Returns true if the request keeps waiting, so that the result must not be sent. */
    boolean withholds(long requestId, AdminResult result, long nowNs) {
        Wait wait = waits.get(requestId);
        if (wait != null
                && result instanceof AdminResult.Rejected rejected
                && rejected.lacksBrokers()
                && wait.deadlineNs - nowNs > 0
                && waits.size() <= WAITS_MAX) {
            wait.isSubmitted = false;
            wait.dueNs = wait.deadlineNs;
            return true;
        }
        waits.remove(requestId);
        return false;
    }

    /** Call after the core has learned of the change. */
    void brokersChanged() {
        List.copyOf(waits.values()).forEach(this::submitIfKnown);
    }

    int tick(long nowNs) {
        if (waits.isEmpty()) {
            return 0;
        }
        List<Wait> due = waits.values().stream()
                .filter(wait -> !wait.isSubmitted && wait.dueNs - nowNs <= 0)
                .toList();
        due.forEach(this::submit);
        return due.size();
    }

    void close() {
        waits.clear();
    }
}
