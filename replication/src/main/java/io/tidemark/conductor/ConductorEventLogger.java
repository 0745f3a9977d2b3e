package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.StoredPartition;
import io.tidemark.conductor.session.Registration;
import io.tidemark.conductor.session.RegistrationBlockedException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Key;
import io.tidemark.log.DiskFullException;
import io.tidemark.log.StorageException;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.thread.Runner;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.append.OutdatedReplicaException;
import io.tidemark.text.LogText;
import io.tidemark.wire.WireFormatException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The conductor's log lines and counters. ERROR means that an operator must act. Any thread may call {@link #counters},
 * {@link #lastFailure}, {@link #requestDropped} and {@link #conductorStalled}.
 */
final class ConductorEventLogger implements RoleDriver.Failures, StrayLogReconciler.Events {
    private static final String CORRUPT =
            "the log is corrupt, and is fetched again once another replica leads; if there"
                    + " is none, stop the broker and restore the log or run 'tidemark log salvage' on its directory";

    private static final Logger LOG = LoggerFactory.getLogger(ConductorEventLogger.class);

    private final int brokerId;
    private final PartitionLogBatcher batcher;
    private final ClusterChangeLogger changes;
    private final Supplier<Map<String, Long>> laneCounters;
    private final AtomicLong controllerTerms = new AtomicLong();
    private final AtomicLong suspicions = new AtomicLong();
    private final AtomicLong droppedRequests = new AtomicLong();
    private final AtomicLong laneStalls = new AtomicLong();
    private final AtomicLong conductorStalls = new AtomicLong();
    private final AtomicLong unexpectedFailures = new AtomicLong();
    private volatile long brokenReplicas;
    private volatile long copiedOffsets;
    private volatile long throttleWaitMs;
    private volatile boolean hasFailed;
    /** Whether the broker has registered, or has said why it cannot. */
    private volatile boolean isStartReported;

    private volatile String lastFailure = "";

    ConductorEventLogger(
            int brokerId, ClusterView view, Supplier<Map<String, Long>> laneCounters, BooleanSupplier isStoreLocal) {
        this.brokerId = brokerId;
        this.laneCounters = laneCounters;
        this.batcher = new PartitionLogBatcher((level, line) -> {
            if (level == Level.WARN) {
                LOG.warn("{}; brokerId={}", line, brokerId);
            } else {
                LOG.info("{}; brokerId={}", line, brokerId);
            }
        });
        this.changes = new ClusterChangeLogger(brokerId, view, batcher, isStoreLocal);
    }

    ClusterChangeLogger changes() {
        return changes;
    }

    void flush() {
        batcher.flush();
    }

    Map<String, Long> counters() {
        Map<String, Long> all = new TreeMap<>(laneCounters.get());
        all.put("controller.terms", controllerTerms.get());
        all.put("broker.suspicions", suspicions.get());
        all.put("conductor.dropped", droppedRequests.get());
        all.put("replicas.broken", brokenReplicas);
        all.put("copy.offsets", copiedOffsets);
        all.put("throttle.wait.ms", throttleWaitMs);
        all.put("lane.stalls", laneStalls.get());
        all.put("conductor.stalls", conductorStalls.get());
        all.put("broker.failed", hasFailed ? 1L : 0L);
        return all;
    }

    String lastFailure() {
        return lastFailure;
    }

    void growthStalled(int broker, int partitions, long pauseNs) {
        LOG.warn(
                "Broker {} copies nothing to its new replicas, so they go to other brokers or are cancelled:"
                        + " partitions={}, retryAfterSeconds={}; check whether its disk is full or has failed, and its"
                        + " connections to the leaders",
                broker,
                partitions,
                TimeUnit.NANOSECONDS.toSeconds(pauseNs));
    }

    void laneStalled(String what) {
        laneStalls.incrementAndGet();
        LOG.warn(
                "Broker {} resigned its leaderships: {} is stalled; if it does not resume, check the disk"
                        + " and take a thread dump",
                brokerId,
                what);
    }

    void conductorStalled() {
        conductorStalls.incrementAndGet();
        LOG.warn(
                "Broker {} closed its session: its conductor is stalled, or the host does not call "
                        + "invoke(); if it does not resume, take a thread dump",
                brokerId);
    }

    void registered(Registration registration) {
        isStartReported = true;
        // The first failure of the next outage is logged again.
        unexpectedFailures.set(0);
        LOG.info(
                "Broker {} registered: incarnation={}, intactSince={}, clusterId={}",
                brokerId,
                registration.broker().incarnation(),
                registration.broker().intactSince(),
                LogText.escape(registration.clusterId()));
    }

    void lapsed(String reason) {
        LOG.warn(
                "Broker {} lost its coordination session and accepts only writes with acks ALL until it "
                        + "registers again: {}",
                brokerId,
                LogText.escape(reason));
    }

    void fenced(String reason) {
        LOG.warn("Broker {} is fenced until it registers again: {}", brokerId, LogText.escape(reason));
    }

    void brokerFailed(String reason, @Nullable Throwable cause) {
        hasFailed = true;
        LOG.error(
                "Broker {} failed and stopped serving: {}; fix the cause and restart it",
                brokerId,
                LogText.escape(reason),
                cause);
    }

    void deregistrationFailed(Throwable cause) {
        LOG.warn(
                "Broker {} could not deregister and stays registered until its session expires: {}",
                brokerId,
                cause.getMessage());
    }

    @Override
    public void attemptFailed(Throwable cause) {
        lastFailure = String.valueOf(cause.getMessage());
        if (cause instanceof CoordinationException && !isStartReported) {
            isStartReported = true;
            LOG.warn("Broker {} is waiting for its coordination store: {}", brokerId, LogText.escape(lastFailure));
        } else if (cause instanceof CoordinationException || Long.bitCount(unexpectedFailures.incrementAndGet()) != 1) {
            LOG.debug("Broker {} is retrying a failed coordination call", brokerId, cause);
        } else if (cause instanceof RegistrationBlockedException) {
            LOG.warn("Broker {} cannot register yet: {}", brokerId, LogText.escape(lastFailure));
        } else if (cause instanceof DiskFullException) {
            LOG.warn("Broker {} is waiting for disk space: {}", brokerId, cause.getMessage());
        } else if (cause instanceof StorageException) {
            LOG.warn("Broker {} is waiting until it can write to its data directory: {}", brokerId, cause.getMessage());
        } else if (cause instanceof MetadataFormatException) {
            LOG.error(
                    "Broker {} is waiting because the coordination service holds a value that cannot be read: {};"
                            + " repair that key",
                    brokerId,
                    LogText.escape(lastFailure));
        } else {
            LOG.warn(
                    "Broker {} is retrying after an unexpected exception: times={}",
                    brokerId,
                    unexpectedFailures.get(),
                    cause);
        }
    }

    void malformedValue(MetadataFormatException broken) {
        LOG.error(
                "Broker {} skipped a malformed value in the coordination store: {}",
                brokerId,
                LogText.escape(broken.getMessage()));
    }

    void requestFailed(Throwable cause) {
        if (cause instanceof WireFormatException) {
            LOG.warn("Broker {} dropped a malformed request: {}", brokerId, LogText.escape(cause.getMessage()));
        } else {
            LOG.error("Broker {} failed a request and keeps running", brokerId, cause);
        }
    }

    void requestDropped() {
        droppedRequests.incrementAndGet();
    }

    void copies(long offsets, long throttleWaitNs) {
        copiedOffsets = offsets;
        throttleWaitMs = TimeUnit.NANOSECONDS.toMillis(throttleWaitNs);
    }

    void brokenReplicas(int count) {
        if (brokenReplicas != count) {
            brokenReplicas = count;
        }
    }

    void logFailed(String partition, Throwable cause) {
        if (cause instanceof OutdatedReplicaException) {
            LOG.warn(
                    "Broker {} quarantines its compacted log of {} and copies it again: {}",
                    brokerId,
                    partition,
                    cause.getMessage());
            return;
        }
        if (RoleDriver.isCorruption(cause)) {
            LOG.error("Broker {} took its replica of {} offline: {}", brokerId, partition, CORRUPT, cause);
            return;
        }
        LOG.error(
                "Broker {} took its replica of {} offline: the log failed and will be reopened; {}",
                brokerId,
                partition,
                Runner.isOutOfMemory(cause) ? "check the memory of this JVM" : adviceFor(cause),
                cause);
    }

    @Override
    public void openFailed(TopicPartition topicPartition, Throwable cause) {
        if (cause instanceof LostLogException) {
            LOG.warn("Broker {} keeps its replica of {} offline: {}", brokerId, topicPartition, cause.getMessage());
            return;
        }
        if (RoleDriver.isCorruption(cause)) {
            LOG.error("Broker {} cannot open the log of {}: {}", brokerId, topicPartition, CORRUPT, cause);
            return;
        }
        LOG.error(
                "Broker {} cannot open the log of {}: the replica is offline until a retry succeeds; {}",
                brokerId,
                topicPartition,
                adviceFor(cause),
                cause);
    }

    /** The log's own error tells permissions from a failed disk. */
    private static String adviceFor(Throwable cause) {
        return cause instanceof StorageException ? String.valueOf(cause.getMessage()) : "check the disk";
    }

    @Override
    public void deleteFailed(TopicPartition topicPartition, Throwable cause) {
        LOG.warn(
                "Broker {} cannot delete the log of {}: {}; the next start retries",
                brokerId,
                topicPartition,
                String.valueOf(cause.getMessage()));
    }

    @Override
    public void leftoverDeleted(TopicPartition topicPartition, UUID topicId) {
        deleted(topicPartition, topicId, "the topic was deleted while this broker was offline");
    }

    @Override
    public void reassignedDeleted(TopicPartition topicPartition, UUID topicId) {
        deleted(topicPartition, topicId, "the replica was reassigned to other brokers");
    }

    private void deleted(TopicPartition partition, UUID topicId, String reason) {
        batcher.addWithBackoff("Deleted the log of", partition.toString(), " with topicId=" + topicId, reason);
    }

    @Override
    public void strayQuarantined(TopicPartition topicPartition, UUID topicId) {
        LOG.warn(
                "Broker {} quarantined the log of {}: it is not assigned to this broker, and no deletion "
                        + "or reassignment explains that; topicId={}; inspect the directory ending in -stray before"
                        + " deleting it",
                brokerId,
                topicPartition,
                topicId);
    }

    void evicted(Replica controller, Set<Replica> witnesses) {
        String reason = controller.broker() == brokerId ? "its session has ended" : "it is unreachable";
        LOG.info("Broker {} evicted controller {}: {}; witnesses={}", brokerId, controller, reason, witnesses);
    }

    void outdatedBrokers(List<Integer> brokers) {
        LOG.error(
                "Broker {} treats brokers of a release before 0.9 as down: brokers={}; stop or upgrade them",
                brokerId,
                brokers);
    }

    void outdatedControllerEvicted(Replica controller) {
        LOG.warn("Broker {} evicted controller {}: it runs a release before 0.9", brokerId, controller);
    }

    void silenceLimit(long limitNs) {
        if (limitNs > 0) {
            LOG.info(
                    "Broker {} suspects silent brokers: broker.silence.max.ms={}; this needs three or more brokers,"
                            + " and a wrong suspicion can lose records acknowledged with acks LEADER",
                    brokerId,
                    limitNs / 1_000_000);
        }
    }

    void suspected(Replica process, List<Replica> witnesses) {
        suspicions.incrementAndGet();
        LOG.warn(
                "Broker {} suspects broker {}: it has not replied within broker.silence.max.ms; incarnation={},"
                        + " witnesses={}; it loses its leaderships, and records that it acknowledges with acks LEADER"
                        + " may be lost",
                brokerId,
                process.broker(),
                process.incarnation(),
                witnesses);
    }

    void cleared(Replica process) {
        LOG.info("Broker {} stopped suspecting broker {}", brokerId, process.broker());
    }

    void isolatedLeaderReplaced(Replica leader, StoredPartition written) {
        batcher.add(
                Level.WARN,
                "Replacing the leader of",
                written.topic().name() + "-" + written.id().partition(),
                " with broker " + written.state().leader().broker(),
                () -> "broker " + leader.broker() + " is unreachable and below min ISR; records that it acknowledged"
                        + " with acks LEADER and did not replicate are lost; check the network between the brokers");
    }

    void elected(long epoch) {
        controllerTerms.incrementAndGet();
        changes.controllerChanged(true);
        LOG.info("Broker {} was elected controller: epoch={}", brokerId, epoch);
    }

    void resigned(long epoch, String reason) {
        changes.controllerChanged(false);
        LOG.info("Broker {} resigned as controller: epoch={}, reason={}", brokerId, epoch, LogText.escape(reason));
    }

    void throttleChanged(String rate) {
        LOG.info("The replication throttle of broker {} is now {}", brokerId, rate);
    }

    void leaving() {
        LOG.info("Broker {} is shutting down: moving its leaderships to other brokers", brokerId);
    }

    void inboxRejected(Key key, String reason) {
        LOG.warn(
                "Controller {} rejected an admin request: key={}: {}",
                brokerId,
                LogText.escape(key),
                LogText.escape(reason));
    }
}
