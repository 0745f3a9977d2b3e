package io.tidemark.log.write;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.replica.shared.AppendRules;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.write.WriterGuard.Write;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Runs the frequent writes of a log under its {@link WriterGuard}, without allocating. */
public final class GuardedWrites {
    private final LogStatus status;
    private final LogAppender appender;
    private final ActiveSegment active;
    private final Runnable askOwner;
    private final WriterGuard guard;
    private final Write<DirectBuffer, AppendRules> appendBatch;
    private final Write<DirectBuffer, AppendRules> appendWithGaps;
    private final Write<DirectBuffer, Void> appendReplicated;
    private final Write<byte[], byte[]> appendRecord;
    private final Write<BatchBuilder, Void> appendBuilt;
    private final LongSupplier dueWork;

    /** {@code askOwner} tells the owner thread that it has work. */
    public GuardedWrites(
            LogOwners owners, LogAppender appender, ActiveSegment active, WriterGuard guard, Runnable askOwner) {
        status = owners.status();

        this.appender = appender;
        this.active = active;
        this.askOwner = askOwner;
        this.guard = guard;
        final RecordAppender records = new RecordAppender(owners, appender);
        appendBatch = (batch, rules, epoch, index, length) -> rules == null
                ? appender.append(Objects.requireNonNull(batch), index, length, (int) epoch)
                : appender.append(Objects.requireNonNull(batch), index, length, (int) epoch, rules, false);
        appendWithGaps = (batch, rules, epoch, index, length) -> appender.append(
                Objects.requireNonNull(batch), index, length, (int) epoch, Objects.requireNonNull(rules), true);
        appendReplicated = (batches, none, maxEpoch, index, length) ->
                appender.appendReplicated(Objects.requireNonNull(batches), index, length, (int) maxEpoch);
        appendRecord = (key, value, expectedOffset, index, length) -> {
            requireEnd(expectedOffset);
            return records.append(key, value);
        };
        appendBuilt = (batch, none, expectedOffset, index, length) -> {
            requireEnd(expectedOffset);
            return records.append(Objects.requireNonNull(batch));
        };
        dueWork = active::doDueWork;
    }

    private void requireEnd(long expectedOffset) {
        if (expectedOffset != BatchDescriptor.NO_OFFSET) {
            appender.requireEnd(expectedOffset);
        }
    }

    /** Without rules, those of the log's configuration apply. */
    public long append(DirectBuffer batch, int index, int length, int leaderEpoch, @Nullable AppendRules rules) {
        return guard.write(appendBatch, batch, rules, leaderEpoch, index, length);
    }

    public long appendWithGaps(DirectBuffer batch, int index, int length, int leaderEpoch, AppendRules rules) {
        return guard.write(appendWithGaps, batch, rules, leaderEpoch, index, length);
    }

    /** {@code NO_OFFSET} stands for any offset. */
    public long append(long expectedOffset, byte @Nullable [] key, byte @Nullable [] value) {
        return guard.write(appendRecord, key, value, expectedOffset, 0, 0);
    }

    /** {@code NO_OFFSET} stands for any offset. */
    public long append(long expectedOffset, BatchBuilder batch) {
        return guard.write(appendBuilt, batch, null, expectedOffset, 0, 0);
    }

    public long appendReplicated(DirectBuffer batches, int index, int length, int maxEpoch) {
        return guard.write(appendReplicated, batches, null, maxEpoch, index, length);
    }

    public int doDueWork() {
        return (int) guard.call(dueWork);
    }

    /** Rolls the active segment, or asks the owner thread to if there is one. Returns the number of work items. */
    public int roll() {
        active.requestRoll();
        active.prepareRoll();
        return runOwnerWork();
    }

    /** Like {@link #roll}, but unmaps the active segment unless it has unflushed records from an offset on. */
    public int park(long endOffset) {
        active.requestPark(endOffset);
        return runOwnerWork();
    }

    private int runOwnerWork() {
        final int[] work = {0};
        final boolean isDone = guard.tryRun(() -> {
            // The flush lock excludes a concurrent close.
            synchronized (status.flushLock()) {
                work[0] = active.doDueWork();
            }
        });
        if (!isDone) {
            askOwner.run();
        }
        return work[0];
    }
}
