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
import io.tidemark.wire.sbe.WitnessReplyEncoder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Asks other brokers to confirm that a process is dead. Each query has its own connection and is retried until the
 * broker confirms or the round times out.
 */
final class FailureConfirmations {
    static final long ROUND_NS = TimeUnit.SECONDS.toNanos(10);

    /** Includes the time for which the other broker may delay its reply. */
    static final long ATTEMPT_TIMEOUT_NS = FailureDetector.WITNESS_WAIT_NS + TimeUnit.SECONDS.toNanos(1);

    static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The maximum number of brokers queried per process. */
    static final int ASKED_MAX = 16;

    private final Transport transport;
    private final Handshakes handshakes;
    private final MessageReader reader = new MessageReader();
    private final MessageWriter writer = new MessageWriter();
    private final Map<Integer, Round> confirmations = new HashMap<>();

    FailureConfirmations(Transport transport, Handshakes handshakes) {
        this.transport = transport;
        this.handshakes = handshakes;
    }

    /** Starts a round for a process, unless it already has one. */
    void begin(Replica process, Collection<BrokerRegistration> others, long nowNs) {
        Round known = confirmations.get(process.broker());
        if (known != null && known.process.incarnation() >= process.incarnation()) {
            return;
        }
        if (known != null) {
            known.end();
        }
        Round round = new Round(process, nowNs + ROUND_NS);
        others.stream()
                .filter(other -> other.broker() != process.broker())
                .limit(ASKED_MAX)
                .forEach(other -> round.open.add(new Query(round, other, nowNs)));
        confirmations.put(process.broker(), round);
        round.tick(nowNs);
    }

    /** Discards the confirmations for a process, which may be alive after all. */
    void forget(Replica process) {
        Round round = confirmations.get(process.broker());
        if (round != null && round.process.equals(process)) {
            confirmations.remove(process.broker());
            round.end();
        }
    }

    /** The other processes that have found a process dead. */
    Set<Replica> witnesses(Replica process) {
        Round round = confirmations.get(process.broker());
        return round == null || !round.process.equals(process) ? Set.of() : Set.copyOf(round.witnesses);
    }

    int tick(long nowNs) {
        int count = 0;
        for (Round round : confirmations.values()) {
            count += round.tick(nowNs);
        }
        return count;
    }

    int openCount() {
        int count = 0;
        for (Round round : confirmations.values()) {
            count += round.open.size();
        }
        return count;
    }

    /** The queries and confirmations for one process. */
    private static final class Round {
        private final Replica process;
        private final long endNs;
        private final List<Query> open = new ArrayList<>();
        private final Set<Replica> witnesses = new HashSet<>();

        private Round(Replica process, long endNs) {
            this.process = process;
            this.endNs = endNs;
        }

        private int tick(long nowNs) {
            int count = 0;
            for (Iterator<Query> all = open.iterator(); all.hasNext(); ) {
                Query query = all.next();
                if (query.isReplied || endNs - nowNs <= 0) {
                    all.remove();
                    query.disconnect();
                    count++;
                } else if (query.nextNs - nowNs <= 0) {
                    query.ask(nowNs);
                    count++;
                }
            }
            return count;
        }

        private void end() {
            open.forEach(Query::disconnect);
            open.clear();
        }
    }

    private final class Query extends PeerLink {
        private final Round round;
        private long nextNs;
        private long askedNs;
        private boolean isReplied;

        private Query(Round round, BrokerRegistration asked, long nowNs) {
            super(asked, transport, handshakes, writer);
            this.round = round;
            this.nextNs = nowNs;
            this.askedNs = nowNs;
        }

        private void ask(long nowNs) {
            disconnect();
            askedNs = nowNs;
            nextNs = nowNs + ATTEMPT_TIMEOUT_NS;
            connect(ATTEMPT_TIMEOUT_NS);
        }

        @Override
        public void onFrame(Connection from, Frame frame) {
            if (from != connection()) {
                return;
            }
            if (frame.templateId() == HelloReplyEncoder.TEMPLATE_ID) {
                HelloReplyDecoder reply = reader.helloReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
                if (ErrorCode.of(reply.code()) != ErrorCode.NONE || !isPeer(reply.brokerId(), reply.incarnation())) {
                    // Another incarnation cannot have observed this failure.
                    isReplied = true;
                    return;
                }
                writer.witnessRequest()
                        .correlationId(0)
                        .brokerId(round.process.broker())
                        .incarnation(round.process.incarnation());
                send(from);
            } else if (frame.templateId() == WitnessReplyEncoder.TEMPLATE_ID) {
                WitnessReplyDecoder reply =
                        reader.witnessReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
                if (reply.isDead() == 1
                        && reply.brokerId() == round.process.broker()
                        && reply.incarnation() == round.process.incarnation()) {
                    isReplied = true;
                    round.witnesses.add(PeerContext.processOf(peer));
                } else {
                    nextNs = askedNs + ATTEMPT_TIMEOUT_NS;
                }
            }
        }

        @Override
        void onLost() {
            nextNs = askedNs + RETRY_NS;
        }
    }
}
