package io.tidemark.client.internal;

import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.wire.ErrorCode;
import java.util.concurrent.CompletableFuture;

/**
 * A wait for a topic's metadata. A new topic takes time to reach every broker, so "unknown topic" is retried for a
 * while. Client thread only, except for the result.
 */
final class TopicWait {
    private static final long PATIENCE_NS = 2_000_000_000L;

    private final String topic;
    private final long sinceNs;
    private final long deadlineNs;
    private final CompletableFuture<TopicDescription> result = new CompletableFuture<>();

    TopicWait(String topic, long nowNs, long timeoutNs) {
        this.topic = topic;
        this.sinceNs = nowNs;
        this.deadlineNs = Deadlines.after(nowNs, timeoutNs);
    }

    CompletableFuture<TopicDescription> result() {
        return result;
    }

    /** Checks the metadata and returns whether the wait is over. */
    boolean tick(Metadata metadata, ClusterBinding cluster, long nowNs) {
        final TopicDescription known = metadata.view().topic(topic);
        if (known != null) {
            result.complete(known);
            return true;
        }
        final int misses = metadata.misses(topic);
        final boolean over = Deadlines.passed(nowNs, deadlineNs);
        if (misses > 0 && (over || nowNs - sinceNs >= PATIENCE_NS)) {
            metadata.remove(topic);
            result.completeExceptionally(new UnknownTopicException("unknown topic: topic=" + topic + ", timesAsked="
                    + misses + "; create it first, or check its name" + cluster.warning()));
            return true;
        }
        if (over) {
            result.completeExceptionally(new TidemarkException(
                    ErrorCode.REQUEST_TIMED_OUT,
                    "timed out waiting for topic metadata: topic=" + topic + "; check that brokers are running"
                            + cluster.warning(),
                    null));
            return true;
        }
        metadata.add(topic);
        metadata.refresh();
        return false;
    }
}
