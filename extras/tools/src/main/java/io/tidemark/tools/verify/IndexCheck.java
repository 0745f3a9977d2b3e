package io.tidemark.tools.verify;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * Compares a segment's offset index with its batches, supplied in order. An entry is a relative offset (4 bytes) and a
 * position (4). A batch must start at the position, and it or a later batch before the next entry must end at the
 * offset: Kafka writes one entry for all batches of a request.
 */
final class IndexCheck {
    private static final int ENTRY_LENGTH = 8;

    private final Path file;
    private final long baseOffset;
    private final Consumer<Finding> findings;
    private final ByteBuffer entries;
    private int at;
    private boolean isOpen;

    IndexCheck(Path file, long baseOffset, Consumer<Finding> findings) throws IOException {
        this.file = file;
        this.baseOffset = baseOffset;
        this.findings = findings;
        byte[] bytes = IndexReader.usedBytes(file, ENTRY_LENGTH);
        entries = ByteBuffer.wrap(bytes, 0, bytes.length / ENTRY_LENGTH * ENTRY_LENGTH);
        if (bytes.length % ENTRY_LENGTH != 0) {
            report(entries.limit(), "index ends within an entry: size=" + bytes.length);
        }
        checkOrder();
    }

    private void checkOrder() {
        for (int i = ENTRY_LENGTH; i < entries.limit(); i += ENTRY_LENGTH) {
            if (entries.getInt(i) <= entries.getInt(i - ENTRY_LENGTH)
                    || entries.getInt(i + 4) <= entries.getInt(i - 4)) {
                report(
                        i,
                        "index entries are not increasing: " + describe(i) + ", before: " + describe(i - ENTRY_LENGTH));
                entries.limit(i);
            }
        }
    }

    private void report(long position, String what) {
        findings.accept(Finding.note(file, position, what, Finding.REBUILD));
    }

    private String describe(int entry) {
        return "offset=" + offset(entry) + ", position=" + entries.getInt(entry + 4);
    }

    private long offset(int entry) {
        return baseOffset + entries.getInt(entry);
    }

    void onBatch(LoggedBatch batch) {
        while (at < entries.limit() && isPassed(batch.position())) {
            close(
                    isOpen
                            ? "no batch ends with the offset of the entry: "
                            : "no batch starts at the entry's position: ");
        }
        if (at < entries.limit() && entries.getInt(at + 4) == batch.position()) {
            isOpen = true;
        }
        if (isOpen && batch.lastOffset() == offset(at)) {
            at += ENTRY_LENGTH;
            isOpen = false;
        }
    }

    /** Returns true if no batch at or after the position can match the current entry. */
    private boolean isPassed(long position) {
        int next = at + ENTRY_LENGTH;
        return isOpen
                ? next < entries.limit() && entries.getInt(next + 4) <= position
                : entries.getInt(at + 4) < position;
    }

    private void close(String what) {
        report(at, what + describe(at));
        at += ENTRY_LENGTH;
        isOpen = false;
    }

    /** Call after the last batch. */
    void finish() {
        while (at < entries.limit()) {
            close(isOpen ? "no batch ends with the offset of the entry: " : "entry points past the last batch: ");
        }
    }
}
