package io.tidemark.pipeline.progress;

import io.tidemark.pipeline.state.LanePartition;
import java.util.ArrayDeque;

/**
 * Buffers fsync requests until the end of a batch, or until the {@link SyncAgent} has room. Each completed fsync starts
 * a batch, which sends more. Owned by the progress stage.
 */
public final class SyncRequests {
    private final SyncAgent agent;
    private final ArrayDeque<LanePartition> waiting = new ArrayDeque<>();

    public SyncRequests(SyncAgent agent) {
        this.agent = agent;
    }

    void add(LanePartition partition) {
        waiting.addLast(partition);
    }

    void onReply() {
        agent.onReplyHandled();
    }

    void send() {
        boolean sent = false;
        while (!waiting.isEmpty() && agent.offer(waiting.getFirst())) {
            waiting.removeFirst();
            sent = true;
        }
        if (sent) {
            agent.wake();
        }
    }
}
