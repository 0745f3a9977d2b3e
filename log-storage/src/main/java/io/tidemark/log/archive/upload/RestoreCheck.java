package io.tidemark.log.archive.upload;

import io.tidemark.log.archive.upload.Inspection.Depth;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * What a restore finds out about records that it leaves in the archive. It lists every object, and examines what the
 * writer's {@link Auditor} has reported. It verifies every byte of a small archive. Of a larger one, it reads the
 * indexes of some objects. The writer may be running. Deterministic.
 *
 * @param verifiedBytes the size of the batches that were downloaded and are intact
 * @param lost the offsets that were found missing or corrupt
 * @param first the first cause of those
 */
public record RestoreCheck(
        long verifiedBytes, OffsetRanges lost, @Nullable DamagedObjectException first) {
    private static final long SMALL_ARCHIVE_BYTES = 128 << 20;

    /** Two for each object. */
    private static final int BLOCK_REQUESTS_MAX = 2_000;

    private static final int INDEX_REQUESTS_MAX = 256;

    /** Runs the check, and reports the bytes of each download. */
    public static RestoreCheck run(ObjectStore store, Manifest manifest, LongConsumer progress) throws IOException {
        final Inspection inspection = new Inspection(store, manifest);
        final long end = manifest.endOffset();
        long offset = manifest.startOffset();
        while (offset < end) {
            offset = inspection.advance(Depth.KEYS, offset);
        }
        offset = manifest.startOffset();
        int requestsMax = inspection.requests() + BLOCK_REQUESTS_MAX;
        while (manifest.contents().bytes() <= SMALL_ARCHIVE_BYTES
                && offset < end
                && inspection.requests() < requestsMax) {
            final long before = inspection.verifiedBytes();
            offset = inspection.advance(Depth.BLOCKS, offset);
            progress.accept(inspection.verifiedBytes() - before);
        }
        requestsMax = inspection.requests() + INDEX_REQUESTS_MAX;
        while (offset < end && inspection.requests() < requestsMax) {
            offset = inspection.advance(Depth.INDEXES, offset);
        }
        OffsetRanges suspects = inspection.suspects();
        for (final OffsetRanges.Range range : Audit.readLost(store).ranges()) {
            suspects = suspects.with(range.from(), range.next());
        }
        return confirm(store, suspects, inspection.verifiedBytes());
    }

    /** The rest of a range counts as lost once an object in it is, so that a hollow archive costs few requests. */
    private static RestoreCheck confirm(ObjectStore store, OffsetRanges suspects, long verifiedBytes)
            throws IOException {
        OffsetRanges lost = OffsetRanges.NONE;
        DamagedObjectException first = null;
        OffsetRanges left = suspects;
        while (!left.isEmpty()) {
            final Manifest manifest = Audit.currentManifest(store);
            final Inspection inspection = new Inspection(store, manifest);
            left = left.from(manifest.startOffset());
            try {
                while (!left.isEmpty()) {
                    left = left.from(inspection.verify(left.first().from()));
                }
            } catch (final DamagedObjectException e) {
                final OffsetRanges.Range range = left.first();
                if (inspection.isConfirmedBy(Audit.currentManifest(store), range.from())) {
                    first = first == null ? e : first;
                    lost = lost.with(range.from(), Math.max(range.next(), e.nextOffset()));
                    left = left.from(lost.end());
                }
            }
        }
        return new RestoreCheck(verifiedBytes, lost, first);
    }
}
