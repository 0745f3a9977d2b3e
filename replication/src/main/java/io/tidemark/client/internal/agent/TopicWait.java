package io.tidemark.client.internal.agent;

import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.wire.ErrorCode;
import java.util.concurrent.CompletableFuture;

/**
 * A wait for fresh metadata of a topic. New topics and partitions take time to reach every broker, so their absence is
 * checked several times. Client thread only, except for the result.
 */
final class TopicWait {
    private static final long UNKNOWN_TOPIC_WAIT_NS = 2_000_000_000L;

    /** How long to wait for a refresh if the cached metadata would do. */
    private static final long CACHED_NS = 1_000_000_000L;

    private static final int MISSING_PARTITION_REFRESHES = 5;

    private final String topic;
    private final int partition;
    private final long sinceNs;
    private final long deadlineNs;
    private final CompletableFuture<TopicDescription> result = new CompletableFuture<>();
    private long mark;
    private int misses;

    /** Time spent without any reply, as during an outage, does not count towards the wait for an unknown topic. */
    private long missingSinceNs;

    /** The result lacks {@code partition} only if no broker reported it in time. */
    TopicWait(String topic, int partition, long nowNs, long timeoutNs) {
        this.partition = partition;
        this.topic = topic;
        this.sinceNs = nowNs;
        this.deadlineNs = Deadlines.after(nowNs, timeoutNs);
    }

    CompletableFuture<TopicDescription> result() {
        return result;
    }

    void start(Metadata metadata) {
        mark = metadata.mark();
        metadata.add(topic);
        metadata.refreshNow();
    }

    /** Checks the metadata and returns whether the wait is over. */
    boolean tick(Metadata metadata, ClusterBinding cluster, long nowNs) {
        final TopicDescription known = metadata.view().topic(topic);
        if (misses == 0) {
            missingSinceNs = nowNs;
        }
        // Another wait may have removed the topic, and its count with it.
        if (known != null || metadata.misses(topic) > 0) {
            misses = metadata.misses(topic);
        }
        final long refreshes = metadata.refreshesSince(mark);
        final boolean over = Deadlines.passed(nowNs, deadlineNs);
        if (refreshes > 0 && metadata.isDenied(topic)) {
            if (known == null) {
                metadata.remove(topic);
            }
            result.completeExceptionally(metadata.denial(Right.DESCRIBE, ResourceType.TOPIC, topic));
            return true;
        }
        if (known != null && misses == 0) {
            final boolean isSettled = partition < known.partitions().size()
                    ? refreshes > 0 || over || nowNs - sinceNs >= CACHED_NS
                    : refreshes >= MISSING_PARTITION_REFRESHES || over;
            if (isSettled) {
                result.complete(known);
                return true;
            }
        }
        if (misses > 0 && (over || (refreshes > 0 && nowNs - missingSinceNs >= UNKNOWN_TOPIC_WAIT_NS))) {
            if (known == null) {
                metadata.remove(topic);
            }
            result.completeExceptionally(new UnknownTopicException("unknown topic: topic=" + topic + ", timesAsked="
                    + misses + "; create it first, or check its name" + cluster.warning()));
            return true;
        }
        if (over) {
            result.completeExceptionally(new TidemarkException(
                    ErrorCode.REQUEST_TIMED_OUT,
                    "timed out waiting for topic metadata: topic=" + topic
                            + "; check that brokers are running, and read their logs" + cluster.warning(),
                    null));
            return true;
        }
        metadata.add(topic);
        metadata.refresh();
        return false;
    }
}
