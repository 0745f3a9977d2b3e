package io.tidemark.log.write;

import io.tidemark.log.CorruptBatchException;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogFeature;
import io.tidemark.log.OffsetMismatchException;
import io.tidemark.log.StorageException;
import io.tidemark.log.TimestampType;
import io.tidemark.log.codec.SharedRecordStreams;
import io.tidemark.log.format.AppendTimeStamp;
import io.tidemark.log.format.BatchChecksum;
import io.tidemark.log.format.BatchDefect;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.BatchValidator;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.format.RecordFields;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.NoDescriptorException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.read.TransactionMarkers;
import io.tidemark.log.replica.shared.AppendRules;
import io.tidemark.log.segment.DiskReserve.Use;
import io.tidemark.log.segment.SegmentWriter;
import io.tidemark.log.state.FlushPoint;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogSettings;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.state.SizeLimit;
import java.io.IOException;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Validates and appends batches. All validation precedes the first write. The order is then: write, read back, index,
 * segment size, log end; the last three are release stores paired with readers' acquire loads. Owner thread only,
 * unless stated otherwise.
 */
public final class LogAppender {
    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final FlushPoint flushPoint;
    private final LogSettings settings;
    private final SizeLimit sizeLimit;
    private final BatchChecksum checksum = new BatchChecksum();
    private final RecordFields record = new RecordFields();
    private final AppendTimeStamp stamp = new AppendTimeStamp();
    private final ActiveSegment active;
    private final TransactionMarkers transactions;
    private AppendRules configured;
    /** The configuration in force, if it neither checks, stamps nor limits records. */
    private @Nullable LogConfig plainConfig;

    private boolean hasGapMarker;
    private boolean hasRecordedTransactions;
    private long appendTimeMs = BatchDescriptor.NO_TIMESTAMP;
    /** The length of the last batch that found no space, or 0 once there is space for it. */
    private int rejectedLength;
    /** Whether the disk was the cause of that rejection, and not a limit of the process. */
    private volatile boolean waitsForDisk;
    /** How much of the disk reserve the batch being stored may use. */
    private Use use = Use.APPEND;
    /** The length of the batch being appended, if the size limit has counted it. */
    private final AtomicInteger admittedBytes = new AtomicInteger();

    public LogAppender(LogOwners owners, ActiveSegment active, TransactionMarkers transactions) {
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        flushPoint = owners.flushPoint();
        settings = owners.settings();
        this.active = active;
        this.transactions = transactions;

        sizeLimit = context.callbacks().sizeLimit();

        configured = new AppendRules(
                context.batchBytesMax(),
                settings.config().timestampType(),
                settings.config().timestampDifferenceMax());
    }

    private long end() {
        return segments.view().endOffset();
    }

    /** Returns the bytes that are being appended, which the log's size may count too. Thread-safe. */
    public long pendingBytes() {
        return admittedBytes.get();
    }

    public long lastAppendTimeMs() {
        return appendTimeMs;
    }

    public long append(DirectBuffer batch, int index, int length, int leaderEpoch) {
        return append(batch, index, length, leaderEpoch, configuredRules(), false);
    }

    /** Only the timestamp type changes when an open log is reconfigured. */
    private AppendRules configuredRules() {
        final TimestampType type = settings.config().timestampType();
        if (type != configured.timestampType()) {
            configured = new AppendRules(configured.batchBytesMax(), type, configured.timestampDifferenceMax());
        }
        return configured;
    }

    public long append(
            DirectBuffer batch, int index, int length, int leaderEpoch, AppendRules rules, boolean allowsGaps) {
        status.requireWritable();
        BatchDefect defect = checked(batch, index, length, rules.batchBytesMax());
        if (defect == BatchDefect.NONE && BatchDescriptor.sizeInBytes(batch, index) != length) {
            defect = BatchDefect.BAD_LENGTH;
        }
        if (defect == BatchDefect.NONE) {
            defect = BatchValidator.checkNew(batch, index, allowsGaps);
        }
        if (defect == BatchDefect.NONE) {
            defect = checkRecords(batch, index, length);
        }
        if (defect != BatchDefect.NONE) {
            throw rejected(defect, batch, index, length, rules.batchBytesMax());
        }
        return appendValid(batch, index, length, leaderEpoch, rules);
    }

    /** Like {@link #appendBuilt}, for a batch of {@link SingleRecordEncoder}, which most logs need only store. */
    @SuppressWarnings("ReferenceEquality") // A change of the configuration replaces the object.
    long appendSingle(SingleRecordEncoder batch, int length, long timestamp) {
        final LogConfig config = settings.config();
        final int leaderEpoch = segments.epochs().latest();
        final long offset = end();
        if (config != plainConfig
                || leaderEpoch < 0
                || length > context.batchBytesMax()
                || offset >= Long.MAX_VALUE - 1) {
            plainConfig = isPlain(config) ? config : null;
            return appendBuilt(batch.buffer(), length);
        }
        status.requireWritable();
        segments.remote().gate().require(offset);
        final SegmentWriter writer = active.writer();
        if (writer == null || active.hasRequests() || !writer.isPreparedFor(length, offset)) {
            storeBatch(batch.buffer(), 0, length, offset, leaderEpoch, false);
            return offset;
        }
        // Unlike storeBatch, this reads no field back from the batch, and holds no rare branch to recompile for.
        appendTimeMs = BatchDescriptor.NO_TIMESTAMP;
        boolean isPublishing = false;
        try {
            if (!writer.storePrepared(batch.bytes(), length, offset, leaderEpoch)) {
                throw status.fail("write to mapped memory failed verification", null);
            }
            isPublishing = true;
            writer.publishPrepared(offset, length, timestamp);
            segments.publishEnd(offset + 1);
            return offset;
        } catch (final InternalError e) {
            throw status.fail("mapped memory cannot be accessed", e);
        } catch (final Error e) {
            // As in storeBatch. There may be no stack for a call.
            if (isPublishing && status.failure == null) {
                status.failure = e;
            }
            if (status.failure != null && e instanceof OutOfMemoryError) {
                throw status.fail("batch cannot be appended", e);
            }
            throw e;
        }
    }

    private boolean isPlain(LogConfig config) {
        return !config.cleanupPolicy().compacts()
                && config.timestampType() == TimestampType.CREATE_TIME
                && configured.timestampDifferenceMax().compareTo(LogConfig.FOREVER) >= 0
                && !sizeLimit.isSet();
    }

    /** Appends a batch that a builder has just encoded and checksummed, so only this log's limits need checking. */
    long appendBuilt(DirectBuffer batch, int length) {
        final int leaderEpoch = Math.max(0, segments.epochs().latest());
        if (length > context.batchBytesMax()
                || BatchDescriptor.codec(batch, 0) != 0
                || settings.config().cleanupPolicy().compacts()) {
            return append(batch, 0, length, leaderEpoch);
        }
        status.requireWritable();
        return appendValid(batch, 0, length, leaderEpoch, configuredRules());
    }

    private long appendValid(DirectBuffer batch, int index, int length, int leaderEpoch, AppendRules rules) {
        final long baseOffset = end();
        segments.remote().gate().require(baseOffset);
        final long count = batch.getInt(index + BatchDescriptor.LAST_OFFSET_DELTA, ByteOrder.BIG_ENDIAN) + 1L;
        if (baseOffset > Long.MAX_VALUE - 1 - count) {
            throw rejected(BatchDefect.BAD_OFFSET, batch, index, length, rules.batchBytesMax());
        }
        // A marker is always accepted, because no record of its transaction can be deleted before it.
        final boolean isLimited = sizeLimit.appliesTo(settings.config()) && !isControl(batch, index);
        if (isLimited) {
            sizeLimit.take(context.partition(), length, admittedBytes);
        }
        try {
            rollForSizeLimit();
            startEpoch(leaderEpoch);
            final boolean isStamped = rules.timestampType() == TimestampType.APPEND_TIME
                    || isFarFromClock(batch, index, rules.timestampDifferenceMax());
            storeBatch(batch, index, length, baseOffset, leaderEpoch, isStamped);
        } catch (final RuntimeException e) {
            sizeLimit.recountLater();
            throw e;
        } finally {
            if (isLimited) {
                admittedBytes.set(0);
            }
        }
        announceMarker(batch, index);
        return baseOffset;
    }

    /** Lets compaction continue if it has stopped at the transaction that this batch ends. */
    private void announceMarker(DirectBuffer batch, int index) {
        if (isControl(batch, index)) {
            transactions.onMarkerAppended();
        }
    }

    private static boolean isControl(DirectBuffer batch, int index) {
        return (BatchDescriptor.attributes(batch, index) & BatchDescriptor.CONTROL_MASK) != 0;
    }

    private void rollForSizeLimit() {
        if (sizeLimit.rollsEarly(settings) && segments.view().active().size() >= sizeLimit.segmentBytesMax()) {
            active.requestRoll();
        }
    }

    private boolean isFarFromClock(DirectBuffer batch, int index, Duration differenceMax) {
        if (differenceMax.compareTo(LogConfig.FOREVER) >= 0) {
            return false;
        }
        final long timestamp = BatchDescriptor.maxTimestamp(batch, index);
        final long nowMs = context.storeClock().wallClock().time();
        return Math.max(timestamp, nowMs) - Math.min(timestamp, nowMs) > differenceMax.toMillis();
    }

    /** The leader parses the records under every codec, so that unreadable ones never enter the log. */
    private BatchDefect checkRecords(DirectBuffer batch, int index, int length) {
        final boolean requiresKeys = settings.config().cleanupPolicy().compacts();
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
        status.requireWritable();
        segments.remote().gate().require(end());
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
                throw rejected(defect, batches, at, left, context.batchBytesMax());
            }
            final long baseOffset = BatchDescriptor.baseOffset(batches, at);
            final int epoch = BatchDescriptor.leaderEpoch(batches, at);
            if (epoch < segments.epochs().latest()) {
                // Discard epochs in which this replica led but wrote nothing; only records constrain the epoch order.
                segments.truncateEpochs(end);
            }
            final int latest = segments.epochs().latest();
            if (baseOffset < end || epoch < latest || epoch > maxEpoch) {
                throw new InvalidBatchException("replicated batch does not continue the log: log=" + context.partition()
                        + ", baseOffset=" + baseOffset + ", logEndOffset=" + end + ", leaderEpoch=" + epoch
                        + ", latestEpoch=" + latest + ", maxEpoch=" + maxEpoch
                        + "; nothing of it was stored, fetch from the log's end in the current epoch");
            }
            final int size = (int) BatchDescriptor.sizeInBytes(batches, at);
            // A copy of a standalone log must not take such a batch for a sign of its own compaction.
            final boolean isThinned = context.isStandalone()
                    && BatchDescriptor.recordCount(batches, at) <= BatchDescriptor.lastOffset(batches, at) - baseOffset
                    && !LostBatch.is(batches, at);
            if ((baseOffset > end || isThinned) && !hasGapMarker) {
                markGap();
            }
            rollForSizeLimit();
            if (epoch > latest) {
                segments.startEpoch(epoch, baseOffset);
            }
            storeBatch(batches, at, size, baseOffset, epoch, false);
            announceMarker(batches, at);
            at += size;
            left -= size;
        }
        return end();
    }

    /** Tells offline tools that offsets are missing because the leader had compacted them, whatever the policy is. */
    private void markGap() {
        try {
            context.files()
                    .fileSystem()
                    .open(LogFile.GAPS.in(context.files().directory()), OpenMode.CREATE)
                    .close();
            flushPoint.directorySync().changed();
            hasGapMarker = true;
        } catch (final NoSpaceException e) {
            throw context.diskFull(e);
        } catch (final NoDescriptorException e) {
            throw context.noDescriptor("batch was not appended", e);
        } catch (final IOException e) {
            throw status.fail("batch cannot be appended", e);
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
        final String message = defect.textAt(batch, index, length) + ": log=" + context.partition() + ", logEndOffset="
                + end() + ", index=" + index + ", length=" + length + ", batchBytesMax="
                + bytesMax
                + "; nothing of the batch was stored, "
                + (defect == BatchDefect.TOO_LARGE ? "split it or raise the limit" : "build it again");
        return defect == BatchDefect.BAD_CRC ? new CorruptBatchException(message) : new InvalidBatchException(message);
    }

    public void startEpoch(int leaderEpoch) {
        final int latest = segments.epochs().latest();
        if (leaderEpoch < 0 || leaderEpoch < latest) {
            throw new IllegalArgumentException("leader epoch is below the latest epoch: log=" + context.partition()
                    + ", leaderEpoch=" + leaderEpoch + ", latestEpoch=" + latest + "; only a newer leader may append");
        }
        if (leaderEpoch > latest) {
            segments.startEpoch(leaderEpoch, end());
        }
    }

    private void storeBatch(
            DirectBuffer batch, int index, int length, long baseOffset, int leaderEpoch, boolean isStamped) {
        final long lastOffset =
                baseOffset + batch.getInt(index + BatchDescriptor.LAST_OFFSET_DELTA, ByteOrder.BIG_ENDIAN);
        boolean isPublishing = false;
        try {
            if (!hasRecordedTransactions && BatchDescriptor.isOfOwnTransaction(batch, index)) {
                context.callbacks().recordFeature(LogFeature.TRANSACTIONS);
                hasRecordedTransactions = true;
            }
            final SegmentWriter writer = writerFor(length, baseOffset, lastOffset);
            appendTimeMs = isStamped ? context.storeClock().wallClock().time() : BatchDescriptor.NO_TIMESTAMP;
            final AppendTimeStamp time = isStamped ? stamp.of(batch, index, length, appendTimeMs, checksum) : null;
            if (baseOffset != end()) {
                writer.storeAfterGap(batch, index, length, baseOffset, leaderEpoch);
            } else if (!writer.store(batch, index, length, baseOffset, leaderEpoch, time)) {
                throw status.fail("write to mapped memory failed verification", null);
            }
            isPublishing = true;
            writer.publish(lastOffset, length);
            segments.publishEnd(lastOffset + 1);
        } catch (final NoSpaceException e) {
            use = useAfter(e, batch, index, length);
            try {
                storeBatch(batch, index, length, baseOffset, leaderEpoch, isStamped);
            } finally {
                use = Use.APPEND;
            }
        } catch (final NoDescriptorException e) {
            rejectedLength = length;
            throw context.noDescriptor("batch was not appended", e);

        } catch (final IOException | CorruptLogException e) {
            throw status.fail("batch cannot be appended", e);
        } catch (final StorageException e) {
            // Loading the indexes of a parked segment opens files too.
            if (!NoDescriptorException.explains(e) || status.isFailed()) {
                throw e;
            }
            rejectedLength = length;
            throw context.noDescriptor("batch was not appended", e);
        } catch (final InternalError e) {
            // A mapped page is inaccessible. The JVM may throw this some time after the access.
            throw status.fail("mapped memory cannot be accessed", e);
        } catch (final Error e) {
            // Unpublished bytes are overwritten by the next batch. There may be no stack for a call.
            if (isPublishing && status.failure == null) {
                status.failure = e;
            }
            if (status.failure != null && e instanceof OutOfMemoryError) {
                throw status.fail("batch cannot be appended", e);
            }
            throw e;
        }
    }

    /** Returns how a batch that found no space may use the reserve, or throws if it may not or has already tried. */
    private Use useAfter(NoSpaceException failure, DirectBuffer batch, int index, int length) {
        context.reserve().onRejection();
        status.changed().set();
        final Use allowed = use == Use.APPEND
                ? ReserveUse.of(batch, index, length, settings.config(), context.replicaLimits())
                : use;
        if (allowed == use) {
            rejectedLength = length;
            waitsForDisk = !failure.isLimit();
            throw context.diskFull(failure);
        }
        return allowed;
    }

    /** Whether the disk has rejected a batch, and {@link #retryAllocation} has not succeeded since. Thread-safe. */
    public boolean waitsForDisk() {
        return waitsForDisk;
    }

    /** Repeats the allocation that last failed, and returns whether it succeeded. */
    public boolean retryAllocation() {
        status.requireWritable();
        if (rejectedLength == 0) {
            return true;
        }
        final Use allowed = ReserveUse.ofAnyBatch(context.replicaLimits());
        if (context.reserve().isLow() && allowed == Use.APPEND) {
            return false;
        }
        try {
            active.writerFor(rejectedLength, end(), end(), allowed).reserve(rejectedLength, allowed);
            rejectedLength = 0;
            waitsForDisk = false;
            return true;
        } catch (final NoSpaceException | NoDescriptorException e) {
            return false;
        } catch (final IOException | CorruptLogException | InternalError e) {
            throw status.fail("space cannot be allocated", e);
        } catch (final StorageException e) {
            if (!NoDescriptorException.explains(e)) {
                throw e;
            }
            return false;
        }
    }

    private SegmentWriter writerFor(int length, long baseOffset, long lastOffset) throws IOException {
        final SegmentWriter writer = active.writer();
        if (writer != null && use == Use.APPEND && !active.hasRequests() && writer.hasRoom(length, lastOffset)) {
            return writer;
        }
        final long end = end();
        // A replicated batch may follow a gap, which recovery would mistake for a lost file if it lay between segments.
        return active.writerFor(length, lastOffset - end > Integer.MAX_VALUE ? baseOffset : end, lastOffset, use);
    }

    /** Throws unless the next record would get this offset. */
    void requireEnd(long expectedOffset) {
        status.requireWritable();
        if (end() != expectedOffset) {
            throw new OffsetMismatchException(context.partition(), expectedOffset, end());
        }
    }
}
