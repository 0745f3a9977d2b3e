package io.tidemark.coordinator.transaction;

import io.tidemark.coordinator.group.GroupLog;
import io.tidemark.partition.PartitionId;
import io.tidemark.wire.RecordFields;
import io.tidemark.wire.TransactionRef;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of a transactional id, as specified in docs/internals/format.md.
 *
 * @param ref the current producer id and epoch, with the number of the last transaction
 * @param previous the producer that may claim the current epoch, because no other producer has ended its own
 * @param grantedIn the leader epoch in which the producer id was created, or resumed after a loss
 * @param partitions those of an open transaction
 */
record TransactionRecord(
        TransactionRef ref,
        State state,
        int timeoutMs,
        long startedAtMs,
        TransactionRef previous,
        int grantedIn,
        List<PartitionId> partitions) {
    private static final int TYPE = 3;
    private static final int LOST_NUMBERS_MAX = 1 << 20;

    /** In the order of their stored numbers. */
    private static final List<State> STATES =
            List.of(State.EMPTY, State.ONGOING, State.COMMITTING, State.ABORTING, State.COMMITTED, State.ABORTED);

    /** The texts are Kafka's names. */
    enum State {
        EMPTY("Empty"),
        ONGOING("Ongoing"),
        COMMITTING("PrepareCommit"),
        ABORTING("PrepareAbort"),
        COMMITTED("CompleteCommit"),
        ABORTED("CompleteAbort");

        final String text;

        State(String text) {
            this.text = text;
        }
    }

    /** Returns whether the transaction is decided, and may still lack markers. */
    boolean isEnding() {
        return state == State.COMMITTING || state == State.ABORTING;
    }

    boolean isOpen() {
        return state == State.ONGOING || isEnding();
    }

    TransactionRecord begun(long nowMs) {
        return new TransactionRecord(
                ref.withNumber(ref.number() + 1), State.ONGOING, timeoutMs, nowMs, previous, grantedIn, List.of());
    }

    TransactionRecord with(List<PartitionId> added) {
        List<PartitionId> all =
                Stream.concat(partitions.stream(), added.stream()).distinct().toList();
        return new TransactionRecord(ref, state, timeoutMs, startedAtMs, previous, grantedIn, all);
    }

    TransactionRecord decided(boolean commits) {
        State next = commits ? State.COMMITTING : State.ABORTING;
        return new TransactionRecord(ref, next, timeoutMs, startedAtMs, TransactionRef.NONE, grantedIn, partitions);
    }

    /** Aborts in the next epoch, so that the producer cannot continue without noticing. */
    TransactionRecord fenced(TransactionRef mayReturn) {
        TransactionRef next = new TransactionRef(ref.producerId(), (short) (ref.epoch() + 1), ref.number());
        return new TransactionRecord(next, State.ABORTING, timeoutMs, startedAtMs, mayReturn, grantedIn, partitions);
    }

    /** Returns whether an abort has raised the epoch, and no producer has been granted that epoch (R35). */
    boolean isAbortUnnoticed() {
        return (state == State.ABORTING || state == State.ABORTED)
                && previous.producerId() == ref.producerId()
                && previous.epoch() == ref.epoch() - 1;
    }

    /** The markers do not raise the epoch in the partitions if the producer may continue in its old one. */
    TransactionRef markerRef() {
        return isAbortUnnoticed() ? previous.withNumber(ref.number()) : ref;
    }

    /** Takes the raised epoch back, because the producer has aborted too. */
    TransactionRecord noticed() {
        return new TransactionRecord(
                markerRef(), state, timeoutMs, startedAtMs, TransactionRef.NONE, grantedIn, partitions);
    }

    /** Keeps the producer after a loss, and skips the numbers of any transactions that were lost. */
    TransactionRecord resumed(TransactionRef producer, int leaderEpoch) {
        TransactionRef next = producer.withNumber(ref.number() + LOST_NUMBERS_MAX);
        return new TransactionRecord(next, State.EMPTY, timeoutMs, -1, TransactionRef.NONE, leaderEpoch, List.of());
    }

    boolean mayBeResumed() {
        return ref.number() >= LOST_NUMBERS_MAX;
    }

    TransactionRecord completed() {
        State next = state == State.COMMITTING ? State.COMMITTED : State.ABORTED;
        return new TransactionRecord(ref, next, timeoutMs, -1, previous, grantedIn, List.of());
    }

    static byte[] key(String id) {
        return new RecordFields.Output().int32(TYPE).string(id).toArray();
    }

    /** Returns the transactional id, or null if the record is of another type. */
    static @Nullable String idOf(GroupLog.Entry entry) {
        ByteBuffer key = ByteBuffer.wrap(entry.key());
        return key.getInt() == TYPE ? RecordFields.string(key) : null;
    }

    GroupLog.Entry toEntry(String id) {
        RecordFields.Output value = new RecordFields.Output()
                .int64(ref.producerId())
                .int32(ref.epoch())
                .int32(ref.number())
                .int32(STATES.indexOf(state))
                .int32(timeoutMs)
                .int64(startedAtMs)
                .int64(previous.producerId())
                .int32(previous.epoch())
                .int32(grantedIn)
                .int32(partitions.size());
        partitions.forEach(partition -> value.int64(partition.topicId().getMostSignificantBits())
                .int64(partition.topicId().getLeastSignificantBits())
                .int32(partition.partition()));
        return new GroupLog.Entry(key(id), value.toArray());
    }

    /** Throws {@link BufferUnderflowException} if the value is malformed. */
    static TransactionRecord decode(byte[] value) {
        ByteBuffer in = ByteBuffer.wrap(value);
        TransactionRef ref = new TransactionRef(in.getLong(), (short) in.getInt(), in.getInt());
        int state = in.getInt();
        if (state < 0 || state >= STATES.size()) {
            throw new BufferUnderflowException();
        }
        int timeoutMs = in.getInt();
        long startedAtMs = in.getLong();
        TransactionRef previous = new TransactionRef(in.getLong(), (short) in.getInt(), TransactionRef.ANY);
        int grantedIn = in.getInt();
        List<PartitionId> partitions = new ArrayList<>();
        for (int left = in.getInt(); left > 0; left--) {
            partitions.add(new PartitionId(new UUID(in.getLong(), in.getLong()), in.getInt()));
        }
        return new TransactionRecord(ref, STATES.get(state), timeoutMs, startedAtMs, previous, grantedIn, partitions);
    }
}
