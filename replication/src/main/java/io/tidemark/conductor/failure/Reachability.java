package io.tidemark.conductor.failure;

import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.transport.Connection;
import io.tidemark.transport.Frame;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.HelloReplyDecoder;
import java.util.concurrent.TimeUnit;

/** Tests whether this broker can connect to one process, as a follower would. Works with brokers of any version. */
final class Reachability extends PeerLink {
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);
    private static final int FAILURES_MIN = 2;

    private final MessageReader reader;
    private long startedNs;
    private int failures;
    private boolean isReached;

    Reachability(BrokerRegistration peer, PeerContext context, MessageWriter writer, MessageReader reader) {
        super(peer, context.transport(), context.handshakes(), writer);
        this.reader = reader;
    }

    /** Returns whether the last attempt succeeded. */
    boolean isReached() {
        return isReached;
    }

    /** Returns whether several attempts in a row have failed. */
    boolean isUnreachable() {
        return failures >= FAILURES_MIN;
    }

    /** Starts an attempt, unless the previous one still has time. */
    void attempt(long nowNs) {
        if (connection() != null && nowNs - startedNs >= TIMEOUT_NS) {
            end(false);
        }
        if (connection() == null) {
            startedNs = nowNs;
            connect(TIMEOUT_NS);
        }
    }

    private void end(boolean isSuccess) {
        isReached = isSuccess;
        failures = isSuccess ? 0 : Math.min(failures + 1, FAILURES_MIN);
        disconnect();
    }

    @Override
    public void onFrame(Connection from, Frame frame) {
        if (from == connection()) {
            HelloReplyDecoder reply = reader.helloReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
            end(ErrorCode.of(reply.code()) == ErrorCode.NONE && isPeer(reply.brokerId(), reply.incarnation()));
        }
    }

    @Override
    void onLost() {
        end(false);
    }
}
