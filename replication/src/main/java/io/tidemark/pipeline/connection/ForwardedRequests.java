package io.tidemark.pipeline.connection;

import io.tidemark.transport.ReplyMemory;
import io.tidemark.wire.Role;

/**
 * Counts one connection's requests that wait for the conductor. At a limit, a client gets to send the next one only
 * after a reply. Owned by the lane.
 */
public final class ForwardedRequests {
    /** The estimate for a request's decoded form and its reply, on top of its bytes. */
    private static final int REQUEST_BYTES = 2048;

    private static final int CONNECTION_BYTES_MAX = 2 << 20;

    private final InboundConnection connection;
    private final ReplyMemory.Account memory;
    private final Quota quota;
    private int count;
    private long bytes;
    private boolean isPaused;

    ForwardedRequests(InboundConnection connection, ReplyMemory.Account memory, Quota quota) {
        this.connection = connection;
        this.memory = memory;
        this.quota = quota;
    }

    public void onForwarded(int requestBytes) {
        count++;
        quota.free--;
        bytes += requestBytes + REQUEST_BYTES;
        connection.onParked(requestBytes + REQUEST_BYTES);
        if (!isPaused
                && connection.role() == Role.CLIENT
                && (quota.free <= 0 || bytes >= CONNECTION_BYTES_MAX || memory.isOverShare())) {
            isPaused = true;
            connection.pause();
        }
    }

    /** Replies come in any order, so each frees the average. */
    public void onReply() {
        if (count == 0) {
            return;
        }
        long freed = bytes / count--;
        quota.free++;
        bytes -= freed;
        connection.onUnparked(freed);
        if (isPaused) {
            isPaused = false;
            connection.unpause();
        }
    }

    void onClosed() {
        quota.free += count;
        count = 0;
    }

    /** A lane's part of what the conductor accepts. The rest is for the first request of each further connection. */
    public static final class Quota {
        private int free;

        public Quota(int forwardedMax, int lanes) {
            free = forwardedMax / 2 / lanes;
        }
    }
}
