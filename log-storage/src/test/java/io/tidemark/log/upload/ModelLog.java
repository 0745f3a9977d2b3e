package io.tidemark.log.upload;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.retention.RetentionRules;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/** The directory of a log in the {@link ArchiveModel}: one record in each batch, and no segments. */
final class ModelLog implements BatchInput {
    final String logId;
    final NavigableMap<Long, byte[]> batches = new TreeMap<>();
    long start;
    long end;
    long flushed;
    long deletedBelow;

    /** The copy of the manifest on the disk. */
    Manifest known;

    // What a restart forgets.
    String run;
    long inheritedEnd;
    long safeBelow;
    Uploader uploader;
    boolean isFenced;
    boolean isBusy;

    ModelLog(String logId, Manifest known) {
        this.logId = logId;
        this.known = known;
        start = known == null ? 0 : known.endOffset();
        end = start;
        flushed = start;
    }

    /** Returns a backup of the directory. */
    ModelLog copy() {
        final ModelLog copy = new ModelLog(logId, known);
        copy.batches.putAll(batches);
        copy.start = start;
        copy.end = end;
        copy.flushed = flushed;
        copy.deletedBelow = deletedBelow;
        return copy;
    }

    /** Loses power, and opens the log again. */
    void restart(String newRun) {
        batches.tailMap(flushed).clear();
        end = flushed;
        inheritedEnd = end;
        run = newRun;
        safeBelow = 0;
        uploader = null;
        isFenced = false;
    }

    void append(long id) {
        final BatchBuilder builder = new BatchBuilder(128);
        builder.append(id, null, Long.toString(id).getBytes(UTF_8));
        final byte[] bytes = new byte[builder.build(-1, (short) -1, -1)];
        builder.buffer().getBytes(0, bytes);
        ByteBuffer.wrap(bytes).putLong(0, end);
        batches.put(end++, bytes);
    }

    void deleteBelow(long offset) {
        start = Math.max(start, offset);
        batches.headMap(start).clear();
    }

    LocalState state(long limit, RetentionRules rules, long nowMs) {
        return new LocalState(
                start,
                deletedBelow,
                limit,
                0,
                rules,
                Manifest.Compaction.NONE,
                Map.of(),
                Map.of("reader", flushed),
                nowMs,
                nowMs);
    }

    @Override
    public DirectBuffer read(long offset) {
        final byte[] batch = batches.get(offset);
        return batch == null ? null : new UnsafeBuffer(batch);
    }

    @Override
    public void close() {}
}
