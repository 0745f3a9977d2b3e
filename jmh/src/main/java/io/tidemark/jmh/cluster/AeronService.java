package io.tidemark.jmh.cluster;

import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.logbuffer.Header;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.YieldingIdleStrategy;

/** A stateless service that acknowledges each committed message with one byte. */
final class AeronService implements ClusteredService {
    private volatile boolean isLeader;

    boolean isLeader() {
        return isLeader;
    }

    @Override
    public void onSessionMessage(
            ClientSession session, long timestamp, DirectBuffer buffer, int offset, int length, Header header) {
        while (mustRetry(session.offer(buffer, offset, 1))) {
            YieldingIdleStrategy.INSTANCE.idle();
        }
    }

    static boolean mustRetry(long offerResult) {
        if (offerResult == Publication.BACK_PRESSURED || offerResult == Publication.ADMIN_ACTION) {
            return true;
        }
        if (offerResult < 0) {
            throw new IllegalStateException("an offer failed: result=" + Publication.errorString(offerResult));
        }
        return false;
    }

    @Override
    public void onRoleChange(Cluster.Role role) {
        isLeader = role == Cluster.Role.LEADER;
    }

    @Override
    public void onStart(Cluster cluster, Image snapshot) {}

    @Override
    public void onSessionOpen(ClientSession session, long timestamp) {}

    @Override
    public void onSessionClose(ClientSession session, long timestamp, CloseReason reason) {}

    @Override
    public void onTimerEvent(long correlationId, long timestamp) {}

    @Override
    public void onTakeSnapshot(ExclusivePublication snapshot) {}

    @Override
    public void onTerminate(Cluster cluster) {}
}
