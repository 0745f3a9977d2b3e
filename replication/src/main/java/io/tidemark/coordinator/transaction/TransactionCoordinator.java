package io.tidemark.coordinator.transaction;

import io.tidemark.coordinator.group.GroupCoordinator;
import io.tidemark.coordinator.group.GroupLog;
import io.tidemark.coordinator.group.GroupSettings;
import io.tidemark.coordinator.transaction.TransactionRecord.State;
import io.tidemark.partition.PartitionId;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupsTopic;
import io.tidemark.wire.TransactionRef;
import io.tidemark.wire.TransactionRequest;
import java.nio.BufferUnderflowException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The transactional ids in one partition of the groups topic, for one leader epoch (R24). As for a {@link
 * GroupCoordinator}, a change takes effect when it is appended, and the caller holds each reply until the log is
 * committed. Timeouts are monotonic, and start again with each coordinator.
 */
public final class TransactionCoordinator {
    /** Leaves one epoch for an abort. */
    private static final int EPOCH_MAX = Short.MAX_VALUE - 1;

    private static final int NUMBER_MAX = Integer.MAX_VALUE - 1;
    private static final long WAIT_MS = 5_000;
    private static final long SCAN_INTERVAL_MS = 50;

    /** The next transaction usually replaces the record before, which saves a round of replication. */
    private static final long STORE_DELAY_MS = 1_000;

    /** How the producer that sent a request stands to the record of its transactional id (R35). */
    private enum Sender {
        CURRENT,
        /** No other producer has taken over, but an abort or its own Init has raised the epoch. */
        PREVIOUS,
        /** The record that granted its id or epoch was lost, or has expired. */
        FORGOTTEN,
        /** It has the record's producer id, and another epoch. */
        FENCED,
        /** It has another producer id. */
        FOREIGN
    }

    private record Waiting(TransactionRequest request, Consumer<GroupReply> reply, long deadlineMs) {}

    private final GroupLog log;
    private final TransactionHost host;
    private final TransactionIds ids;
    private final IdExpiry expiry;
    private final ProducerIds producerIds;
    private final Map<String, Long> timeouts = new LinkedHashMap<>();
    private final Map<String, Waiting> waiting = new LinkedHashMap<>();

    /** The ids whose commit was in progress at a possible loss, so that their producers may lack the reply. */
    private final Set<String> interruptedCommits = new HashSet<>();

    private long scanAtMs = Long.MAX_VALUE;
    private long storeAtMs = Long.MAX_VALUE;

    public TransactionCoordinator(GroupSettings settings, IdLog log, TransactionHost host) {
        this.log = log;
        this.host = host;
        long hashSeed = host.timeMs();
        ids = new TransactionIds(settings, log, id -> IdIndex.hash(hashSeed, id));
        expiry = new IdExpiry(ids, log, settings.idExpirationMs());
        producerIds = new ProducerIds(host);
    }

    /** Applies a stored record before {@link #start}. Returns false if it is malformed or of another type. */
    public boolean replay(GroupLog.Entry entry, long offset) {
        try {
            return ids.replay(entry, offset) || expiry.replay(entry);
        } catch (BufferUnderflowException malformed) {
            return false;
        }
    }

    /** Returns whether a stored record is a decision, which {@link #decide} appends in a batch of its own. */
    public static boolean isDecision(GroupLog.Entry entry) {
        try {
            return entry.value() != null
                    && TransactionRecord.idOf(entry) != null
                    && TransactionRecord.decode(entry.value()).isEnding();
        } catch (BufferUnderflowException malformed) {
            return false;
        }
    }

    /** Continues the open transactions. One from before a loss of records may lack partitions, and is aborted. */
    public void start(long nowMs) {
        ids.start();
        expiry.start(nowMs);
        ids.forEachOpen((id, record) -> {
            // The previous coordinator may have sent some markers. A leader skips one that it already has (R25).
            if (record.isEnding()) {
                writeMarkers(id, record);
                if (isOutdated(record)) {
                    interruptedCommits.add(id);
                }
            } else if (record.isOpen()) {
                expireAt(id, isOutdated(record) ? nowMs : nowMs + record.timeoutMs());
            }
        });
    }

    /** Returns the memory to the broker. The coordinator must not be used afterwards. */
    public void close() {
        ids.release();
    }

    /** Returns whether {@link #handle} would not wait for the disk. Otherwise has the log loaded; ask again later. */
    public boolean prepare(TransactionRequest request) {
        return request instanceof TransactionRequest.ListTransactions list
                ? list.onlyOpen() || ids.prepareList(Math.max(0, list.page()))
                : request.id().isEmpty() || ids.prepare(request.id());
    }

    /** Handles any request except a Find. An Init, an Add or an abort may get its reply during a later call. */
    public void handle(TransactionRequest request, Consumer<GroupReply> reply, long nowMs) {
        GroupReply invalid = check(request);
        GroupReply result = invalid == null ? execute(request, nowMs) : invalid;
        expiry.onUsed(nowMs);
        if (result == null) {
            Waiting replaced = waiting.put(request.id(), new Waiting(request, reply, nowMs + WAIT_MS));
            scanAtMs = Math.min(scanAtMs, nowMs + WAIT_MS);
            if (replaced != null) {
                replaced.reply.accept(error(ErrorCode.CONCURRENT_TRANSACTIONS, request.id(), ""));
            }
        } else {
            reply.accept(invalid == null ? confirmed(result) : result);
        }
    }

    /** Returns null if the request's values are allowed. */
    private static @Nullable GroupReply check(TransactionRequest request) {
        boolean needsId = !(request instanceof TransactionRequest.Resolve
                || request instanceof TransactionRequest.ListTransactions);
        int length = request.id().length();
        if (needsId && (length == 0 || length > TransactionRequest.ID_LENGTH_MAX)) {
            return GroupReply.of(
                    ErrorCode.INVALID_REQUEST,
                    "invalid transactional id: length=" + length + "; use 1 to " + TransactionRequest.ID_LENGTH_MAX
                            + " characters");
        }
        if (request instanceof TransactionRequest.Init init
                && (init.timeoutMs() < 1 || init.timeoutMs() > TransactionRequest.TIMEOUT_MAX_MS)) {
            return GroupReply.of(
                    ErrorCode.INVALID_TRANSACTION_TIMEOUT,
                    "invalid transaction timeout: timeoutMs=" + init.timeoutMs() + "; choose 1 to "
                            + TransactionRequest.TIMEOUT_MAX_MS);
        }
        return request.partitions().stream().anyMatch(at -> at.partition() < 0)
                ? GroupReply.of(ErrorCode.INVALID_REQUEST, "a transaction cannot have a negative partition")
                : null;
    }

    /**
     * A former leader would reject what only its successor knows of. A final rejection therefore waits for an append,
     * which only the leader can commit.
     */
    private GroupReply confirmed(GroupReply reply) {
        if (reply.code() == ErrorCode.NONE || reply.code().retriable()) {
            return reply;
        }
        GroupReply appended = log.append(List.of(new GroupLog.Entry(TransactionRecord.key(""), null)))
                .reply();
        return appended.code() == ErrorCode.NONE ? reply : appended;
    }

    /** Returns null if the request must wait for the markers of the previous transaction. */
    private @Nullable GroupReply execute(TransactionRequest request, long nowMs) {
        if (request instanceof TransactionRequest.ListTransactions list) {
            return list(list);
        }
        if (request instanceof TransactionRequest.Resolve resolve) {
            return resolve(resolve);
        }
        String id = request.id();
        TransactionRecord record = ids.get(id);
        if (request instanceof TransactionRequest.Init init) {
            return init(init, record);
        }
        if (request instanceof TransactionRequest.DescribeTransaction || request instanceof TransactionRequest.Abort) {
            return record == null ? unknown(id) : administer(request, record);
        }
        Sender sender = senderOf(id, record, request.transaction());
        boolean isKnown = sender == Sender.CURRENT || sender == Sender.PREVIOUS;
        if (record != null && isKnown && mayResume(request, record)) {
            return resume(request, record);
        }
        if (record == null || sender != Sender.CURRENT) {
            return notCurrent(request, record, sender);
        }
        if (request instanceof TransactionRequest.Add) {
            return add(request, record, nowMs);
        }
        return request instanceof TransactionRequest.End end ? end(end, record) : verify(request, record);
    }

    private boolean mayResume(TransactionRequest request, TransactionRecord record) {
        return isOutdated(record)
                && isKafkaClient(request)
                && (request instanceof TransactionRequest.Add || isAbort(request))
                && record.ref().number() < NUMBER_MAX / 2;
    }

    /**
     * KafkaJS sends no second Init, so after a loss a Kafka client may keep its producer id. It must abort first,
     * because it may be in a transaction that was lost or aborted.
     */
    private @Nullable GroupReply resume(TransactionRequest request, TransactionRecord record) {
        interruptedCommits.remove(request.id());
        if (!isAbort(request)) {
            return error(ErrorCode.TRANSACTION_ABORTED, request.id(), "; its coordinator may have lost records");
        }
        return record.isOpen()
                ? null
                : ids.store(request.id(), record.resumed(request.transaction(), host.leaderEpoch()));
    }

    private GroupReply administer(TransactionRequest request, TransactionRecord record) {
        if (request instanceof TransactionRequest.Abort) {
            return abortOnRequest(request.id(), record, "an operator has asked for it");
        }
        return describe(request.id(), record)
                .withOffsets(record.partitions().stream()
                        .map(at -> GroupOffset.ofPartition(host.topicName(at.topicId()), at.topicId(), at.partition()))
                        .toList());
    }

    private GroupReply list(TransactionRequest.ListTransactions list) {
        List<GroupReply.Transaction> listed = new ArrayList<>();
        long next = TransactionIds.END;
        if (list.onlyOpen()) {
            ids.forEachOpen((id, record) -> listed.add(summary(id, record)));
        } else {
            next = ids.list(Math.max(0, list.page()), (id, record) -> listed.add(summary(id, record)));
        }
        return GroupReply.OK.withTransactions(listed).withNextPage(next);
    }

    private @Nullable GroupReply init(TransactionRequest.Init init, @Nullable TransactionRecord record) {
        TransactionRef claimed = init.transaction().withNumber(TransactionRef.ANY);
        if (record == null) {
            return grantNewId(init);
        }
        Sender sender = senderOf(init.id(), record, claimed);
        if (!claimed.isNone() && (sender == Sender.FENCED || sender == Sender.FOREIGN)) {
            return error(ErrorCode.PRODUCER_FENCED, init.id(), "");
        }
        // The epoch was raised by an earlier attempt of this request, or by an abort.
        boolean isRaised = sender == Sender.PREVIOUS;
        if (record.state() == State.ONGOING && !isRaised) {
            GroupReply aborted = decide(init.id(), record.fenced(claimed));
            return aborted.code() == ErrorCode.NONE ? null : aborted;
        }
        if (record.isEnding()) {
            return null;
        }
        TransactionRef ref = record.ref();
        boolean isBehind =
                isOutdated(record) || (claimed.producerId() == ref.producerId() && claimed.epoch() > ref.epoch());
        if (!record.isOpen() && (ref.epoch() >= EPOCH_MAX || ref.number() >= NUMBER_MAX || isBehind)) {
            return grantNewId(init);
        }
        if (isRaised) {
            if (record.isAbortUnnoticed()) {
                // This keeps a late abort from taking the epoch back. On a full disk, the Init succeeds without it.
                grant(init, ref, record.grantedIn());
            }
            return describe(init.id(), record);
        }
        return grant(
                init,
                new TransactionRef(ref.producerId(), (short) (ref.epoch() + 1), ref.number()),
                record.grantedIn());
    }

    private GroupReply grantNewId(TransactionRequest.Init init) {
        return grant(init, new TransactionRef(producerIds.next(init.id()), (short) 0, 0), host.leaderEpoch());
    }

    private GroupReply grant(TransactionRequest.Init init, TransactionRef ref, int grantedIn) {
        TransactionRef claimed = init.transaction().withNumber(TransactionRef.ANY);
        TransactionRecord next =
                new TransactionRecord(ref, State.EMPTY, init.timeoutMs(), -1, claimed, grantedIn, List.of());
        GroupReply stored = ids.store(init.id(), next);
        return stored.code() == ErrorCode.NONE ? describe(init.id(), next) : stored;
    }

    /** After a loss of records, the partitions may have seen higher numbers than the record has. */
    private boolean isOutdated(TransactionRecord record) {
        return record.grantedIn() < host.lossEpoch();
    }

    private static boolean isCurrent(TransactionRef sender, TransactionRecord record) {
        return sender.producerId() == record.ref().producerId()
                && sender.epoch() == record.ref().epoch();
    }

    private static boolean hasNumber(TransactionRef sender, int number) {
        return sender.number() == TransactionRef.ANY || sender.number() == number;
    }

    private Sender senderOf(String id, @Nullable TransactionRecord record, TransactionRef sender) {
        if (record == null || sender.isNone()) {
            return producerIds.matches(id, sender.producerId()) ? Sender.FORGOTTEN : Sender.FOREIGN;
        }
        if (isCurrent(sender, record)) {
            return Sender.CURRENT;
        }
        if (sender.withNumber(TransactionRef.ANY).equals(record.previous())) {
            return Sender.PREVIOUS;
        }
        if (sender.producerId() == record.ref().producerId()) {
            // A producer may have resumed whose successor's epoch was lost.
            boolean mayLackEpochs = isOutdated(record) || (host.lossEpoch() >= 0 && record.mayBeResumed());
            return mayLackEpochs && sender.epoch() > record.ref().epoch() ? Sender.FORGOTTEN : Sender.FENCED;
        }
        return producerIds.matches(id, sender.producerId())
                        && ProducerIds.isCreatedBetween(sender.producerId(), record, host.lossEpoch())
                ? Sender.FORGOTTEN
                : Sender.FOREIGN;
    }

    private GroupReply notCurrent(TransactionRequest request, @Nullable TransactionRecord record, Sender sender) {
        if (sender == Sender.FORGOTTEN) {
            return needsNewId(request);
        }
        if (record == null || (sender == Sender.FOREIGN && isKafkaClient(request))) {
            return unknown(request.id());
        }
        if (sender != Sender.PREVIOUS) {
            return error(ErrorCode.PRODUCER_FENCED, request.id(), "");
        }
        if (isOutdated(record) && isKafkaClient(request)) {
            return needsNewId(request);
        }
        if (isAbort(request) && hasNumber(request.transaction(), record.ref().number())) {
            return record.isAbortUnnoticed() ? ids.store(request.id(), record.noticed()) : GroupReply.OK;
        }
        return error(
                ErrorCode.TRANSACTION_ABORTED,
                request.id(),
                ", timeoutMs=" + record.timeoutMs()
                        + (isOutdated(record)
                                ? "; its coordinator may have lost records"
                                : "; it has timed out, it has pinned space, or an operator has aborted it"));
    }

    /**
     * Sends the producer to an Init. A Kafka client gets there only through an abort that succeeds. A native client is
     * told that the outcome of its transaction is not known.
     */
    private static GroupReply needsNewId(TransactionRequest request) {
        if (isKafkaClient(request) && isAbort(request)) {
            return GroupReply.OK;
        }
        return error(
                isKafkaClient(request) ? ErrorCode.UNKNOWN_PRODUCER : ErrorCode.UNKNOWN_TRANSACTIONAL_ID,
                request.id(),
                "; the id has expired, or its coordinator may have lost records; abort the transaction, and continue");
    }

    private static boolean isKafkaClient(TransactionRequest request) {
        return request.transaction().number() == TransactionRef.ANY;
    }

    private static boolean isAbort(TransactionRequest request) {
        return request instanceof TransactionRequest.End end && !end.commits();
    }

    private @Nullable GroupReply add(TransactionRequest add, TransactionRecord record, long nowMs) {
        boolean begins = record.state() != State.ONGOING;
        if (isOutdated(record)
                || (begins
                        && (record.ref().number() >= NUMBER_MAX || record.ref().epoch() > EPOCH_MAX))) {
            return needsNewId(add);
        }
        if (!hasNumber(add.transaction(), record.ref().number() + (begins ? 1 : 0))) {
            return wrongState(add, record);
        }
        // The next record would replace the decision, which a successor needs until all markers are committed (R24).
        if (record.isEnding()) {
            return null;
        }
        TransactionRecord next = (begins ? record.begun(host.timeMs()) : record).with(partitionsOf(add));
        GroupReply stored = next.equals(record) ? GroupReply.OK : ids.store(add.id(), next);
        if (begins && stored.code() == ErrorCode.NONE) {
            expireAt(add.id(), nowMs + next.timeoutMs());
        }
        return stored;
    }

    private List<PartitionId> partitionsOf(TransactionRequest request) {
        List<PartitionId> partitions = new ArrayList<>();
        request.partitions().forEach(at -> partitions.add(new PartitionId(at.topicId(), at.partition())));
        if (!request.consumerGroup().isEmpty()) {
            partitions.add(
                    new PartitionId(host.partition().topicId(), GroupsTopic.partitionOf(request.consumerGroup())));
        }
        return partitions;
    }

    private GroupReply verify(TransactionRequest verify, TransactionRecord record) {
        return record.state() == State.ONGOING && includes(record, verify)
                ? describe(verify.id(), record)
                : wrongState(verify, record);
    }

    private boolean includes(TransactionRecord record, TransactionRequest request) {
        List<PartitionId> wanted = partitionsOf(request);
        return (wanted.size() > 1 ? new HashSet<>(record.partitions()) : record.partitions()).containsAll(wanted);
    }

    private GroupReply end(TransactionRequest.End end, TransactionRecord record) {
        if (!hasNumber(end.transaction(), record.ref().number())) {
            return wrongState(end, record);
        }
        if (record.state() == State.ONGOING && !isOutdated(record)) {
            return decide(end.id(), record.decided(end.commits()));
        }
        if (record.state() == State.ONGOING) {
            // The record may lack partitions, so it must not commit. The abort that start has scheduled is due (R35).
            return error(ErrorCode.CONCURRENT_TRANSACTIONS, end.id(), "");
        }
        boolean isCommitted = record.state() == State.COMMITTING || record.state() == State.COMMITTED;
        if (isCommitted && end.commits() && interruptedCommits.contains(end.id())) {
            return GroupReply.OK;
        }
        if (isCommitted && isOutdated(record) && isKafkaClient(end)) {
            // The request has no number, and may end a later transaction whose records were lost.
            return needsNewId(end);
        }
        return isCommitted == end.commits() ? GroupReply.OK : wrongState(end, record);
    }

    private GroupReply resolve(TransactionRequest.Resolve resolve) {
        String id = ids.openOf(resolve.transaction().producerId());
        TransactionRecord record = id == null ? null : ids.get(id);
        if (id == null
                || record == null
                || !includes(record, resolve)
                || (record.state() == State.ONGOING && !isCurrent(resolve.transaction(), record))) {
            return GroupReply.of(ErrorCode.UNKNOWN_TRANSACTIONAL_ID, "the coordinator has no such transaction");
        }
        return resolve.aborts()
                ? abortOnRequest(id, record, "it pins space that a broker needs, or an operator has asked for it")
                : GroupReply.OK;
    }

    private GroupReply abortOnRequest(String id, TransactionRecord record, String reason) {
        if (record.state() == State.ONGOING) {
            return abort(id, record, reason);
        }
        return record.state() == State.ABORTING || record.state() == State.ABORTED
                ? GroupReply.OK
                : error(
                        ErrorCode.INVALID_TRANSACTION_STATE,
                        id,
                        ", state=" + record.state().text + "; no transaction is open");
    }

    private GroupReply abort(String id, TransactionRecord record, String reason) {
        GroupReply reply = decide(id, record.fenced(record.ref().withNumber(TransactionRef.ANY)));
        if (reply.code() == ErrorCode.NONE) {
            host.onAborted(id, reason);
        }
        return reply;
    }

    private GroupReply decide(String id, TransactionRecord decided) {
        GroupReply stored = ids.store(id, decided);
        if (stored.code() == ErrorCode.NONE) {
            // The decision is only appended so far. The host holds the markers until it is committed (R24).
            timeouts.remove(id);
            writeMarkers(id, decided);
        }
        return stored;
    }

    private void writeMarkers(String id, TransactionRecord record) {
        host.writeMarkers(new TransactionHost.Decision(
                id, record.markerRef(), record.state() == State.COMMITTING, record.partitions()));
    }

    /** Completes a decided transaction, and continues the request that has waited for that. */
    public void onMarkersCommitted(String id, long nowMs) {
        storeAtMs = Math.min(storeAtMs, ids.complete(id) ? nowMs : nowMs + STORE_DELAY_MS);
        Waiting next = waiting.remove(id);
        if (next != null) {
            handle(next.request, next.reply, nowMs);
        }
    }

    private void expireAt(String id, long deadlineMs) {
        timeouts.put(id, deadlineMs);
        scanAtMs = Math.min(scanAtMs, deadlineMs);
    }

    /** Returns a time no later than the next work for {@link #onTime}. */
    public long deadlineMs() {
        return Math.min(Math.min(scanAtMs, storeAtMs), expiry.deadlineMs());
    }

    /** Ends transactions and waits that have timed out, stores completions and expires ids. Repeats failed writes. */
    public void onTime(long nowMs) {
        if (nowMs >= scanAtMs) {
            expire(nowMs);
        }
        if (nowMs >= storeAtMs) {
            storeAtMs = ids.storeCompleted() ? Long.MAX_VALUE : nowMs + STORE_DELAY_MS;
        }
        expiry.onTime(nowMs);
    }

    private void expire(long nowMs) {
        for (String id : timeouts.keySet().stream()
                .filter(each -> timeouts.getOrDefault(each, 0L) <= nowMs)
                .toList()) {
            TransactionRecord record = Objects.requireNonNull(ids.get(id));
            // This repeats an abort that cannot be stored. A stored one removes the timeout.
            timeouts.put(id, nowMs + STORE_DELAY_MS);
            abort(
                    id,
                    record,
                    isOutdated(record)
                            ? "its coordinator has lost records"
                            : "it has timed out: timeoutMs=" + record.timeoutMs());
        }
        for (Waiting late : waiting.values().stream()
                .filter(each -> each.deadlineMs <= nowMs)
                .toList()) {
            waiting.remove(late.request.id());
            late.reply.accept(error(
                    ErrorCode.CONCURRENT_TRANSACTIONS, late.request.id(), "; one of its partitions is not available"));
        }
        long nextMs = Stream.concat(
                        timeouts.values().stream(), waiting.values().stream().map(Waiting::deadlineMs))
                .reduce(Long.MAX_VALUE, Math::min);
        scanAtMs = Math.max(nextMs, nowMs + SCAN_INTERVAL_MS);
    }

    private static GroupReply describe(String id, TransactionRecord record) {
        return GroupReply.OK.withTransactions(List.of(summary(id, record)));
    }

    private static GroupReply.Transaction summary(String id, TransactionRecord record) {
        return new GroupReply.Transaction(
                id, record.ref(), record.state().text, record.timeoutMs(), record.startedAtMs());
    }

    /** After a loss of records, the request may belong to a transaction that the record does not have. */
    private GroupReply wrongState(TransactionRequest request, TransactionRecord record) {
        return isOutdated(record)
                        && request.transaction().number() != record.ref().number()
                ? needsNewId(request)
                : error(ErrorCode.INVALID_TRANSACTION_STATE, request.id(), ", state=" + record.state().text);
    }

    private static GroupReply unknown(String id) {
        return error(ErrorCode.UNKNOWN_TRANSACTIONAL_ID, id, "; it was never used, or has expired");
    }

    private static GroupReply error(ErrorCode code, String id, String details) {
        return GroupReply.of(code, code.text() + ": transactionalId=" + id + details);
    }
}
