package io.tidemark.pipeline.request;

import io.tidemark.fetch.BarrierRounds;
import io.tidemark.fetch.FetchService;
import io.tidemark.fetch.PartitionMap;
import io.tidemark.fetch.ServedPartition;
import io.tidemark.partition.PartitionLeader;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.pipeline.connection.InboundConnection;
import io.tidemark.pipeline.context.LeaseRule;
import io.tidemark.pipeline.event.AcksCode;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.MessageWriter;
import io.tidemark.wire.sbe.BarrierRequestDecoder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves read barriers (R22). A request notes the leader's end offset and waits until the maximal ISR has confirmed a
 * round that started after it. Owned by the lane.
 *
 * <p>Partitions with waiting requests are checked at the end of each batch of events, so no other stage reports to this
 * class. The leaders' periodic tick ends a batch too, which is precise enough to expire requests.
 */
public final class BarrierService {
    /** After this time the client is told what the request waits for, and asks again. */
    static final long WAIT_MAX_NS = 1_000_000_000L;

    /** {@code then} is null for a client's barrier. Otherwise it receives the outcome, and sends the reply. */
    private record Request(
            InboundConnection source,
            long correlationId,
            long endOffset,
            long round,
            long sinceNs,
            @Nullable Consumer<ErrorCode> then) {}

    /** The requests of one partition and leader epoch, oldest first. */
    private record Waiting(ServedPartition partition, PartitionLeader leader, ArrayDeque<Request> requests) {}

    private final PartitionMap<ServedPartition> partitions;
    private final BarrierRounds rounds;
    private final LeaseRule lease;
    private final int requestsMax;
    private final MessageWriter writer = new MessageWriter();
    private final IdentityHashMap<PartitionLeader, Waiting> byLeader = new IdentityHashMap<>();
    private final ArrayList<Waiting> waiting = new ArrayList<>();
    private int requestCount;

    public BarrierService(
            PartitionMap<ServedPartition> partitions, FetchService fetches, LeaseRule lease, int requestsMax) {
        this.partitions = partitions;
        this.rounds = new BarrierRounds(fetches);
        this.lease = lease;
        this.requestsMax = requestsMax;
    }

    void onRequest(InboundConnection source, BarrierRequestDecoder request, long nowNs) {
        long id = request.correlationId();
        ServedPartition partition = partitions.get(request.topicIdHigh(), request.topicIdLow(), request.partition());
        PartitionLeader leader = partition == null ? null : partition.leader();
        if (partition == null || leader == null) {
            reject(source, id, partition == null ? ErrorCode.UNKNOWN_TOPIC : ErrorCode.NOT_LEADER, "");
            return;
        }
        String rejection = rejectWait(source);
        if (rejection != null) {
            reject(source, id, ErrorCode.BACK_PRESSURE, rejection);
            return;
        }
        // Earlier leaders may have committed anything below the epoch's start.
        long endOffset = Math.max(leader.highWatermark(), leader.epochStartOffset());
        add(partition, leader, new Request(source, id, endOffset, rounds.next(), nowNs, null));
    }

    /** Reports NONE once the followers have confirmed that this broker still leads, or else an error. */
    public void confirm(InboundConnection source, ServedPartition partition, long nowNs, Consumer<ErrorCode> then) {
        PartitionLeader leader = partition.leader();
        if (leader == null || rejectWait(source) != null) {
            then.accept(ErrorCode.BACK_PRESSURE);
        } else {
            add(partition, leader, new Request(source, -1, 0, rounds.next(), nowNs, then));
        }
    }

    private @Nullable String rejectWait(InboundConnection source) {
        return source.isOverfull() || requestCount >= requestsMax
                ? "too many requests are waiting: barriers=" + requestCount + ", onConnection=" + source.pending()
                : source.rejectWait();
    }

    private void add(ServedPartition partition, PartitionLeader leader, Request request) {
        waitingFor(partition, leader).requests.addLast(request);
        requestCount++;
        request.source.onParked(0);
    }

    /** Starts a round for a service of the lane. */
    public long startRound(ServedPartition partition, PartitionLeader leader) {
        long round = rounds.next();
        rounds.send(partition, leader, round);
        return round;
    }

    public boolean isConfirmed(
            ServedPartition partition, PartitionLeader leader, long round, long sinceNs, long nowNs) {
        if (BarrierRounds.unconfirmed(partition, leader, round) == null) {
            return true;
        }
        rounds.send(partition, leader, round);
        if (nowNs - sinceNs >= WAIT_MAX_NS) {
            BarrierRounds.reportOverdue(partition, leader, round, sinceNs);
        }
        return false;
    }

    private Waiting waitingFor(ServedPartition partition, PartitionLeader leader) {
        Waiting entry = byLeader.get(leader);
        if (entry == null) {
            entry = new Waiting(partition, leader, new ArrayDeque<>(2));
            waiting.add(entry);
            byLeader.put(leader, entry);
        }
        return entry;
    }

    /** Runs before fetches are served, so that a round can share a reply with data. */
    public void startRounds() {
        for (int i = 0; i < waiting.size(); i++) {
            Waiting entry = waiting.get(i);
            Request newest = entry.requests.peekLast();
            if (newest != null && entry.partition.leader() == entry.leader) {
                rounds.send(entry.partition, entry.leader, newest.round);
            }
        }
    }

    /** Replies to the requests that are confirmed, have expired or cannot succeed. */
    public void complete(long nowNs) {
        for (int i = waiting.size() - 1; i >= 0; i--) {
            Waiting entry = waiting.get(i);
            boolean replied = true;
            while (replied && !entry.requests.isEmpty()) {
                replied = completeOldest(entry, nowNs);
            }
            if (entry.requests.isEmpty()) {
                byLeader.remove(entry.leader);
                waiting.set(i, waiting.get(waiting.size() - 1));
                waiting.remove(waiting.size() - 1);
            }
        }
    }

    /** Returns false if the request has to wait. */
    private boolean completeOldest(Waiting entry, long nowNs) {
        Request request = entry.requests.getFirst();
        PartitionLeader leader = entry.leader;
        PartitionState state = leader.state();
        Replica missing = BarrierRounds.unconfirmed(entry.partition, leader, request.round);
        if (entry.partition.leader() != leader) {
            finishOldest(entry, ErrorCode.NOT_LEADER, "");
        } else if (!state.hasMinIsr() || !state.elr().isEmpty()) {
            finishOldest(
                    entry,
                    ErrorCode.NOT_ENOUGH_REPLICAS,
                    "too few replicas are in sync: isrSize=" + state.isr().size() + ", minIsr="
                            + state.effectiveMinIsr() + "; start the missing brokers");
        } else if (!lease.allows(AcksCode.ALL, state)
                || (request.then == null && lease.mayMissUncleanElection(state))) {
            finishOldest(entry, ErrorCode.COORDINATION_LOST, "");
        } else if (missing == null && leader.highWatermark() >= request.endOffset) {
            finishOldest(entry, ErrorCode.NONE, "");
        } else if (nowNs - request.sinceNs < WAIT_MAX_NS) {
            return false;
        } else if (missing == null) {
            finishOldest(entry, ErrorCode.OFFSET_NOT_AVAILABLE, "");
        } else {
            BarrierRounds.reportOverdue(entry.partition, leader, request.round, request.sinceNs);
            finishOldest(
                    entry,
                    ErrorCode.REQUEST_TIMED_OUT,
                    "an in-sync replica has not confirmed the leader: brokerId=" + missing.broker() + ", leader="
                            + state.leader().broker());
        }
        return true;
    }

    public void failAll(ErrorCode code) {
        for (int i = 0; i < waiting.size(); i++) {
            while (!waiting.get(i).requests.isEmpty()) {
                finishOldest(waiting.get(i), code, "");
            }
        }
    }

    private void finishOldest(Waiting entry, ErrorCode code, String message) {
        Request request = entry.requests.removeFirst();
        requestCount--;
        request.source.onUnparked(0);
        if (request.then == null) {
            send(request.source, request.correlationId, code, code == ErrorCode.NONE ? request.endOffset : -1, message);
        } else {
            request.then.accept(code);
        }
    }

    /** An empty message stands for the code's own text. */
    void reject(InboundConnection source, long correlationId, ErrorCode code, String message) {
        send(source, correlationId, code, -1, message);
    }

    private void send(InboundConnection source, long correlationId, ErrorCode code, long endOffset, String message) {
        writer.barrierReply()
                .correlationId(correlationId)
                .code(code.code())
                .endOffset(endOffset)
                .message(message);
        source.send(writer.buffer(), 0, writer.length());
    }
}
