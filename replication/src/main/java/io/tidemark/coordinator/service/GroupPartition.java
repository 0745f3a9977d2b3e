package io.tidemark.coordinator.service;

import io.tidemark.coordinator.group.GroupCoordinator;
import io.tidemark.coordinator.group.GroupSettings;
import io.tidemark.coordinator.group.TopicShape;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.StorageException;
import io.tidemark.log.TransactionMarker;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.pipeline.context.LaneContext;
import io.tidemark.pipeline.context.LedReplica;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupReply.Location;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.TransactionRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the coordinators while the lane leads its partition in one epoch. Loads them, and holds their replies until the
 * records that they reflect are committed. Owned by the lane.
 */
final class GroupPartition {
    private static final long MILLISECOND_NS = 1_000_000L;
    private static final long COMMIT_TIMEOUT_NS = 5_000 * MILLISECOND_NS;
    private static final long LOAD_RETRY_NS = 1_000 * MILLISECOND_NS;
    private static final long DISK_POLL_NS = MILLISECOND_NS;
    private static final int HELD_BYTES_MAX = 2 << 20;
    private static final int HELD_BYTES_MIN = 256 << 10;
    private static final int MEMORY_PER_HELD_BYTE = 32;

    private static final long NO_ROUND = -1;

    private record Held(
            GroupExchange exchange, GroupReply reply, long bytes, long endOffset, long round, long deadlineNs) {}

    private final GroupService.Shared shared;
    private final LaneContext context;
    private final LongSupplier clock;
    private final LedReplica replica;
    private final GroupPartitionLog log;
    private final GroupWarnings warnings;
    private final long heldBytesMax;
    private final ArrayDeque<GroupExchange> queued = new ArrayDeque<>();
    private final ArrayDeque<Held> held = new ArrayDeque<>();
    /** The requests that wait for the disk, by transactional id. Those of one id must stay in order (R28). */
    private final Map<String, List<GroupExchange>> reading = new LinkedHashMap<>();
    /** All requests without a reply: queued, reading, waiting in the coordinator, or held. */
    private final Set<GroupExchange> open = new LinkedHashSet<>();
    /** The reply to every request until the log is loaded. */
    private @Nullable GroupReply loading;

    private GroupCoordinator coordinator;
    private PartitionTransactions transactions;
    private long loadAtNs;
    private long readAtNs;
    private long heldBytes;

    GroupPartition(GroupService.Shared shared, LedReplica replica, GroupPartitionLog log) {
        GroupSettings settings = shared.settings();
        this.shared = shared;
        this.context = shared.context();
        this.clock = shared.clock();
        this.replica = replica;
        this.log = log;
        this.warnings = shared.warnings();
        transactions = new PartitionTransactions(shared, replica, log, this::nowMs);
        coordinator = new GroupCoordinator(
                replica.leaderEpoch(), settings, log, warnings, this::shapeOf, new ImageTopics(context.image()));
        long share = settings.memory().limitBytes() / MEMORY_PER_HELD_BYTE;
        heldBytesMax = Math.max(HELD_BYTES_MIN, Math.min(HELD_BYTES_MAX, share));
        loading = error(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "the coordinator is loading its groups");
        loadAtNs = clock.getAsLong();
    }

    private TopicShape shapeOf(String name) {
        ClusterImage image = context.image().get();
        return image.topic(name)
                .map(topic -> new TopicShape(topic.topicId().hashCode(), topic.partitions()))
                .orElse(image.mayLackTopics() ? TopicShape.UNKNOWN : TopicShape.ABSENT);
    }

    int number() {
        return replica.id().partition();
    }

    boolean isLeading() {
        return replica.isLeading();
    }

    void enqueue(GroupExchange exchange) {
        open.add(exchange);
        queued.add(exchange);
    }

    void handleQueued() {
        while (!queued.isEmpty()) {
            admit(queued.remove());
        }
    }

    private void admit(GroupExchange exchange) {
        if (loading != null) {
            send(exchange, loading);
        } else if (heldBytes >= heldBytesMax && !exchange.isHeartbeat()) {
            send(exchange, error(ErrorCode.COORDINATOR_NOT_AVAILABLE, "too many requests wait for replication"));
        } else if (exchange.lacksRoom()) {
            send(exchange, error(ErrorCode.BACK_PRESSURE, "the client has not read its earlier replies"));
        } else {
            GroupReply obstacle = obstacle(exchange.request);
            if (obstacle == null) {
                handle(exchange);
            } else {
                send(exchange, obstacle);
            }
        }
    }

    /** Lets a request wait behind those of its id, and then for its record. */
    private void handleTransactional(GroupExchange exchange, TransactionRequest request) {
        List<GroupExchange> earlier = request.id().isEmpty() ? null : reading.get(request.id());
        if (earlier != null) {
            earlier.add(exchange);
        } else if (prepare(exchange)) {
            transactions.coordinator.handle(request, reply -> hold(exchange, reply), nowMs());
        } else if (open.contains(exchange)) {
            reading.computeIfAbsent(request.id(), id -> new ArrayList<>()).add(exchange);
        }
    }

    /** Returns whether the request needs no disk now. Rejects it if its record is unreadable. */
    private boolean prepare(GroupExchange exchange) {
        try {
            return transactions.coordinator.prepare((TransactionRequest) exchange.request);
        } catch (StorageException | InvalidBatchException | OffsetOutOfRangeException e) {
            send(exchange, error(ErrorCode.COORDINATOR_NOT_AVAILABLE, "cannot read an id (" + e.getMessage() + ")"));
            return false;
        }
    }

    /** Continues the requests that wait for the disk, until one must wait longer. The log loads one at a time. */
    private void resumeReading() {
        for (int left = reading.size(); left > 0 && !reading.isEmpty(); left--) {
            List<GroupExchange> waiting = reading.values().iterator().next();
            GroupExchange first = waiting.get(0);
            if (!prepare(first) && open.contains(first)) {
                return;
            }
            reading.remove(first.request.group());
            waiting.stream().filter(open::contains).forEach(this::admit);
        }
    }

    private void handle(GroupExchange exchange) {
        try {
            if (exchange.request instanceof TransactionRequest request) {
                handleTransactional(exchange, request);
            } else {
                coordinator.handle(exchange.request, reply -> hold(exchange, reply), nowMs());
            }
            exchange.dropAssignments();
        } catch (OutOfMemoryError | RuntimeException e) {
            // Reading an id back moves it from the index to the heap.
            if (exchange.isRead() && !(exchange.request instanceof TransactionRequest.DescribeTransaction)) {
                report(e);
                send(exchange, replyAfter(e));
            } else {
                reload(e);
            }
        }
    }

    /** A change may be half done, so the groups are loaded again as after a failover. */
    private void reload(Throwable cause) {
        coordinator.close();
        transactions.close();
        coordinator = coordinator.successor();
        transactions = new PartitionTransactions(shared, replica, log, this::nowMs);
        log.rewind();
        loading = replyAfter(cause);
        loadAtNs = clock.getAsLong() + LOAD_RETRY_NS;
        failOpen(loading);
        report(cause);
    }

    private GroupReply replyAfter(Throwable failure) {
        return failure instanceof OutOfMemoryError
                ? GroupExchange.OUT_OF_MEMORY
                : error(
                        ErrorCode.COORDINATOR_NOT_AVAILABLE,
                        "the coordinator failed, and the outcome is unknown; see the broker's log");
    }

    /** A bug must not fail the lane. The request that triggers it would reach each next coordinator too. */
    private void report(Throwable failure) {
        if (failure instanceof OutOfMemoryError memory) {
            warnings.onAllocationFailed(number(), memory);
        } else {
            replica.onServiceFailure((RuntimeException) failure);
        }
    }

    private void hold(GroupExchange exchange, GroupReply reply) {
        if (exchange.request instanceof TransactionRequest && reply.isCoordinatorFull()) {
            // Kafka's replies have no text.
            warnings.onRejected(reply.message());
        }
        // These reveal nothing stored. Delaying heartbeats would let a slow follower expire sessions.
        if (exchange.request instanceof GroupRequest.Heartbeat
                || repeatsAssignment(exchange.request, reply)
                || (exchange.request instanceof TransactionRequest.Verify && reply.code() == ErrorCode.NONE)
                || reply.code().retriable()
                || reply.code() == ErrorCode.MEMBER_ID_REQUIRED) {
            send(exchange, reply);
        } else {
            // A heartbeat counts on its connection, and its reply has only arrays that the group holds.
            long bytes = exchange.isHeartbeat() ? 0 : exchange.bytesWith(reply);
            heldBytes += bytes;
            // A leader can be replaced while its lease is valid, and would then return outdated offsets.
            boolean mayBeReplaced = exchange.request instanceof GroupRequest.FetchOffsets || !replica.hasLease();
            long round = mayBeReplaced ? replica.startRound() : NO_ROUND;
            // Even a read waits for the log end, because the coordinator applies records before they are committed.
            held.add(new Held(
                    exchange, reply, bytes, replica.logEndOffset(), round, clock.getAsLong() + COMMIT_TIMEOUT_NS));
        }
    }

    /** Returns whether a member neither sends nor gets news. Each change of its partitions raises its epoch. */
    private static boolean repeatsAssignment(GroupRequest request, GroupReply reply) {
        return request instanceof GroupRequest.Reconcile reconcile
                && reconcile.owned() == null
                && reconcile.join().protocols().isEmpty()
                && !reply.groups().isEmpty()
                && reply.group().generation() == reconcile.epoch();
    }

    private Held removeHeld() {
        heldBytes -= held.element().bytes;
        return held.remove();
    }

    /** A coordinator that is loading finds the marker in the log. */
    void onMarker(TransactionMarker marker) {
        if (loading == null && isLeading()) {
            try {
                coordinator.onMarker(marker.producerId(), marker.commits(), nowMs());
            } catch (RuntimeException e) {
                reload(e);
            }
        }
    }

    void sendCommitted() {
        transactions.onProgress();
        while (!held.isEmpty() && held.element().endOffset <= replica.highWatermark() && isConfirmed(held.element())) {
            Held next = removeHeld();
            // Checked again, because the lease or the ISR may have changed while the reply was held.
            GroupReply obstacle = obstacle(next.exchange.request);
            send(next.exchange, obstacle == null ? next.reply : obstacle);
        }
    }

    private boolean isConfirmed(Held reply) {
        return reply.round == NO_ROUND || replica.isConfirmed(reply.round, reply.deadlineNs - COMMIT_TIMEOUT_NS);
    }

    /** Returns the retriable error for a request that may be neither started nor acknowledged now, or null. */
    private @Nullable GroupReply obstacle(GroupRequest request) {
        if (!replica.mayAcknowledge()) {
            return error(ErrorCode.NOT_COORDINATOR, "the coordinator has lost its coordination session");
        }
        // A consumer that got an old offset, or none, would handle its records again (R17a).
        if (request instanceof GroupRequest.FetchOffsets && replica.leadsAloneSinceRegistration()) {
            return error(
                    ErrorCode.COORDINATOR_NOT_AVAILABLE,
                    "an absent broker may have newer offsets; start the missing brokers, or lower min.isr of __groups");
        }
        GroupReply unknown = request instanceof TransactionRequest.Add add
                ? PartitionTransactions.checkPartitions(add, context.image().get())
                : null;
        if (unknown != null) {
            return unknown;
        }
        String shortfall = CommitReplication.shortfall(
                request, replica.state(), context.image().get());
        return shortfall == null ? null : error(ErrorCode.COORDINATOR_NOT_AVAILABLE, shortfall);
    }

    long deadlineNs() {
        if (loading != null) {
            return loadAtNs;
        }
        return Math.min(
                Math.min(coordinator.deadlineMs(), transactions.coordinator.deadlineMs()) * MILLISECOND_NS,
                Math.min(
                        reading.isEmpty() ? Long.MAX_VALUE : readAtNs,
                        held.isEmpty() ? Long.MAX_VALUE : held.element().deadlineNs));
    }

    void onTime(long nowNs) {
        try {
            runTimers(nowNs);
        } catch (OutOfMemoryError | RuntimeException e) {
            reload(e);
        }
    }

    private void runTimers(long nowNs) {
        if (loading != null) {
            load(nowNs);
        } else if (nowMs() >= coordinator.deadlineMs()) {
            ClusterImage image = context.image().get();
            boolean isCurrent = !image.mayLackTopics() && replica.hasLease();
            coordinator.onTime(
                    nowMs(), topicId -> !isCurrent || image.topic(topicId).isPresent());
        }
        if (loading == null) {
            transactions.onTime();
            readAtNs = nowNs + DISK_POLL_NS;
            resumeReading();
        }
        while (!held.isEmpty() && nowNs >= held.element().deadlineNs) {
            send(
                    removeHeld().exchange,
                    error(ErrorCode.COORDINATOR_NOT_AVAILABLE, "replication timed out, and the outcome is unknown"));
        }
    }

    private void load(long nowNs) {
        try {
            if (!log.prepareSlice()) {
                loadAtNs = nowNs + DISK_POLL_NS;
            } else if (log.loadSlice(coordinator, transactions.coordinator, nowMs())) {
                loading = null;
                coordinator.start(nowMs());
                transactions.coordinator.start(nowMs());
            }
        } catch (StorageException | InvalidBatchException | OffsetOutOfRangeException e) {
            // Serving a part of the log would reset consumers.
            loading = error(ErrorCode.COORDINATOR_NOT_AVAILABLE, "cannot load groups (" + e.getMessage() + ")");
            loadAtNs = nowNs + LOAD_RETRY_NS;
        }
    }

    /** Makes the senders of all open requests look for the next coordinator. */
    void close() {
        coordinator.close();
        transactions.close();
        failOpen(error(ErrorCode.NOT_COORDINATOR, "the broker is no longer the coordinator"));
    }

    private void failOpen(GroupReply reply) {
        queued.clear();
        reading.clear();
        held.clear();
        heldBytes = 0;
        List.copyOf(open).forEach(exchange -> send(exchange, reply));
    }

    private void send(GroupExchange exchange, GroupReply reply) {
        open.remove(exchange);
        Location here =
                GroupService.locate(context.image().get(), context.config().brokerId(), replica.id());
        exchange.reply(reply.code() == ErrorCode.NOT_COORDINATOR ? reply : reply.withCoordinator(here));
    }

    private GroupReply error(ErrorCode code, String what) {
        return GroupReply.of(
                code,
                what + ": partition=" + replica.name() + ", brokerId="
                        + context.config().brokerId());
    }

    private long nowMs() {
        return Math.floorDiv(clock.getAsLong(), MILLISECOND_NS);
    }
}
