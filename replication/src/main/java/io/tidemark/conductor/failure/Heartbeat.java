package io.tidemark.conductor.failure;

import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.Replica;
import io.tidemark.transport.Connection;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.HelloReplyDecoder;
import io.tidemark.wire.sbe.HelloReplyEncoder;
import io.tidemark.wire.sbe.WitnessReplyDecoder;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Sends heartbeats to one process, one at a time. A heartbeat is a witness request about the receiver itself, and its
 * reply lists the processes that the receiver does not hear. Only replies count, so a cut in either direction is
 * detected.
 */
final class Heartbeat extends PeerLink {
    /** A connection without replies is replaced, because the path or the peer's address may have changed. */
    private static final long RECONNECT_NS = TimeUnit.SECONDS.toNanos(2);

    private final SilenceTimer timer;
    private final MessageWriter writer;
    private final MessageReader reader;
    private final Set<Replica> unheardByPeer = new HashSet<>();
    private boolean isInFlight;
    private long sinceSentNs = RECONNECT_NS;

    Heartbeat(
            BrokerRegistration peer,
            Transport transport,
            Handshakes handshakes,
            MessageWriter writer,
            MessageReader reader,
            SilenceTimer timer) {
        super(peer, transport, handshakes, writer);
        this.writer = writer;
        this.reader = reader;
        this.timer = timer;
    }

    boolean isSilent() {
        return timer.isExpired();
    }

    /** Returns whether the peer replies, and has last reported that it does not hear the process. */
    boolean isWitnessOf(Replica process) {
        return !isSilent() && unheardByPeer.contains(process);
    }

    void tick(long elapsedNs, long intervalNs) {
        timer.advance(elapsedNs);
        sinceSentNs += elapsedNs;
        long timeoutNs = Math.max(RECONNECT_NS, timer.longestLimitNs());
        if (isInFlight && sinceSentNs >= timeoutNs) {
            close();
        }
        if (isInFlight || sinceSentNs < intervalNs) {
            return;
        }
        isInFlight = true;
        sinceSentNs = 0;
        Connection connection = connection();
        if (connection == null) {
            connect(timeoutNs);
        } else {
            ask(connection);
        }
    }

    void close() {
        isInFlight = false;
        disconnect();
    }

    private void ask(Connection open) {
        writer.witnessRequest().correlationId(0).brokerId(peer.broker()).incarnation(peer.incarnation());
        send(open);
    }

    @Override
    public void onFrame(Connection from, Frame frame) {
        if (from != connection()) {
            return;
        }
        if (frame.templateId() == HelloReplyEncoder.TEMPLATE_ID) {
            HelloReplyDecoder reply = reader.helloReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
            if (ErrorCode.of(reply.code()) == ErrorCode.NONE && isPeer(reply.brokerId(), reply.incarnation())) {
                ask(from);
            } else {
                close();
            }
            return;
        }
        WitnessReplyDecoder reply = reader.witnessReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
        isInFlight = false;
        if (isPeer(reply.brokerId(), reply.incarnation())) {
            timer.onHeard();
            unheardByPeer.clear();
            for (WitnessReplyDecoder.UnheardDecoder process : reply.unheard()) {
                if (process.brokerId() >= 0 && process.incarnation() >= 0) {
                    unheardByPeer.add(new Replica(process.brokerId(), process.incarnation()));
                }
            }
        }
    }

    @Override
    void onLost() {
        isInFlight = false;
    }
}
