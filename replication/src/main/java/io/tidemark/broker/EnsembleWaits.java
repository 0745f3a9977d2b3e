package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerSetting;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.ReadMode;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.StoreMarker;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.agrona.concurrent.NanoClock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The points at which a broker waits for the other hosts of its member. An interrupt ends a wait and keeps the flag.
 */
record EnsembleWaits(BrokerConfig config, CoordinationServer member) {
    private static final Logger LOG = LoggerFactory.getLogger(EnsembleWaits.class);

    /** The other hosts may start much later. Applies unless the start timeout is set. */
    private static final Duration START_WAIT = Duration.ofHours(1);

    /** Shorter than the command of a move waits, so that it can report the broker's reason. */
    private static final Duration MOVE_WAIT = Duration.ofSeconds(15);

    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long WARNING_INTERVAL_NS = TimeUnit.SECONDS.toNanos(30);

    static Duration startTimeout(BrokerConfig config) {
        return config.isGiven(BrokerSetting.START_TIMEOUT) ? config.startTimeout() : START_WAIT;
    }

    /** Waits until the member of a starting broker belongs to a quorum. */
    void quorumAtStart() {
        try {
            quorum(startTimeout(config));
        } catch (TimeoutException | ExecutionException failed) {
            String waited = failed instanceof TimeoutException ? ", waited=" + startTimeout(config) : "";
            throw new BrokerStartException(
                    "broker could not start: brokerId=" + config.brokerId() + waited + ": " + member.waitingFor(),
                    failed);
        }
    }

    /** Waits until the member of a move's target belongs to a quorum. */
    void quorumInMove() {
        try {
            quorum(MOVE_WAIT);
        } catch (TimeoutException | ExecutionException failed) {
            throw new CoordinationException(
                    member.waitingFor() + "; each listed host must run a broker of this release, or 'tidemark"
                            + " coordination serve'",
                    failed);
        }
    }

    private void quorum(Duration timeout) throws ExecutionException, TimeoutException {
        try {
            member.joined().toCompletableFuture().get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Keeps a new broker from creating a cluster in an ensemble that the broker of an existing one has joined, until a
     * move or a rebuild has brought that cluster's metadata.
     *
     * @param checkStart throws if the start must end
     */
    void metadata(Coordination store, NanoClock clock, Runnable checkStart) {
        long startNs = clock.nanoTime();
        long warningNs = startNs + WARNING_INTERVAL_NS / 6;
        while (member.clusterId().isPresent() && isIncomplete(store)) {
            String reason =
                    "the embedded ZooKeeper belongs to a cluster whose metadata it does not hold yet: clusterId="
                            + member.clusterId().orElseThrow()
                            + "; finish 'tidemark metadata move --live', or run 'tidemark"
                            + " metadata rebuild' if the metadata is lost";
            long nowNs = clock.nanoTime();
            if (nowNs - startNs > startTimeout(config).toNanos()) {
                throw new BrokerStartException("broker could not start: brokerId=" + config.brokerId() + ", waited="
                        + startTimeout(config) + ": " + reason);
            }
            if (nowNs - warningNs >= 0) {
                warningNs = nowNs + WARNING_INTERVAL_NS;
                LOG.warn("broker {} waits: {}", config.brokerId(), reason);
            }
            LockSupport.parkNanos(POLL_NS);
            checkStart.run();
        }
    }

    private static boolean isIncomplete(Coordination store) {
        try {
            Optional<Entry> id = store.get(MetadataKeys.CLUSTER_ID, ReadMode.LINEARIZABLE)
                    .toCompletableFuture()
                    .get();
            return id.isEmpty()
                    || StoreMarker.of(id)
                            .filter(marker -> marker.kind() == StoreMarker.Kind.IMPORTING && !marker.isRepair())
                            .isPresent();
        } catch (ExecutionException failed) {
            // The registration reports what is not an outage, such as wrong credentials.
            return failed.getCause() instanceof ConnectionLostException;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return true;
        }
    }
}
