package io.tidemark.log.core;

import io.tidemark.log.AppendRules;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.core.WriterGuard.Write;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/** Runs the frequent writes of a log under its {@link WriterGuard}, without allocating. */
public final class GuardedWrites {
    private final LongConsumer endCheck;
    private final WriterGuard guard;
    private final Write<DirectBuffer, AppendRules> appendBatch;
    private final Write<DirectBuffer, Void> appendReplicated;
    private final Write<byte[], byte[]> appendRecord;
    private final Write<BatchBuilder, Void> appendBuilt;
    private final LongSupplier hold;
    private final LongSupplier release;
    private final LongSupplier dueWork;

    public GuardedWrites(LogState state, LogAppender appender, WriterGuard guard, LongConsumer endCheck) {
        this.endCheck = endCheck;
        this.guard = guard;
        final RecordAppender records = new RecordAppender(state, appender);
        appendBatch = (batch, rules, epoch, index, length) -> rules == null
                ? appender.append(Objects.requireNonNull(batch), index, length, (int) epoch)
                : appender.append(Objects.requireNonNull(batch), index, length, (int) epoch, rules);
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
        hold = () -> {
            appender.hold();
            return 0;
        };
        release = () -> {
            appender.release();
            return 0;
        };
        dueWork = appender::doDueWork;
    }

    private void requireEnd(long expectedOffset) {
        if (expectedOffset != Log.NO_OFFSET) {
            endCheck.accept(expectedOffset);
        }
    }

    /** Without rules, those of the log's configuration apply. */
    public long append(DirectBuffer batch, int index, int length, int leaderEpoch, @Nullable AppendRules rules) {
        return guard.write(appendBatch, batch, rules, leaderEpoch, index, length);
    }

    /** {@link Log#NO_OFFSET} stands for any offset. */
    public long append(long expectedOffset, byte @Nullable [] key, byte @Nullable [] value) {
        return guard.write(appendRecord, key, value, expectedOffset, 0, 0);
    }

    /** {@link Log#NO_OFFSET} stands for any offset. */
    public long append(long expectedOffset, BatchBuilder batch) {
        return guard.write(appendBuilt, batch, null, expectedOffset, 0, 0);
    }

    public long appendReplicated(DirectBuffer batches, int index, int length, int maxEpoch) {
        return guard.write(appendReplicated, batches, null, maxEpoch, index, length);
    }

    public void hold() {
        guard.call(hold);
    }

    public void release() {
        guard.call(release);
    }

    public int doDueWork() {
        return (int) guard.call(dueWork);
    }
}
