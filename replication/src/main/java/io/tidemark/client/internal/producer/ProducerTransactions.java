package io.tidemark.client.internal.producer;

import io.tidemark.client.AuthorizationException;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.CommitFailedException;
import io.tidemark.client.DeliveryTimeoutException;
import io.tidemark.client.GroupPositions;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerFencedException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.client.internal.agent.GroupRequests;
import io.tidemark.client.internal.support.AccessFailures;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.client.internal.support.SafeDeque;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The transactions of one producer. The operations do not block, so the simulator can run them; they are thread-safe,
 * and run in order on the client thread, which owns everything else.
 */
public final class ProducerTransactions {
    private static final long CLOSE_WAIT_NS = 2_000_000_000L;

    private enum Phase {
        IDLE,
        OPEN,
        /** A commit waits for the sends. Only callbacks may add more. */
        FLUSHING,
        /** A commit was requested, and its outcome is not known. */
        COMMITTING,
        /** The transaction can only be aborted. */
        FAILED
    }

    private enum Kind {
        BEGIN,
        OFFSETS,
        COMMIT,
        ABORT
    }

    private static final class Operation {
        private final Kind kind;
        private final GroupRequest.@Nullable Commit offsets;
        private @Nullable GroupPositions positions;
        private final CompletableFuture<Boolean> result = new CompletableFuture<>();
        private boolean hasDeadline;
        private long deadlineNs;

        Operation(Kind kind, GroupRequest.@Nullable Commit offsets) {
            this.kind = kind;
            this.offsets = offsets;
        }
    }

    private final ClientAgent.Context context;
    private final TransactionCalls calls;
    private final BooleanSupplier isFlushed;
    private final long timeoutNs;
    private final ArrayDeque<Operation> operations = new SafeDeque<>();
    private final SentPositions sentPositions = new SentPositions();
    private volatile Phase phase = Phase.IDLE;

    /** Why the transaction cannot commit. */
    private volatile @Nullable TidemarkException failure;

    private volatile @Nullable ProducerFencedException fenced;
    private boolean isStarted;
    private boolean isCommitted;
    private boolean isExplained;
    private @Nullable Operation closing;
    private long nowNs;

    ProducerTransactions(
            ProducerConfig config, ClientAgent.Context context, ProducerIdentity identity, BooleanSupplier isFlushed) {
        this.context = context;
        this.calls = new TransactionCalls(config, context, identity);
        this.isFlushed = isFlushed;
        this.timeoutNs = Math.max(context.requestTimeoutNs(), Deadlines.durationNs(config.blockTimeout()));
    }

    public CompletableFuture<Boolean> begin() {
        return submit(new Operation(Kind.BEGIN, null));
    }

    /** Waits for the metadata of a topic that the consumer has not read, unless the client has it. */
    public CompletableFuture<Boolean> sendOffsets(GroupPositions positions) {
        Objects.requireNonNull(positions, "positions");
        try {
            final Operation operation = new Operation(Kind.OFFSETS, commitOf(positions));
            operation.positions = positions;
            return submit(operation);
        } catch (RuntimeException e) {
            throw onThrown(e);
        }
    }

    private GroupRequest.Commit commitOf(GroupPositions positions) {
        GroupRequests.checkSizes(positions.offsets());
        final List<GroupOffset> offsets = new ArrayList<>();
        positions.offsets().forEach((name, at) -> {
            final UUID read = positions.topicIds().get(name);
            final UUID topicId = read != null
                    ? read
                    : context.agent().awaitTopic(name.topic(), timeoutNs).topicId();
            offsets.add(new GroupOffset(
                    name.topic(), topicId, name.partition(), at.offset(), at.leaderEpoch(), at.metadata()));
        });
        final GroupRequest.Membership member =
                new GroupRequest.Membership(positions.memberId(), positions.groupInstanceId(), positions.generation());
        return new GroupRequest.Commit(positions.groupId(), member, offsets);
    }

    public CompletableFuture<Boolean> commit() {
        return submit(new Operation(Kind.COMMIT, null));
    }

    public CompletableFuture<Boolean> abort() {
        return submit(new Operation(Kind.ABORT, null));
    }

    private CompletableFuture<Boolean> submit(Operation operation) {
        context.agent().execute(() -> {
            if (closing == null) {
                operations.add(operation);
            } else {
                operation.result.completeExceptionally(new ClientClosedException("the producer is closed"));
            }
        });
        return operation.result;
    }

    /** Waits for an operation, and throws its failure. */
    void await(Supplier<CompletableFuture<Boolean>> operation) {
        context.agent().checkMayBlock();
        final CompletableFuture<Boolean> result = operation.get();
        try {
            context.agent().await(result);
        } catch (IllegalStateException e) {
            final Throwable cause = e.getCause() == null ? null : e.getCause().getCause();
            throw cause instanceof IllegalStateException misuse ? new IllegalStateException(misuse.getMessage(), e) : e;
        } catch (TidemarkException e) {
            final boolean isOutcome =
                    result.handle((done, thrown) -> e.equals(thrown)).getNow(false);
            throw isOutcome ? e : e.withUnknownOutcome();
        }
    }

    /** Returns why a record cannot be sent now, or null. A commit waits for any append that got null under its lock. */
    @Nullable
    RuntimeException rejectSend() {
        final Phase now = phase;
        if (now == Phase.OPEN || (now == Phase.FLUSHING && context.agent().isOwnThread())) {
            return null;
        }
        final TidemarkException reason = failure;
        if (fenced != null || (now == Phase.FAILED && reason != null)) {
            return fenced != null ? fenced : cannotCommit(Objects.requireNonNull(reason));
        }
        return misuse("a producer with a transactional id sends only between beginTransaction and the commit");
    }

    /** Makes the transaction fail, because a call that should have added to it throws this. Thread-safe. */
    RuntimeException onThrown(RuntimeException e) {
        onSendFailed(
                e instanceof TidemarkException known
                        ? known
                        : new TidemarkException(ErrorCode.INVALID_REQUEST, String.valueOf(e.getMessage()), e));
        return e;
    }

    /** Makes the transaction fail, because one of its records has. Thread-safe. */
    void onSendFailed(TidemarkException cause) {
        if (failure == null && phase != Phase.IDLE) {
            failure = cause;
            context.agent().wakeUp();
        }
    }

    /** Returns the failure for the incomplete sends if the transaction has failed, and otherwise null. */
    @Nullable
    TidemarkException failureOfSends() {
        final TidemarkException reason = failure;
        return reason == null
                        || reason.reason() == ErrorCode.TRANSACTION_ABORTED
                        || reason instanceof AuthorizationException
                        || fenced != null
                ? reason
                : cannotCommit(reason);
    }

    /** Returns whether a queue's batches may be sent, and otherwise has its partition added. */
    boolean admits(PartitionQueue queue, UUID topicId) {
        return (phase == Phase.OPEN || phase == Phase.FLUSHING)
                && failure == null
                && calls.has(queue.topic(), topicId, queue.partition());
    }

    int number() {
        return calls.number();
    }

    boolean isFlushing() {
        return phase == Phase.FLUSHING;
    }

    /** Advances as far as possible without a reply, and returns the number of operations completed. */
    int tick(long now) {
        nowNs = now;
        if (!isStarted) {
            // Fences earlier producers at once, whose open transaction holds up readers. A failure repeats in begin.
            calls.init(Deadlines.after(now, timeoutNs), reply -> {});
            isStarted = true;
        }
        int completed = 0;
        while (true) {
            final boolean isFree = calls.finishCall();
            final Operation operation = operations.peekFirst();
            if (failure != null && (phase == Phase.OPEN || phase == Phase.FLUSHING)) {
                phase = Phase.FAILED;
            }
            if (operation != null && !operation.result.isDone()) {
                advance(operation, isFree);
            }
            if (operation == null || !operation.result.isDone()) {
                break;
            }
            operations.removeFirst();
            completed++;
        }
        if ((phase == Phase.OPEN || phase == Phase.FLUSHING) && calls.wantsAdd() && calls.finishCall()) {
            addPartitions();
        }
        return completed;
    }

    private void addPartitions() {
        final Consumer<GroupReply> onFailed = reply -> failure = failureOf(reply, false);
        if (calls.needsEpoch()) {
            calls.init(Deadlines.after(nowNs, timeoutNs), onFailed);
        } else {
            calls.add(Deadlines.after(nowNs, timeoutNs), onFailed);
        }
    }

    private void advance(Operation operation, boolean isFree) {
        if (!operation.hasDeadline) {
            operation.hasDeadline = true;
            operation.deadlineNs = Deadlines.after(nowNs, timeoutNs);
        }
        if (fenced != null) {
            operation.result.completeExceptionally(fenced);
            return;
        }
        switch (operation.kind) {
            case BEGIN -> begin(operation, isFree);
            case OFFSETS -> sendOffsets(operation, isFree);
            case COMMIT -> commit(operation, isFree);
            case ABORT -> abort(operation, isFree);
        }
    }

    private void begin(Operation operation, boolean isFree) {
        if (phase != Phase.IDLE) {
            operation.result.completeExceptionally(
                    misuse("the last transaction has not ended; commit or abort it first"));
            return;
        }
        isCommitted = false;
        if (isFree && hasEpoch(operation)) {
            failure = null;
            isExplained = false;
            sentPositions.onBegun(context.clock().nanoTime());
            phase = Phase.OPEN;
            operation.result.complete(true);
        }
    }

    private boolean hasEpoch(Operation operation) {
        if (calls.needsEpoch()) {
            calls.init(operation.deadlineNs, reply -> operation.result.completeExceptionally(failureOf(reply, false)));
        }
        return !calls.needsEpoch();
    }

    private void sendOffsets(Operation operation, boolean isFree) {
        final GroupRequest.Commit offsets = Objects.requireNonNull(operation.offsets);
        final GroupPositions positions = Objects.requireNonNull(operation.positions);
        if (phase == Phase.FAILED) {
            operation.result.completeExceptionally(Objects.requireNonNull(failureOfSends()));
        } else if (phase != Phase.OPEN) {
            operation.result.completeExceptionally(misuse("no transaction is open; call beginTransaction first"));
        } else if (isFree && sentPositions.mustReject(positions)) {
            onOffsetsReply(operation, positions, GroupReply.of(ErrorCode.ILLEGAL_GENERATION, ""));
        } else if (isFree && offsets.offsets().isEmpty()) {
            operation.result.complete(true);
        } else if (calls.hasGroup(offsets.group()) && isFree) {
            calls.commitOffsets(
                    offsets,
                    operation.deadlineNs,
                    (reply, isOutcomeUnknown) -> onOffsetsReply(operation, positions, reply));
        }
    }

    private void onOffsetsReply(Operation operation, GroupPositions positions, GroupReply reply) {
        sentPositions.onReply(positions, reply.code());
        if (reply.code() == ErrorCode.NONE) {
            operation.result.complete(true);
        } else {
            final TidemarkException cause = failureOf(reply, false);
            failure = cause;
            operation.result.completeExceptionally(cause);
        }
    }

    private void commit(Operation operation, boolean isFree) {
        if (phase == Phase.IDLE && isCommitted) {
            // The caller of the first attempt may have stopped waiting.
            operation.result.complete(true);
        } else if (phase == Phase.IDLE) {
            operation.result.completeExceptionally(misuse("no transaction is open; call beginTransaction first"));
        } else if (phase == Phase.FAILED) {
            failCommit(operation);
        } else if (phase == Phase.COMMITTING) {
            if (isFree) {
                requestCommit(operation, true);
            }
        } else {
            phase = Phase.FLUSHING;
            if (isFree && !calls.wantsAdd() && isFlushed.getAsBoolean() && failure == null) {
                requestCommit(operation, false);
            } else if (Deadlines.passed(nowNs, operation.deadlineNs)) {
                onSendFailed(new DeliveryTimeoutException(
                        ErrorCode.REQUEST_TIMED_OUT, "the sends did not complete within the block timeout", false));
            }
        }
    }

    /** A leader cannot tell a timeout from a newer producer, so the coordinator is asked. */
    private void failCommit(Operation operation) {
        final TidemarkException cause = Objects.requireNonNull(failure);
        if (cause.reason() == ErrorCode.STALE_PRODUCER_EPOCH && !isExplained) {
            isExplained = true;
            calls.abandonCall();
            calls.verify(operation.deadlineNs, (reply, isOutcomeUnknown) -> {
                failure = reply.code() == ErrorCode.NONE ? cause : failureOf(reply, false);
                operation.result.completeExceptionally(fenced != null ? fenced : cannotCommit(failure));
            });
        } else if (!isExplained || calls.finishCall()) {
            operation.result.completeExceptionally(cannotCommit(cause));
        }
    }

    private void requestCommit(Operation operation, boolean isRepeated) {
        if (!calls.isBegun()) {
            onCommitted();
            operation.result.complete(true);
            return;
        }
        calls.end(true, operation.deadlineNs, (reply, maybeDone) -> {
            final ErrorCode code = reply.code();
            if (code == ErrorCode.NONE) {
                onCommitted();
                operation.result.complete(true);
                return;
            }
            final boolean isAborted =
                    code == ErrorCode.TRANSACTION_ABORTED || code == ErrorCode.INVALID_TRANSACTION_STATE;
            final TidemarkException cause = failureOf(reply, !isAborted && (isRepeated || maybeDone));
            if (!cause.outcomeUnknown()) {
                failure = cause;
                phase = Phase.FAILED;
            }
            operation.result.completeExceptionally(cause);
        });
        phase = Phase.COMMITTING;
    }

    private void onCommitted() {
        sentPositions.onEnded(true);
        calls.reset(true);
        isCommitted = true;
        phase = Phase.IDLE;
    }

    private void abort(Operation operation, boolean isFree) {
        if (phase == Phase.COMMITTING) {
            if (isFree) {
                calls.end(false, operation.deadlineNs, (reply, maybeDone) -> onAbortOfUnknown(operation, reply));
            }
        } else if (phase == Phase.IDLE) {
            if (isCommitted) {
                operation.result.completeExceptionally(misuse("the last transaction is committed"));
            } else if (isFree && hasEpoch(operation)) {
                operation.result.complete(true);
            }
        } else {
            if (failure == null) {
                failure = new TidemarkException(
                        ErrorCode.TRANSACTION_ABORTED,
                        "the transaction was aborted: transactionalId=" + calls.id(),
                        null);
            }
            phase = Phase.FAILED;
            sentPositions.onEnded(false);
            if (isFlushed.getAsBoolean()) {
                calls.reset(false);
                phase = Phase.IDLE;
                abort(operation, true);
            }
        }
    }

    private void onAbortOfUnknown(Operation operation, GroupReply reply) {
        final ErrorCode code = reply.code();
        if (code == ErrorCode.INVALID_TRANSACTION_STATE) {
            onCommitted();
        } else if (code == ErrorCode.NONE || code == ErrorCode.TRANSACTION_ABORTED) {
            phase = Phase.OPEN;
        } else {
            if (code == ErrorCode.UNKNOWN_TRANSACTIONAL_ID) {
                // Nobody can tell any more, and the producer can continue.
                calls.reset(false);
                phase = Phase.IDLE;
            }
            operation.result.completeExceptionally(failureOf(reply, true));
        }
    }

    /** Aborts an open transaction, and returns whether that is done or has taken too long. */
    boolean close() {
        Operation last = closing;
        if (last == null) {
            last = new Operation(Kind.ABORT, null);
            last.hasDeadline = true;
            last.deadlineNs = Deadlines.after(nowNs, CLOSE_WAIT_NS);
            closing = last;
            if (operations.isEmpty() && (phase == Phase.IDLE || phase == Phase.COMMITTING)) {
                last.result.complete(true);
            } else {
                operations.add(last);
                context.agent().wakeUp();
            }
        }
        return last.result.isDone() || Deadlines.passed(nowNs, last.deadlineNs);
    }

    /** Fails the operations, because the producer has ended. */
    void end(TidemarkException reason) {
        closing = new Operation(Kind.ABORT, null);
        sentPositions.onEnded(false);
        calls.abandonCall();
        operations.forEach(operation -> operation.result.completeExceptionally(
                phase == Phase.COMMITTING ? reason.withUnknownOutcome() : reason));
        operations.clear();
    }

    private TidemarkException failureOf(GroupReply reply, boolean isOutcomeUnknown) {
        final String text = reply.message().isEmpty() ? reply.code().text() : reply.message();
        final TidemarkException cause = switch (reply.code()) {
            case PRODUCER_FENCED -> {
                final ProducerFencedException permanent =
                        new ProducerFencedException(text + "; close this producer", false);
                fenced = permanent;
                failure = permanent;
                yield permanent;
            }
            case AUTHENTICATION_FAILED, AUTHORIZATION_FAILED -> AccessFailures.of(reply.code(), text);
            case UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION, FENCED_INSTANCE_ID ->
                new CommitFailedException(
                        reply.code(),
                        "the consumer has lost the assignment under which it read the records: code=" + reply.code()
                                + "; abort the transaction, and call seekToCommitted",
                        false);
            default -> new TidemarkException(reply.code(), text, null);
        };
        return isOutcomeUnknown ? cause.withUnknownOutcome() : cause;
    }

    private TidemarkException cannotCommit(TidemarkException cause) {
        return new TidemarkException(
                ErrorCode.TRANSACTION_ABORTED,
                "the transaction cannot commit: transactionalId=" + calls.id() + "; call abortTransaction; cause: "
                        + cause.getMessage(),
                cause);
    }

    private IllegalStateException misuse(String problem) {
        return new IllegalStateException(problem + ": transactionalId=" + calls.id());
    }
}
