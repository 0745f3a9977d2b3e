package io.tidemark.client.internal.producer;

import io.tidemark.client.RecordPosition;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.HeaderCursor;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.RecordCursor;
import io.tidemark.log.RecordHeaders;
import io.tidemark.log.memory.Buffers;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.RecordError;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.agrona.MutableDirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The records of a rejected batch, which are sent again in parts, in their order, until each is stored or has failed
 * alone. The next part leaves out the records that the broker named. If it named none, the part is halved.
 *
 * <p>Client thread only. A method that runs out of memory changes no outcome, and can be repeated.
 */
final class BatchParts {
    /** Further invalid records share a failure, so that a batch of them does not fill the heap with exceptions. */
    private static final int DISTINCT_FAILURES_MAX = 32;

    private final MutableDirectBuffer original;
    private final long[] offsets;
    private final @Nullable TidemarkException[] failures;
    /** The records that are neither stored nor failed. */
    private final BitSet open;
    /** The positions in the original batch of the current part's records. */
    private final int[] part;

    private final Map<ErrorCode, TidemarkException> sharedFailures = new EnumMap<>(ErrorCode.class);

    private int partCount;
    private int partCountMax;
    private int distinctFailures;
    private boolean needsNext;

    /** Whether an unacknowledged attempt may have stored the current part. */
    boolean isMaybeStored;

    /** Copies a built batch, which is the current part. */
    BatchParts(BatchBuilder batch) {
        original = Buffers.wrap(new byte[batch.length()]);
        original.putBytes(0, batch.buffer(), 0, batch.length());
        partCount = batch.recordCount();
        partCountMax = partCount;
        offsets = new long[partCount];
        failures = new TidemarkException[partCount];
        open = new BitSet(partCount);
        open.set(0, partCount);
        part = new int[partCount];
        for (int i = 0; i < partCount; i++) {
            part[i] = i;
            offsets[i] = RecordPosition.NO_OFFSET;
        }
    }

    int recordCount() {
        return offsets.length;
    }

    int openCount() {
        return open.cardinality();
    }

    /** Follows {@link #onStored} or {@link #onRejected}. Returns whether records are left for another part. */
    boolean endPart() {
        isMaybeStored = false;
        needsNext = !open.isEmpty();
        return needsNext;
    }

    /** Replaces the builder's records with those of the next part, unless that was done before. */
    void writeNext(BatchBuilder builder) {
        if (!needsNext) {
            return;
        }
        final RecordBatch batch = new RecordBatch().wrap(original, 0, original.capacity());
        final RecordHeaders headers = new RecordHeaders();
        builder.reset();
        partCount = 0;
        try {
            final RecordCursor records = batch.streamRecords();
            for (int i = 0; partCount < partCountMax && records.next(); i++) {
                if (open.get(i)) {
                    if (!append(records, headers, builder)) {
                        break;
                    }
                    part[partCount++] = i;
                }
            }
        } finally {
            batch.trim();
        }
        needsNext = false;
    }

    /** Another first timestamp can make the records longer. The first always fits, as it did behind others. */
    private static boolean append(RecordCursor record, RecordHeaders headers, BatchBuilder builder) {
        headers.clear();
        final HeaderCursor header = record.headers();
        while (header.next()) {
            final byte[] key = new byte[header.keyLength()];
            header.buffer().getBytes(header.keyOffset(), key);
            headers.add(key, header.value());
        }
        if (!builder.hasRoomFor(record.keyLength(), record.valueLength(), headers.sizeInBytes())) {
            return false;
        }
        builder.append(
                record.timestamp(),
                record.keyLength() < 0 ? null : record.key(),
                record.valueLength() < 0 ? null : record.value(),
                headers);
        return true;
    }

    /** The current part is stored at a base offset, which is -1 if unknown. */
    void onStored(long baseOffset) {
        for (int i = 0; i < partCount; i++) {
            offsets[part[i]] = baseOffset < 0 ? baseOffset : baseOffset + i;
            open.clear(part[i]);
        }
        partCountMax = Math.min(part.length, 2 * partCountMax);
    }

    /**
     * The current part was rejected.
     *
     * @param invalid the records that caused it, by their position in the part; empty if unknown
     * @param failure makes the failure of a record from its code and reason
     */
    void onRejected(
            ErrorCode code,
            String text,
            List<RecordError> invalid,
            BiFunction<ErrorCode, String, TidemarkException> failure) {
        if (invalid.isEmpty() && partCount > 1) {
            partCountMax = partCount / 2;
            return;
        }
        final List<RecordError> errors = invalid.isEmpty() ? List.of(new RecordError(0, text)) : invalid;
        final TidemarkException[] made = new TidemarkException[errors.size()];
        for (int i = 0; i < made.length; i++) {
            final String why = errors.get(i).message();
            // A reply has one code, also if its records have different faults.
            final ErrorCode own = why.equals(RecordError.NO_KEY) ? ErrorCode.INVALID_REQUEST : code;
            made[i] = distinctFailures++ < DISTINCT_FAILURES_MAX
                    ? failure.apply(own, why)
                    : sharedFailures.computeIfAbsent(
                            own, key -> failure.apply(own, "one of many invalid records, for example: " + why));
        }
        for (int i = 0; i < made.length; i++) {
            final int position = part[errors.get(i).index()];
            failures[position] = made[i];
            open.clear(position);
        }
    }

    /** Fails the records that are still open. */
    void failOpen(TidemarkException failure) {
        for (int i = open.nextSetBit(0); i >= 0; i = open.nextSetBit(i + 1)) {
            failures[i] = failure;
        }
        open.clear();
    }

    long offset(int position) {
        return offsets[position];
    }

    @Nullable
    TidemarkException failure(int position) {
        return failures[position];
    }

    int failedCount() {
        int count = 0;
        for (TidemarkException failure : failures) {
            count += failure == null ? 0 : 1;
        }
        return count;
    }

    @Nullable
    TidemarkException firstFailure() {
        for (TidemarkException failure : failures) {
            if (failure != null) {
                return failure;
            }
        }
        return null;
    }

    /** Returns the size of the batch as it was first built. */
    int length() {
        return original.capacity();
    }
}
