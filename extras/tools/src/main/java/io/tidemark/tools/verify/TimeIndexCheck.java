package io.tidemark.tools.verify;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * Compares a segment's time index with its batches, supplied in order. An entry is a timestamp (8 bytes) and a relative
 * offset (4). The timestamp must be the maximum of the batch at that offset, and no earlier batch may exceed it.
 */
final class TimeIndexCheck {
    private static final int ENTRY_LENGTH = 12;

    private final Path file;
    private final long baseOffset;
    private final Consumer<Finding> findings;
    private final ByteBuffer entries;
    private final boolean isPreallocated;
    private int at;
    private long greatest = Long.MIN_VALUE;

    TimeIndexCheck(Path file, long baseOffset, Consumer<Finding> findings) throws IOException {
        this.file = file;
        this.baseOffset = baseOffset;
        this.findings = findings;
        byte[] bytes = IndexReader.usedBytes(file, ENTRY_LENGTH);
        isPreallocated = bytes.length < Files.size(file);
        entries = ByteBuffer.wrap(bytes, 0, bytes.length / ENTRY_LENGTH * ENTRY_LENGTH);
        if (bytes.length % ENTRY_LENGTH != 0) {
            report(entries.limit(), "time index ends within an entry: size=" + bytes.length);
        }
        for (int i = ENTRY_LENGTH; i < entries.limit(); i += ENTRY_LENGTH) {
            if (timestamp(i) <= timestamp(i - ENTRY_LENGTH) || offset(i) < offset(i - ENTRY_LENGTH)) {
                report(
                        i,
                        "time index entries are not increasing: " + describe(i) + ", before: "
                                + describe(i - ENTRY_LENGTH));
                entries.limit(i);
            }
        }
    }

    private long timestamp(int entry) {
        return entries.getLong(entry);
    }

    private long offset(int entry) {
        return baseOffset + entries.getInt(entry + 8);
    }

    private String describe(int entry) {
        return "timestamp=" + timestamp(entry) + ", offset=" + offset(entry);
    }

    private void report(long position, String what) {
        findings.accept(Finding.note(file, position, what, Finding.REBUILD));
    }

    void onBatch(LoggedBatch batch) {
        greatest = Math.max(greatest, batch.maxTimestamp());
        while (at < entries.limit() && offset(at) <= batch.lastOffset()) {
            if (offset(at) < batch.baseOffset()) {
                report(at, "no batch holds the offset of the entry: " + describe(at));
            } else if (timestamp(at) != greatest || timestamp(at) != batch.maxTimestamp()) {
                report(
                        at,
                        "entry timestamp does not match the batches: " + describe(at) + ", greatest so far=" + greatest
                                + ", greatest of the batch=" + batch.maxTimestamp());
            }
            at += ENTRY_LENGTH;
        }
    }

    /** Call after the last batch. */
    void finish() {
        for (; at < entries.limit(); at += ENTRY_LENGTH) {
            report(at, "entry points past the last batch: " + describe(at));
        }
        int last = entries.limit() - ENTRY_LENGTH;
        // Kafka adds the final entry when it trims the index.
        if (!isPreallocated && greatest >= 0 && (last < 0 || timestamp(last) < greatest)) {
            report(
                    entries.limit(),
                    "the maximum timestamp has no entry: field=timestamp, last entry's="
                            + (last < 0 ? "none" : timestamp(last)) + ", greatest=" + greatest);
        }
    }
}
