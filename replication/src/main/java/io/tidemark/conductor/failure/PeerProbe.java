package io.tidemark.conductor.failure;

import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.conductor.cluster.PeerAddress;
import io.tidemark.conductor.cluster.ProbeHandler;
import io.tidemark.transport.Connection;
import io.tidemark.transport.ConnectionRefusedException;
import io.tidemark.transport.Frame;
import io.tidemark.transport.Transport;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.HelloReplyDecoder;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Probes a broker's port after a lost connection. A refused connection, or a reply from another incarnation, shows that
 * the old process is gone. A reset or timeout proves nothing and is retried.
 */
final class PeerProbe {
    static final long ATTEMPT_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(1);

    /** The probe then stops until another connection is lost. */
    static final int ATTEMPTS_MAX = 50;

    /** A process that is being killed may still have its listening socket for a moment. */
    static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(20);

    static final long RETRY_MAX_NS = TimeUnit.MILLISECONDS.toNanos(250);

    private final Transport transport;
    private final Handshakes handshakes;
    private final IntFunction<@Nullable PeerAddress> addresses;
    private final Evidence evidence;
    private final MessageReader reader = new MessageReader();
    private final MessageWriter writer = new MessageWriter();
    private final Map<Integer, Query> queries = new HashMap<>();

    /** Receives conclusive probe results. */
    @FunctionalInterface
    interface Evidence {
        /** This incarnation of the broker, and every earlier one, is dead. */
        void peerDead(int broker, long incarnation);
    }

    PeerProbe(
            Transport transport,
            Handshakes handshakes,
            IntFunction<@Nullable PeerAddress> addresses,
            Evidence evidence) {
        this.transport = transport;
        this.handshakes = handshakes;
        this.addresses = addresses;
        this.evidence = evidence;
    }

    void connectionLost(int broker, long incarnation, long nowNs) {
        Query open = queries.get(broker);
        if (open != null && open.incarnation >= incarnation) {
            return;
        }
        end(open);
        Query query = new Query(broker, incarnation, nowNs);
        queries.put(broker, query);
        ask(query, nowNs);
    }

    int tick(long nowNs) {
        int count = 0;
        for (Iterator<Query> all = queries.values().iterator(); all.hasNext(); ) {
            Query query = all.next();
            if (query.isReplied || query.attempts >= ATTEMPTS_MAX) {
                all.remove();
                end(query);
                count++;
            } else if (query.nextNs - nowNs <= 0) {
                ask(query, nowNs);
                count++;
            }
        }
        return count;
    }

    int openCount() {
        return queries.size();
    }

    private void ask(Query query, long nowNs) {
        PeerAddress address = addresses.apply(query.broker);
        if (address == null) {
            query.isReplied = true;
            return;
        }
        if (address.incarnation() > query.incarnation) {
            prove(query);
            return;
        }
        end(query);
        if (address.incarnation() < query.incarnation) {
            // If incarnation 8 listens on another port than 7, the old port refuses the connection, and a live process
            // would be found dead. So the probe waits for the address of this incarnation.
            query.attempts++;
            query.nextNs = nowNs + RETRY_MAX_NS;
            return;
        }
        query.attempts++;
        // Schedule the retry now; a reply cancels it.
        query.nextNs = nowNs + ATTEMPT_TIMEOUT_NS;
        query.askedNs = nowNs;
        query.connection = transport.connect(address.host(), address.port(), ATTEMPT_TIMEOUT_NS, new Handler(query));
    }

    private void prove(Query query) {
        if (!query.isReplied) {
            query.isReplied = true;
            evidence.peerDead(query.broker, query.incarnation);
        }
    }

    private static void end(@Nullable Query query) {
        if (query != null && query.connection != null) {
            Connection connection = query.connection;
            query.connection = null;
            connection.close();
        }
    }

    private static final class Query {
        private final int broker;
        private final long incarnation;
        private int attempts;
        private long askedNs;
        private long nextNs;
        private boolean isReplied;
        private @Nullable Connection connection;

        private Query(int broker, long incarnation, long nowNs) {
            this.broker = broker;
            this.incarnation = incarnation;
            this.askedNs = nowNs;
            this.nextNs = nowNs;
        }
    }

    private final class Handler extends ProbeHandler {
        private final Query query;

        private Handler(Query query) {
            super(handshakes, writer);
            this.query = query;
        }

        @Override
        public void onFrame(Connection connection, Frame frame) {
            HelloReplyDecoder reply = reader.helloReply(frame.buffer(), frame.headerIndex(), frame.headerLength());
            if (reply.brokerId() != query.broker || reply.incarnation() != query.incarnation) {
                prove(query);
            } else {
                query.isReplied = true;
            }
        }

        @Override
        public void onClosed(Connection connection, @Nullable Throwable cause) {
            if (query.connection != connection) {
                return;
            }
            query.connection = null;
            if (cause instanceof ConnectionRefusedException) {
                prove(query);
            } else if (!query.isReplied) {
                long retryNs = Math.min(RETRY_MAX_NS, RETRY_NS * query.attempts);
                query.nextNs = query.askedNs + retryNs;
            }
        }
    }
}
