package io.tidemark.tools.verify;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Compares the {@code .summary} of a segment with the segment's batches, supplied in order, and with its time
 * index. A summary is 40 bytes: version (4), size of the segment (4), position of the last batch (4), its checksum (4),
 * its last offset (8), greatest timestamp (8), CRC32C of the time index (4), CRC32C of the bytes before (4).
 */
final class SummaryCheck {
    private static final int LENGTH = 40;
    private static final int CRC = 36;
    private static final String ADVICE =
            "delete the file while the broker is stopped: the only cost is a scan of the " + "segment's batch headers";

    private final Path file;
    private final Path timeIndex;
    private final Consumer<Finding> findings;
    private final @Nullable ByteBuffer summary;
    private long position;
    private long size;
    private long lastOffset = -1;
    private int lastChecksum;
    private long maxTimestamp = -1;

    SummaryCheck(Path file, Path timeIndex, Consumer<Finding> findings) throws IOException {
        this.file = file;
        this.timeIndex = timeIndex;
        this.findings = findings;
        this.summary = read();
    }

    private @Nullable ByteBuffer read() throws IOException {
        if (Files.size(file) != LENGTH) {
            report(0, "summary has the wrong size: sizeBytes=" + Files.size(file) + ", expected=" + LENGTH);
            return null;
        }
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        int actual = crcOf(bytes.duplicate().limit(CRC));
        if (bytes.getInt(CRC) != actual) {
            report(
                    CRC,
                    "summary checksum mismatch: field=crc, stored=" + hex(bytes.getInt(CRC)) + ", actual="
                            + hex(actual));
            return null;
        }
        if (bytes.getInt(0) != 1) {
            report(0, "summary has an unknown version: field=version, stored=" + bytes.getInt(0));
            return null;
        }
        return bytes;
    }

    private static int crcOf(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    private static String hex(int value) {
        return String.format("%08x", value);
    }

    private void report(long at, String what) {
        findings.accept(Finding.note(file, at, what, ADVICE));
    }

    void onBatch(LoggedBatch batch) {
        position = batch.position();
        size = position + batch.size();
        lastOffset = batch.lastOffset();
        lastChecksum = (int) batch.storedChecksum();
        maxTimestamp = Math.max(maxTimestamp, batch.maxTimestamp());
    }

    /** Call after the last batch. */
    void finish() throws IOException {
        if (summary == null) {
            return;
        }
        compare(4, "sizeBytes", summary.getInt(4), size);
        compare(8, "lastPosition", summary.getInt(8), position);
        if (summary.getInt(12) != lastChecksum) {
            differ(12, "lastCrc", hex(summary.getInt(12)), hex(lastChecksum));
        }
        compare(16, "lastOffset", summary.getLong(16), lastOffset);
        compare(24, "maxTimestamp", summary.getLong(24), maxTimestamp);
        if (Files.exists(timeIndex)) {
            int actual = crcOf(ByteBuffer.wrap(Files.readAllBytes(timeIndex)));
            if (summary.getInt(32) != actual) {
                differ(32, "timeIndexCrc", hex(summary.getInt(32)), hex(actual));
            }
        }
    }

    private void compare(int at, String field, long stored, long actual) {
        if (stored != actual) {
            differ(at, field, String.valueOf(stored), String.valueOf(actual));
        }
    }

    private void differ(int at, String field, String stored, String actual) {
        report(at, "summary does not match the segment: field=" + field + ", stored=" + stored + ", actual=" + actual);
    }
}
