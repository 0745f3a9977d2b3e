package io.tidemark.log.core;

import io.tidemark.log.AppendRules;
import io.tidemark.log.CorruptBatchException;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogDurability;
import io.tidemark.log.StorageException;
import io.tidemark.log.TimestampType;
import io.tidemark.log.codec.SharedRecordStreams;
import io.tidemark.log.format.AppendTimeStamp;
import io.tidemark.log.format.BatchChecksum;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.BatchValidator;
import io.tidemark.log.format.RecordFields;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.internal.StoreFileSystem;
import io.tidemark.log.layout.SegmentFileName;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentWriter;
import io.tidemark.log.thread.Headroom;
import java.io.IOException;
import java.time.Duration;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Validates and appends batches. All validation precedes the first write. The order is then: write, read back, index,
 * segment size, log end; the last three are release stores paired with readers' acquire loads. Owner thread only,
 * unless stated otherwise. During a hold, the owner stores under {@code holdLock}, so that any thread can flush.
 */
public final class LogAppender {
    private static final String GAP_MARKER = "tidemark.gaps";
    private static final int GATHERED_MAX = 1 << 20;

    private final LogState state;
    private final SizeLimit sizeLimit;
    private final BatchChecksum checksum = new BatchChecksum();
    private final RecordFields record = new RecordFields();
    private final AppendTimeStamp stamp = new AppendTimeStamp();
    private final boolean isGathering;
    private AppendRules configured;
    /** Taken after the flush lock. */
    private final Object holdLock = new Object();
    /** Written under {@code holdLock}. */
    private volatile boolean isHeld;

    private boolean hasGapMarker;
    private long appendTimeMs = BatchDescriptor.NO_TIMESTAMP;
    /** The length of the last batch that found no space, or 0 once there is space for it. */
    private int rejectedLength;
    /** The log end including buffered batches; {@link Log#NO_OFFSET} if there are none. */
    private volatile long gatheredEnd = Log.NO_OFFSET;

    public LogAppender(LogState state) {
        this.state = state;
        sizeLimit = state.callbacks().sizeLimit();
        isGathering = state.config().durability() == LogDurability.FSYNCED;
        configured = new AppendRules(
                state.batchBytesMax(),
                state.config().timestampType(),
                state.config().timestampDifferenceMax());
    }

    /** Returns the next offset, counting buffered batches. Thread-safe. */
    public long end() {
        final long gathered = gatheredEnd;
        return gathered == Log.NO_OFFSET ? state.view().endOffset() : gathered;
    }

    public long lastAppendTimeMs() {
        return appendTimeMs;
    }

    /** Buffers appends until {@link #release}, if the durability mode supports it. */
    public void hold() {
        synchronized (holdLock) {
            isHeld = isGathering;
        }
    }

    public void release() {
        synchronized (holdLock) {
            isHeld = false;
            writeGathered();
        }
    }

    /** Writes the batches of a hold, which continues. Thread-safe. */
    public void writeHeld() {
        if (gatheredEnd != Log.NO_OFFSET) {
            synchronized (holdLock) {
                if (isHeld) {
                    writeGathered();
                }
            }
        }
    }

    /** Ends a hold without writing, so that no other thread writes to files that are about to be closed. */
    void abandon() {
        synchronized (holdLock) {
            isHeld = false;
        }
    }

    /** Writes any buffered batches. Call before any other change to the log end. */
    public void settle() {
        synchronized (holdLock) {
            writeGathered();
        }
    }

    private void writeGathered() {
        final SegmentWriter writer = state.writer();
        if (gatheredEnd == Log.NO_OFFSET || writer == null) {
            return;
        }
        if (state.isFailed()) {
            state.requireWritable();
        }
        try {
            writer.writeGathered();
        } catch (final IOException e) {
            // The write may be partial, so even a full disk fails the log. Recovery truncates it.
            throw state.fail("batches cannot be written", e);
        }
        state.publishEnd(gatheredEnd);
        gatheredEnd = Log.NO_OFFSET;
    }

    public long append(DirectBuffer batch, int index, int length, int leaderEpoch) {
        return append(batch, index, length, leaderEpoch, configuredRules());
    }

    /** Only the timestamp type changes when an open log is reconfigured. */
    private AppendRules configuredRules() {
        final TimestampType type = state.config().timestampType();
        if (type != configured.timestampType()) {
            configured = new AppendRules(configured.batchBytesMax(), type, configured.timestampDifferenceMax());
        }
        return configured;
    }

    public long append(DirectBuffer batch, int index, int length, int leaderEpoch, AppendRules rules) {
        state.requireWritable();
        BatchDefect defect = checked(batch, index, length, rules.batchBytesMax());
        if (defect == BatchDefect.NONE && BatchDescriptor.sizeInBytes(batch, index) != length) {
            defect = BatchDefect.BAD_LENGTH;
        }
        if (defect == BatchDefect.NONE) {
            defect = BatchValidator.checkNew(batch, index);
        }
        if (defect == BatchDefect.NONE) {
            defect = checkRecords(batch, index, length);
        }
        if (defect != BatchDefect.NONE) {
            throw rejected(defect, batch, index, length, rules.batchBytesMax());
        }
        return appendValid(batch, index, length, leaderEpoch, rules);
    }

    /** Appends a batch that a builder has just encoded and checksummed, so only this log's limits need checking. */
    long appendBuilt(DirectBuffer batch, int length) {
        final int leaderEpoch = Math.max(0, state.epochs().latest());
        if (length > state.batchBytesMax()
                || BatchDescriptor.codec(batch, 0) != 0
                || state.config().cleanupPolicy().compacts()) {
            return append(batch, 0, length, leaderEpoch);
        }
        state.requireWritable();
        return appendValid(batch, 0, length, leaderEpoch, configuredRules());
    }

    private long appendValid(DirectBuffer batch, int index, int length, int leaderEpoch, AppendRules rules) {
        final long baseOffset = end();
        final long count = BatchDescriptor.recordCount(batch, index);
        if (baseOffset > Long.MAX_VALUE - 1 - count) {
            throw rejected(BatchDefect.BAD_OFFSET, batch, index, length, rules.batchBytesMax());
        }
        if (sizeLimit.appliesTo(state.config())) {
            sizeLimit.take(state.partition(), length);
        }
        rollForSizeLimit();
        startEpoch(leaderEpoch);
        final boolean isStamped = rules.timestampType() == TimestampType.APPEND_TIME
                || isFarFromClock(BatchDescriptor.maxTimestamp(batch, index), rules.timestampDifferenceMax());
        store(batch, index, length, baseOffset, leaderEpoch, isStamped);
        announceMarker(batch, index);
        return baseOffset;
    }

    /** Lets compaction continue if it has stopped at the transaction that this batch ends. */
    private void announceMarker(DirectBuffer batch, int index) {
        if ((BatchDescriptor.attributes(batch, index) & BatchDescriptor.CONTROL_MASK) != 0) {
            settle();
            state.transactions().onMarkerAppended();
        }
    }

    private void rollForSizeLimit() {
        if (sizeLimit.rollsEarly(state) && state.view().active().size() >= sizeLimit.segmentBytesMax()) {
            state.setRollRequested(true);
        }
    }

    private boolean isFarFromClock(long timestamp, Duration differenceMax) {
        if (differenceMax.compareTo(LogConfig.FOREVER) >= 0) {
            return false;
        }
        final long nowMs = state.storeClock().wallClock().time();
        return Math.max(timestamp, nowMs) - Math.min(timestamp, nowMs) > differenceMax.toMillis();
    }

    /** The leader parses the records under every codec, so that unreadable ones never enter the log. */
    private BatchDefect checkRecords(DirectBuffer batch, int index, int length) {
        final boolean requiresKeys = state.config().cleanupPolicy().compacts();
        if (BatchDescriptor.codec(batch, index) != 0) {
            return SharedRecordStreams.check(batch, index, length, requiresKeys);
        }
        final int from = index + BatchDescriptor.HEADER_LENGTH;
        final BatchDefect defect = BatchValidator.checkRecords(batch, index, index + length, record);
        return defect == BatchDefect.NONE && requiresKeys
                ? BatchValidator.checkKeys(batch, from, index + length, record)
                : defect;
    }

    public long appendReplicated(DirectBuffer batches, int index, int length, int maxEpoch) {
        state.requireWritable();
        int at = index;
        int left = length;
        while (left > 0) {
            // The size limit is for new batches. A follower must store whatever its leader accepted.
            BatchDefect defect = checked(batches, at, left, Integer.MAX_VALUE);
            if (defect == BatchDefect.NONE) {
                defect = BatchValidator.checkPlace(batches, at);
            }
            final long end = end();
            if (defect != BatchDefect.NONE) {
                throw rejected(defect, batches, at, left, state.batchBytesMax());
            }
            final long baseOffset = BatchDescriptor.baseOffset(batches, at);
            final int epoch = BatchDescriptor.leaderEpoch(batches, at);
            if (epoch < state.epochs().latest()) {
                // Discard epochs in which this replica led but wrote nothing; only records constrain the epoch order.
                state.changeEpochs(epochs -> epochs.truncatedTo(end));
            }
            final int latest = state.epochs().latest();
            if (baseOffset < end || epoch < latest || epoch > maxEpoch) {
                throw new InvalidBatchException("replicated batch does not continue the log: log=" + state.partition()
                        + ", baseOffset=" + baseOffset + ", logEndOffset=" + end + ", leaderEpoch=" + epoch
                        + ", latestEpoch=" + latest + ", maxEpoch=" + maxEpoch
                        + "; nothing of it was stored, fetch from the log's end in the current epoch");
            }
            final int size = (int) BatchDescriptor.sizeInBytes(batches, at);
            if (baseOffset > end && !hasGapMarker) {
                markGap();
            }
            rollForSizeLimit();
            if (epoch > latest) {
                state.changeEpochs(epochs -> epochs.with(epoch, baseOffset));
            }
            store(batches, at, size, baseOffset, epoch, false);
            announceMarker(batches, at);
            at += size;
            left -= size;
        }
        return end();
    }

    /** Tells offline tools that offsets are missing because the leader had compacted them, whatever the policy is. */
    private void markGap() {
        try {
            state.files()
                    .fileSystem()
                    .open(state.files().directory().resolve(GAP_MARKER), OpenMode.CREATE)
                    .close();
            state.directorySync().changed();
            hasGapMarker = true;
        } catch (final NoSpaceException e) {
            throw state.diskFull(e);
        } catch (final NoDescriptorException e) {
            throw state.noDescriptor("batch was not appended", e);
        } catch (final IOException e) {
            throw state.fail("batch cannot be appended", e);
        }
    }

    private BatchDefect checked(DirectBuffer batch, int index, int length, int bytesMax) {
        if (index < 0 || length < 0 || length > batch.capacity() - index) {
            throw new IndexOutOfBoundsException(
                    "index=" + index + ", length=" + length + ", capacity=" + batch.capacity());
        }
        final BatchDefect defect = BatchValidator.checkHeader(batch, index, length, bytesMax);
        return defect != BatchDefect.NONE
                ? defect
                : BatchValidator.checkCrc(batch, index, (int) BatchDescriptor.sizeInBytes(batch, index), checksum);
    }

    private InvalidBatchException rejected(
            BatchDefect defect, DirectBuffer batch, int index, int length, int bytesMax) {
        final String message = defect.textAt(batch, index, length) + ": log=" + state.partition() + ", logEndOffset="
                + end() + ", index=" + index + ", length=" + length + ", batchBytesMax="
                + bytesMax
                + "; nothing of the batch was stored, "
                + (defect == BatchDefect.TOO_LARGE ? "split it or raise the limit" : "build it again");
        return defect.isCorruption() ? new CorruptBatchException(message) : new InvalidBatchException(message);
    }

    public void startEpoch(int leaderEpoch) {
        final int latest = state.epochs().latest();
        if (leaderEpoch < 0 || leaderEpoch < latest) {
            throw new IllegalArgumentException("leader epoch is below the latest epoch: log=" + state.partition()
                    + ", leaderEpoch=" + leaderEpoch + ", latestEpoch=" + latest + "; only a newer leader may append");
        }
        if (leaderEpoch > latest) {
            final long end = end();
            state.changeEpochs(epochs -> epochs.with(leaderEpoch, end));
        }
    }

    private void store(DirectBuffer batch, int index, int length, long baseOffset, int leaderEpoch, boolean isStamped) {
        if (!isHeld) {
            storeBatch(batch, index, length, baseOffset, leaderEpoch, isStamped);
            return;
        }
        synchronized (holdLock) {
            storeBatch(batch, index, length, baseOffset, leaderEpoch, isStamped);
        }
    }

    private void storeBatch(
            DirectBuffer batch, int index, int length, long baseOffset, int leaderEpoch, boolean isStamped) {
        final long lastOffset =
                baseOffset + (BatchDescriptor.lastOffset(batch, index) - BatchDescriptor.baseOffset(batch, index));
        boolean isPublishing = false;
        try {
            final SegmentWriter writer = writerFor(length, baseOffset, lastOffset);
            appendTimeMs = isStamped ? state.storeClock().wallClock().time() : BatchDescriptor.NO_TIMESTAMP;
            final AppendTimeStamp time = isStamped ? stamp.of(batch, index, length, appendTimeMs, checksum) : null;
            if (!writer.store(batch, index, length, baseOffset, leaderEpoch, time)) {
                throw state.fail("write to mapped memory failed verification", null);
            }
            isPublishing = true;
            writer.publish(lastOffset, length);
            if (!writer.gathers()) {
                state.publishEnd(lastOffset + 1);
                return;
            }
            gatheredEnd = lastOffset + 1;
            if (!isHeld || writer.gatheredBytes() >= GATHERED_MAX) {
                writeGathered();
            }
        } catch (final NoSpaceException e) {
            rejectedLength = length;
            throw state.diskFull(e);
        } catch (final NoDescriptorException e) {
            rejectedLength = length;
            throw state.noDescriptor("batch was not appended", e);

        } catch (final IOException | CorruptLogException e) {
            throw state.fail("batch cannot be appended", e);
        } catch (final StorageException e) {
            // Loading the indexes of a parked segment opens files too.
            if (!NoDescriptorException.explains(e) || state.isFailed()) {
                throw e;
            }
            rejectedLength = length;
            throw state.noDescriptor("batch was not appended", e);
        } catch (final InternalError e) {
            // A mapped page is inaccessible. The JVM may throw this some time after the access.
            throw state.fail("mapped memory cannot be accessed", e);
        } catch (final Error e) {
            // Unpublished bytes are overwritten by the next batch. There may be no stack for a call.
            if (isPublishing && state.failure == null) {
                state.failure = e;
            }
            if (state.failure != null && e instanceof OutOfMemoryError) {
                throw state.fail("batch cannot be appended", e);
            }
            throw e;
        }
    }

    /** Repeats the allocation that last failed, and returns whether it succeeded. */
    public boolean retryAllocation() {
        state.requireWritable();
        if (rejectedLength == 0) {
            return true;
        }
        if (state.reserve().isLow()) {
            return false;
        }
        try {
            synchronized (holdLock) {
                writerFor(rejectedLength, end(), end()).reserve(rejectedLength);
            }
            rejectedLength = 0;
            return true;
        } catch (final NoSpaceException | NoDescriptorException e) {
            return false;
        } catch (final IOException | CorruptLogException | InternalError e) {
            throw state.fail("space cannot be allocated", e);
        } catch (final StorageException e) {
            if (!NoDescriptorException.explains(e)) {
                throw e;
            }
            return false;
        }
    }

    private SegmentWriter writerFor(int length, long baseOffset, long lastOffset) throws IOException {
        SegmentWriter writer = state.writer();
        if (writer != null && writer.isEmptyAndSmallerThan(length)) {
            // An empty segment cannot roll, so map it again with room for the batch.
            stop(writer);
            writer = null;
        }
        if (writer == null) {
            Headroom.requireStack();
            state.callbacks().writerOpens();
            state.fileCheck().requireActive();
            writer = writerOf(state.view().active(), state.view().active().size() == 0 ? length : 0);
            state.fileCheck().track(writer.segment());
            state.setWriter(writer);
        }
        // A replicated batch may follow a gap, which recovery would mistake for a lost file if it lay between segments.
        final long nextBase = lastOffset - end() > Integer.MAX_VALUE ? baseOffset : end();
        if (state.isRollRequested()) {
            state.setRollRequested(false);
            if (writer.segment().size() > 0) {
                return roll(writer, length, nextBase);
            }
        }
        return writer.mustRoll(length, lastOffset) ? roll(writer, length, nextBase) : writer;
    }

    private void stop(SegmentWriter writer) throws IOException {
        Headroom.requireStack();
        try {
            writer.stop();
            writer.segment().unpin();
            state.setWriter(null);
        } catch (final RuntimeException | Error e) {
            state.abort(e);
            throw e;
        }
    }

    /** A batch above the segment size gets a segment of its own. */
    private SegmentWriter writerOf(Segment segment, int firstBatchBytes) throws IOException {
        final int segmentBytes =
                state.files().cache().segmentBytes(state.config().segmentBytes(), state.view());
        return new SegmentWriter(
                segment,
                new SegmentWriter.Settings(
                        Math.max(segmentBytes, firstBatchBytes),
                        state.config().indexIntervalBytes(),
                        LogConfig.EXTENT_BYTES_MIN,
                        state.config().extentBytes(),
                        state.reserve(),
                        isGathering));
    }

    /**
     * Rolls to a new segment, allocating it first so that a full disk changes nothing. The old segment is trimmed
     * immediately, so recovery can treat an untrimmed non-final segment as evidence of data loss.
     */
    private SegmentWriter roll(SegmentWriter old, int length, long baseOffset) throws IOException {
        Headroom.requireStack();
        state.fileCheck().requireActive();
        final Segment segment = Segment.empty(state.files(), baseOffset);
        // Usually a no-op, unless maintenance is a segment behind or this is the first roll.
        state.directorySync().sync();
        try {
            return rollTo(segment, old, length);
        } catch (final InternalError e) {
            // The caller fails the log with its own message.
            throw e;
        } catch (final RuntimeException | Error e) {
            state.abort(e);
            throw e;
        }
    }

    private SegmentWriter rollTo(Segment segment, SegmentWriter old, int length) throws IOException {
        final FileSystem fileSystem = state.files().fileSystem();
        SegmentWriter writer = null;
        try {
            fileSystem.open(segment.path(), OpenMode.CREATE_NEW).close();
            writer = writerOf(segment, length);
            writer.reserve(length);
        } catch (final IOException | InternalError e) {
            undo(segment, writer);
            throw e;
        }
        boolean isOldStopped = false;
        try {
            settle();
            old.stop();
            old.segment().unpin();
            isOldStopped = true;
        } catch (final NoSpaceException e) {
            // Trimming can need space on a copy-on-write file system. The old segment stays active.
            fileSystem.delete(segment.path());
            throw e;
        } finally {
            if (!isOldStopped) {
                // The segment is not in the view yet, so closing the failed log would leak it.
                segment.retire();
            }
        }
        state.directorySync().changed();
        state.roll(segment);
        state.setWriter(writer);
        return writer;
    }

    public int doDueWork() {
        final boolean mustRoll = state.isRollRequested();
        final boolean mustPark = state.isParkRequested();
        state.setRollRequested(false);
        state.setParkRequested(false);
        if (state.isClosed() || state.isFailed()) {
            return 0;
        }
        settle();
        try {
            return (mustRoll ? rollIdle() : 0) + (mustPark ? park() : 0);
        } catch (final NoSpaceException | NoDescriptorException e) {
            // Nothing happened; maintenance will ask again.
            return 0;
        } catch (final IOException e) {
            throw state.fail("active segment cannot be released", e);
        }
    }

    /** Releases the mapping so that maintenance can close the file. The next append reopens both. */
    private int park() throws IOException {
        final SegmentWriter writer = state.writer();
        if (writer == null || state.flushedOffset() < state.view().endOffset()) {
            return 0;
        }
        state.fileCheck().requireActive();
        stop(writer);
        state.setParked(true);
        return 1;
    }

    /** Rolls without preallocating; the first batch allocates the blocks. */
    private int rollIdle() throws IOException {
        final LogView view = state.view();
        final Segment active = view.active();
        if (active.size() == 0) {
            return 0;
        }
        Headroom.requireStack();
        state.fileCheck().requireActive();
        final Segment segment = Segment.empty(state.files(), view.endOffset());
        try {
            rollIdleTo(segment, active);
            return 1;
        } catch (final RuntimeException | Error e) {
            state.abort(e);
            throw e;
        }
    }

    private void rollIdleTo(Segment segment, Segment active) throws IOException {
        StoreFileSystem.createSegment(state.files().fileSystem(), segment.path());
        final SegmentWriter writer = state.writer();
        if (writer != null) {
            try {
                writer.stop();
            } catch (final NoSpaceException | NoDescriptorException e) {
                // Appends continue in the old segment, which recovery would truncate at the base of the new one.
                undo(segment, null);
                throw e;
            }
        }
        active.unpin();
        state.directorySync().changed();
        state.roll(segment);
        state.setWriter(null);
    }

    private void undo(Segment segment, @Nullable SegmentWriter writer) throws IOException {
        if (writer != null) {
            writer.abandon();
        }
        segment.retire();
        state.files().fileSystem().delete(segment.path());
        state.files().fileSystem().delete(state.files().path(segment.baseOffset(), SegmentFileName.INDEX));
    }
}
