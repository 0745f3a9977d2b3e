package io.tidemark.sim;

import io.tidemark.log.Log;
import io.tidemark.log.StorageException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.LaneAgent;
import io.tidemark.pipeline.LaneView;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks that agents, lanes and logs fail only because of injected faults. Any other exception is a bug that a
 * restart would hide. Also checks that a failed log accepts no appends (D-05).
 */
final class FailureRules {
    /** Needs a failed read. Seeds rarely reach this. */
    static final String HEALTHY_LOG_OFFLINE = "healthy log taken offline";

    private final SimCluster cluster;
    private final Map<SimBroker.BrokerProcess, List<Path>> loadFailures = new HashMap<>();
    private final Map<Integer, String> failedBrokers = new TreeMap<>();
    /** The failed logs already checked, with their end offsets at the time. */
    private final IdentityHashMap<Log, Long> failed = new IdentityHashMap<>();

    FailureRules(SimCluster cluster) {
        this.cluster = cluster;
    }

    /** Returns the brokers that need a restart, with the reasons. */
    Map<Integer, String> failedBrokers() {
        return failedBrokers;
    }

    void onDied(SimBroker broker) {
        failedBrokers.remove(broker.id);
    }

    void check(SimBroker broker) {
        SimBroker.BrokerProcess process = broker.process();
        if (process == null || broker.disk().hasCrashed()) {
            return;
        }
        List<Path> failures = process.newFailures();
        for (LaneAgent lane : process.broker.lanes()) {
            Throwable cause = LaneView.fenceCause(lane);
            if (cause != null) {
                onFailed(broker, lane.roleName() + " failed", cause);
            }
            Throwable contained = LaneView.serviceFailure(lane);
            if (contained != null) {
                require(broker, "a coordinator of " + lane.roleName() + " failed", contained);
            }
            LaneView.forEachFailed(lane, (partition, log) -> {
                Long end = failed.putIfAbsent(log, log.logEndOffset());
                if (end == null && !hasRotted(broker, partition)) {
                    boolean hasLoadFailed = loadFailuresOf(process).removeIf(file -> broker.isNeededBy(log, file));
                    checkLog(broker, partition, log, failures, hasLoadFailed);
                } else if (end != null && log.logEndOffset() > end) {
                    throw new SimViolation(
                            "D-05",
                            "a log changed after it had failed: broker=" + broker.id + ", partition=" + partition
                                    + ", end=" + end + ", now=" + log.logEndOffset());
                }
            });
        }
        if (process.broker.conductor().isFailed() && !failedBrokers.containsKey(broker.id)) {
            recordFailure(broker, "its conductor failed");
            // The reason is only logged. A conductor may fail if it cannot persist a new incarnation.
            if (!broker.hasDiskFailed()) {
                throw new SimViolation("R-02", "a conductor failed, and no disk had failed: broker=" + broker.id);
            }
        }
    }

    /** Call after the other checks of a lane, which name the broken invariant more exactly. */
    void checkViolations(SimBroker broker) {
        SimBroker.BrokerProcess process = broker.process();
        if (process == null || broker.disk().hasCrashed()) {
            return;
        }
        for (LaneAgent lane : process.broker.lanes()) {
            LaneView.forEachViolation(lane, (partition, cause) -> {
                throw new SimViolation(
                        "R-07",
                        "a replica stopped itself: broker=" + broker.id + ", partition=" + partition + ", "
                                + cause.getMessage(),
                        cause);
            });
        }
    }

    /**
     * A healthy log also goes offline if it cannot be read. A disk call on one of its files must then have
     * failed in this step, or in a load.
     */
    private void checkLog(
            SimBroker broker, PartitionId partition, Log log, List<Path> failures, boolean hasLoadFailed) {
        Throwable cause = causeOf(log);
        if (cause != null || !(hasLoadFailed || failures.stream().anyMatch(file -> broker.isNeededBy(log, file)))) {
            require(broker, "the log of " + partition + " was taken offline, failed calls=" + failures, cause);
        } else {
            cluster.oracle().sometimes().reached(HEALTHY_LOG_OFFLINE);
        }
    }

    /** Remembers the files on which a load has failed. The lane learns of that in a later step. */
    void onLoad(SimBroker.BrokerProcess process) {
        loadFailuresOf(process).addAll(process.newFailures());
    }

    private List<Path> loadFailuresOf(SimBroker.BrokerProcess process) {
        return loadFailures.computeIfAbsent(process, unused -> new ArrayList<>());
    }

    /** Includes past corruption, which may be detected after the bytes have left the log. */
    private boolean hasRotted(SimBroker broker, PartitionId partition) {
        return partition.topicId().equals(cluster.oracle().admin().loadedId())
                && cluster.oracle().mirror(broker.id, partition.partition()).hasRotted;
    }

    void onFailed(SimBroker broker, String what, Throwable thrown) {
        if (!failedBrokers.containsKey(broker.id)) {
            recordFailure(broker, what + ": " + thrown);
            require(broker, what, thrown);
        }
    }

    /** Called when a broker fails to start or to shut down cleanly. */
    void onRejected(SimBroker broker, String what, Throwable thrown) {
        cluster.world().trace().line("broker " + broker.id + " " + what + ": " + thrown.getMessage());
        if (!broker.disk().hasCrashed()) {
            require(broker, "it " + what, thrown);
        }
    }

    private void recordFailure(SimBroker broker, String why) {
        failedBrokers.put(broker.id, why);
        cluster.world().trace().line("broker " + broker.id + " failed: " + why);
    }

    private static void require(SimBroker broker, String what, @Nullable Throwable thrown) {
        if (!isInjected(thrown)) {
            throw new SimViolation(
                    "R-02", what + ", and no fault explains it: broker=" + broker.id + ", thrown=" + thrown, thrown);
        }
    }

    private static boolean isInjected(@Nullable Throwable thrown) {
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            if (cause instanceof NoSpaceException
                    || String.valueOf(cause.getMessage()).startsWith("injected")) {
                return true;
            }
        }
        return false;
    }

    private static @Nullable Throwable causeOf(Log log) {
        try {
            log.flush(0);
            return null;
        } catch (StorageException | IllegalStateException failure) {
            return failure;
        }
    }
}
