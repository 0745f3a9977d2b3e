package io.tidemark.client.internal.producer;

import io.tidemark.client.DeliveryTimeoutException;
import io.tidemark.client.NotEnoughReplicasException;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.agent.BrokerConnection;
import io.tidemark.client.internal.agent.BrokerConnections;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.Metadata;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.wire.ErrorCode;

/** How long a batch waits before it is sent again, and how it fails when it may not be. Client thread only. */
final class Retries {
    static final String POOL_IS_BUSY =
            "the broker needs a connection of the application's pool; release yours before you send again";

    /** How long a send may wait meanwhile. Sends that need no coordination complete sooner. */
    private static final long BUSY_POOL_TIMEOUT_NS = 250_000_000L;

    private static final long RETRY_PAUSE_NS = 20_000_000L;
    /** Long enough for a metadata refresh, so that limited retries are not spent on the former leader. */
    private static final long LIMITED_RETRY_PAUSE_NS = 100_000_000L;

    private static final long RETRY_PAUSE_MAX_NS = 1_000_000_000L;
    private static final long LAST_REPLY_NS = 1_000_000_000L;
    private static final int AGE_PER_PAUSE = 4;

    private final boolean isLimited;
    private final Metadata metadata;
    private final BrokerConnections connections;

    Retries(ProducerConfig config, ClientAgent.Context context) {
        this.isLimited = config.retries() != Integer.MAX_VALUE;
        this.metadata = context.metadata();
        this.connections = context.connections();
    }

    /** Whether a rejection can last, as for missing replicas or a full disk. A new leader is found within moments. */
    static boolean lasts(ErrorCode code) {
        return code == ErrorCode.NOT_ENOUGH_REPLICAS || code == ErrorCode.STORAGE_ERROR;
    }

    /**
     * Returns when a batch fails. If every attempt so far was rejected, the last one may get its reply a little late.
     * Otherwise some of the sends to a full disk would end with an unknown outcome, only because of their retries.
     */
    static long expiryNs(PartitionQueue queue, BatchDelivery batch) {
        final boolean expectsRejection = batch.state() == BatchDelivery.State.IN_FLIGHT
                && !batch.maybeStored()
                && !queue.route().obstacle().isEmpty();
        return Deadlines.after(batch.records.deadlineNs(), expectsRejection ? LAST_REPLY_NS : 0);
    }

    /** Lasting rejections and internal errors back off. */
    long pauseNs(BatchDelivery batch, ErrorCode code, long nowNs) {
        if (!lasts(code) && code != ErrorCode.INTERNAL) {
            return isLimited ? LIMITED_RETRY_PAUSE_NS : RETRY_PAUSE_NS;
        }
        return Math.max(
                RETRY_PAUSE_NS, Math.min(RETRY_PAUSE_MAX_NS, (nowNs - batch.records.createdNs()) / AGE_PER_PAUSE));
    }

    /** Returns how long before its deadline a batch fails while the broker waits for the application's pool. */
    static long earlyForPoolNs(ProducerConfig config) {
        final long allowedNs = Deadlines.durationNs(config.linger()) + BUSY_POOL_TIMEOUT_NS;
        return Math.max(0, Deadlines.durationNs(config.deliveryTimeout()) - allowedNs);
    }

    /** Returns the failure of a batch that has reached {@code limit}. */
    TidemarkException undelivered(PartitionQueue queue, BatchDelivery batch, String why, String limit, long nowNs) {
        final String where = "topic=" + queue.topic() + ", partition=" + queue.partition() + ", records="
                + batch.recordCount() + ", " + limit + ", lastFailure="
                + lastFailure(queue, batch)
                + metadata.view().offlineClause(queue.topic(), queue.partition())
                + connections.cluster().warning();
        final boolean isGone = metadata.isGone(queue.topic());
        if (batch.isOutcomeUnknown()) {
            return new DeliveryTimeoutException(
                    "outcome unknown, " + (isGone ? "the topic was deleted" : why) + ": " + where);
        }
        if (isGone) {
            return new UnknownTopicException("not stored, the topic no longer exists: " + where);
        }
        if (batch.lastCode() == ErrorCode.NOT_ENOUGH_REPLICAS) {
            return new NotEnoughReplicasException("not stored, too few replicas were in sync: " + where);
        }
        final String outcome =
                Deadlines.passed(nowNs, batch.records.deadlineNs()) ? "not stored in time" : "not stored, " + why;
        return new DeliveryTimeoutException(ErrorCode.REQUEST_TIMED_OUT, outcome + ": " + where, false);
    }

    private String lastFailure(PartitionQueue queue, BatchDelivery batch) {
        final boolean waitsForOthers =
                batch.lastFailure().isEmpty() || ReplyKind.of(batch.lastCode()) == ReplyKind.SEQUENCE;
        if (waitsForOthers && !queue.route().obstacle().isEmpty()) {
            return queue.route().obstacle();
        }
        return batch.lastFailure().isEmpty() ? failureOfRoute(queue) : batch.lastFailure();
    }

    private String failureOfRoute(PartitionQueue queue) {
        final BrokerConnection leader =
                queue.route().find(metadata.view(), connections, queue.topic(), queue.partition());
        return leader == null ? "the partition has no live leader" : leader.address() + ": " + leader.lastFailure();
    }
}
