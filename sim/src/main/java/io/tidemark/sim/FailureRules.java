package io.tidemark.sim;

import io.tidemark.log.Log;
import io.tidemark.log.StorageException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.LaneAgent;
import io.tidemark.pipeline.LaneView;
import java.nio.file.Path;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What agents, lanes and logs may fail by: a fault that was injected. Whatever else is thrown is a bug, which
 * the next start of the broker would hide. A log that has failed takes nothing more (D-05).
 */
final class FailureRules {
    /** It takes a full disk at a truncation, which seeds hardly ever draw: a story of DiskScenarios reaches it. */
    static final String WORKING_LOG_GIVEN_UP = "log given up that works";

    private final SimCluster cluster;
    private final Map<Integer, String> gaveUp = new TreeMap<>();
    /** Logs that failed, and were judged, with the ends that they had then. */
    private final IdentityHashMap<Log, Long> failed = new IdentityHashMap<>();

    /** While set, brokers are expected to stop. */
    boolean isStoreRolledBack;

    FailureRules(SimCluster cluster) {
        this.cluster = cluster;
    }

    /** Brokers that cannot go on until they are started again, and why. */
    Map<Integer, String> gaveUp() {
        return gaveUp;
    }

    void onDied(SimBroker broker) {
        gaveUp.remove(broker.id);
    }

    /** Looks at a process after a step. */
    void judge(SimBroker broker) {
        SimBroker.BrokerProcess life = broker.life();
        if (life == null || broker.disk().hasCrashed()) {
            return;
        }
        if (life.coordination.writesToBackup() > 0) {
            throw new SimViolation("C-09", "a broker wrote to a store older than its disk: broker=" + broker.id);
        }
        List<Path> failures = life.newFailures();
        for (LaneAgent lane : life.broker.lanes()) {
            Throwable cause = LaneView.fenceCause(lane);
            if (cause != null) {
                onGaveUp(broker, lane.roleName() + " failed", cause);
            }
            LaneView.forEachFailed(lane, (partition, log) -> {
                Long end = failed.putIfAbsent(log, log.logEndOffset());
                if (end == null && !hasRotted(broker, partition)) {
                    checkLog(broker, partition, log, failures);
                } else if (end != null && log.logEndOffset() > end) {
                    throw new SimViolation(
                            "D-05",
                            "a log went on after it had failed: broker=" + broker.id + ", partition=" + partition
                                    + ", end=" + end + ", now=" + log.logEndOffset());
                }
            });
        }
        if (life.broker.conductor().isFailed() && !gaveUp.containsKey(broker.id)) {
            note(broker, "its conductor gave up");
            // It says why in its log only. By itself it refuses a folder that takes no new life.
            if (!broker.hasDiskFailed() && !life.coordination.isRolledBack() && !isStoreRolledBack) {
                throw new SimViolation("R-02", "a conductor gave up, and no disk had failed: broker=" + broker.id);
            }
        }
    }

    /**
     * A log that works is given up too, when it cannot be read or, on a full disk, truncated: then a call of its disk
     * has failed in this very step, for a file that it needs.
     */
    private void checkLog(SimBroker broker, PartitionId partition, Log log, List<Path> failures) {
        Throwable cause = causeOf(log);
        if (cause != null || failures.stream().noneMatch(file -> broker.isNeededBy(log, file))) {
            require(broker, "the log of " + partition + " was given up, failed calls=" + failures, cause);
        } else {
            cluster.oracle().sometimes().reached(WORKING_LOG_GIVEN_UP);
        }
    }

    /** Whether a disk has changed bytes of a replica: that may be found when they are no part of its log any more. */
    private boolean hasRotted(SimBroker broker, PartitionId partition) {
        return partition.topicId().equals(cluster.oracle().admin().loadedId())
                && cluster.oracle().mirror(broker.id, partition.partition()).hasRotted;
    }

    /** A broker cannot go on until it is started again. */
    void onGaveUp(SimBroker broker, String what, Throwable thrown) {
        if (!gaveUp.containsKey(broker.id)) {
            note(broker, what + ": " + thrown);
            require(broker, what, thrown);
        }
    }

    /** A broker did not start, or did not stop in good order. */
    void onRejected(SimBroker broker, String what, Throwable thrown) {
        cluster.world().trace().line("broker " + broker.id + " " + what + ": " + thrown.getMessage());
        if (!broker.disk().hasCrashed()) {
            require(broker, "it " + what, thrown);
        }
    }

    private void note(SimBroker broker, String why) {
        gaveUp.put(broker.id, why);
        cluster.world().trace().line("broker " + broker.id + " gave up: " + why);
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

    /** What a log that failed says to whoever wants more of it. */
    private static @Nullable Throwable causeOf(Log log) {
        try {
            log.flush(0);
            return null;
        } catch (StorageException | IllegalStateException failure) {
            return failure;
        }
    }
}
