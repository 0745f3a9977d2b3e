package io.tidemark.log.archive.upload;

import io.tidemark.log.archive.upload.Inspection.Depth;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Which objects of a range cannot be read, as far as listings show. Downloads no batch. Deterministic.
 *
 * <p>A listing only makes an object suspect. It counts as damaged if its index cannot be read either, because an object
 * that was restored from Glacier is still listed in that class. A manifest that is read after that must still name it,
 * because a running writer may have merged or expired it meanwhile.
 *
 * @param damage from the highest offset
 * @param requests about how many requests the check has made
 */
public record Availability(List<DamagedObjectException> damage, int requests) {
    /** A page lists this many objects. */
    private static final int OBJECTS_PER_REQUEST = 64;

    /** Checks a range of offsets, whose end is exclusive, and stops after {@code damageMax} findings. */
    public static Availability check(ObjectStore store, long fromOffset, long toOffset, int damageMax)
            throws IOException {
        final Manifest manifest = Audit.currentManifest(store);
        final Inspection inspection = new Inspection(store, manifest);
        int objects = 0;
        long offset = Math.max(fromOffset, manifest.startOffset());
        while (offset < Math.min(toOffset, manifest.endOffset())) {
            offset = inspection.advance(Depth.KEYS, offset);
            objects++;
        }
        final List<DamagedObjectException> damage = new ArrayList<>();
        OffsetRanges left = inspection.suspects();
        while (!left.isEmpty() && damage.size() < damageMax) {
            final long last = left.end() - 1;
            long examinedFrom;
            try {
                examinedFrom = inspection.verifyIndex(last);
            } catch (final DamagedObjectException e) {
                examinedFrom = e.fromOffset();
                if (isStillNeeded(store, e.entry(), Math.min(last, toOffset - 1))) {
                    damage.add(e);
                }
            }
            left = left.without(Math.min(examinedFrom, last), Long.MAX_VALUE);
        }
        return new Availability(List.copyOf(damage), 1 + inspection.requests() + objects / OBJECTS_PER_REQUEST);
    }

    private static boolean isStillNeeded(ObjectStore store, Entry entry, long offset) throws IOException {
        final Manifest later = Audit.currentManifest(store);
        try {
            return offset >= later.startOffset()
                    && new EntryTree(store).contains(later.contents().entries(), entry.key(), entry.endOffset());
        } catch (final DamagedObjectException ofItsPage) {
            return true;
        }
    }
}
