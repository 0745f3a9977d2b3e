package io.tidemark.statemachine.core;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;

/** What the log says about snapshots: the last complete one, and how much was appended since the last request. */
final class SnapshotHistory {
    private static final long DEFAULT_RECORDS = 100_000;
    private static final long DEFAULT_BYTES = 64L << 20;

    /** By default, snapshots write at most this many times the bytes of the log. */
    private static final int AMPLIFICATION_MAX = 4;

    private SnapshotTask.Trim complete = new SnapshotTask.Trim(0, 0);
    private long completeBytes;

    /** The offset of the last request, or -1 if it is complete. */
    private long requested = -1;

    /** Whether a new term has started since the incomplete request, whose writer has then probably stopped. */
    private boolean abandoned;

    private long commands;
    private long records;
    private long bytes;

    void count(int recordBytes, boolean isCommand) {
        commands += isCommand ? 1 : 0;
        records++;
        bytes += recordBytes;
    }

    void onRequest(long offset) {
        requested = offset;
        abandoned = false;
        commands = 0;
        records = 0;
        bytes = 0;
    }

    void onNewTerm() {
        abandoned = requested >= 0;
    }

    /** Counts only the last request, because the writer of a later one may trim the chunks of an earlier one. */
    void onDone(long offset, long firstChunk, long size) {
        if (offset == requested) {
            complete = new SnapshotTask.Trim(offset, firstChunk);
            completeBytes = size;
            requested = -1;
            abandoned = false;
        }
    }

    SnapshotTask.Trim lastComplete() {
        return complete;
    }

    boolean isDue(long everyCommands) {
        if (abandoned || (everyCommands > 0 && commands >= everyCommands)) {
            return true;
        }
        return (bytes >= DEFAULT_BYTES || records >= DEFAULT_RECORDS + Math.min(everyCommands, DEFAULT_BYTES))
                && bytes >= completeBytes / AMPLIFICATION_MAX;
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
    }
}
