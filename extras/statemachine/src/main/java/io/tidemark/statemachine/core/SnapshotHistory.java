package io.tidemark.statemachine.core;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;

/** What the log says about snapshots: the last complete one, and how much was appended since. */
public final class SnapshotHistory {
    private static final long DEFAULT_RECORDS = 100_000;
    private static final long DEFAULT_BYTES = 64L << 20;

    /** By default, snapshots write at most this many times the bytes of the log. */
    private static final int AMPLIFICATION_MAX = 4;

    /** What a record with a batch of its own takes on disk, besides its value. */
    private static final int RECORD_OVERHEAD = 70;

    /** The part of a size limit after which a snapshot is due. */
    private static final int DUE_PARTS = 32;

    /** The part after which commands wait for one. Until its trim, the topics have three such parts and snapshots. */
    private static final int FULL_PARTS = 8;

    private SnapshotTask.Trim complete = new SnapshotTask.Trim(0, 0);
    private long completeBytes;
    private long completeTimeMs = -1;

    /** The offset of the last request, or -1 if it is complete. */
    private long requested = -1;

    // Since the last request.
    private long commands;
    private long records;
    private long bytes;

    /** The most that the log takes on disk from the last complete snapshot to the last request. */
    private long uncoveredBytes;

    /** The same from the last complete snapshot that is not doubtful to the last complete one. */
    private long doubtfulBytes;

    /** The same between the last two complete snapshots that are not doubtful. */
    private long coveredBytes;

    SnapshotHistory() {}

    void count(int recordBytes, boolean isCommand) {
        commands += isCommand ? 1 : 0;
        records++;
        bytes += recordBytes;
    }

    void onRequest(long offset) {
        requested = offset;
        uncoveredBytes += recentBytes();
        commands = 0;
        records = 0;
        bytes = 0;
    }

    /** Counts only the last request, because the writer of a later one may trim the chunks of an earlier one. */
    void onDone(long offset, long firstChunk, long size, boolean isDoubtful, long timestampMs) {
        if (offset == requested) {
            complete = new SnapshotTask.Trim(offset, firstChunk);
            completeBytes = size;
            completeTimeMs = timestampMs;
            requested = -1;
            doubtfulBytes += uncoveredBytes;
            uncoveredBytes = 0;
            if (!isDoubtful) {
                coveredBytes = doubtfulBytes;
                doubtfulBytes = 0;
            }
        }
    }

    SnapshotTask.Trim lastComplete() {
        return complete;
    }

    /** Returns the offset of the last request if no snapshot has answered it, or else -1. */
    public long incompleteRequest() {
        return requested;
    }

    /** Returns the offset of the last complete snapshot, or -1. */
    public long lastOffset() {
        return completeBytes == 0 ? -1 : complete.commands();
    }

    /** Returns when the last complete snapshot was announced, or -1 if this host has not read that. */
    public long lastTimeMs() {
        return completeTimeMs;
    }

    /** Returns an upper estimate of the log's size, without the part before a snapshot that this host restored. */
    public long logBytes() {
        return coveredBytes + doubtfulBytes + uncoveredBytes + recentBytes();
    }

    private long recentBytes() {
        return bytes + records * RECORD_OVERHEAD;
    }

    /**
     * Returns whether the log has grown enough for a snapshot.
     *
     * @param everyCommands the commands between snapshots, or 0 for the default, which grows with the state
     * @param sizeLimit the bytes that both topics may take
     */
    public boolean isDue(long everyCommands, long sizeLimit) {
        if ((everyCommands > 0 && commands >= everyCommands) || recentBytes() >= sizeLimit / DUE_PARTS) {
            return true;
        }
        return (bytes >= DEFAULT_BYTES || records >= DEFAULT_RECORDS + Math.min(everyCommands, DEFAULT_BYTES))
                && bytes >= completeBytes / AMPLIFICATION_MAX;
    }

    /** Returns whether more commands could leave no room for the snapshot that allows a trim. */
    public boolean isFull(long sizeLimit) {
        return uncoveredBytes + recentBytes() >= sizeLimit / FULL_PARTS;
    }

    void write(DataOutput out) throws IOException {
        out.writeLong(complete.commands());
        out.writeLong(complete.snapshots());
        out.writeLong(completeBytes);
    }

    void read(DataInput in, long offset) throws IOException {
        complete = new SnapshotTask.Trim(in.readLong(), in.readLong());
        completeBytes = in.readLong();
        onRequest(offset);
        completeTimeMs = -1;
        uncoveredBytes = 0;
        doubtfulBytes = 0;
        coveredBytes = 0;
    }

    /** Writes what a host also needs to continue at an offset other than a request's. */
    void writeProgress(DataOutput out) throws IOException {
        final long earlierBytes = coveredBytes + doubtfulBytes;
        for (long value :
                new long[] {completeTimeMs, requested, commands, records, bytes, uncoveredBytes, earlierBytes}) {
            out.writeLong(value);
        }
    }

    void readProgress(DataInput in) throws IOException {
        completeTimeMs = in.readLong();
        requested = in.readLong();
        commands = in.readLong();
        records = in.readLong();
        bytes = in.readLong();
        uncoveredBytes = in.readLong();
        coveredBytes = in.readLong();
    }
}
