package io.tidemark.log.archive.upload;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.archive.upload.Inspection.Depth;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Slowly checks the objects of a log's archive, and uploads again those that are missing or corrupt. It never changes
 * the manifest, so it can run beside the {@link Uploader}. Deterministic; one thread at a time takes steps, and any
 * may read the findings.
 *
 * <p>One pass for each {@link Depth} goes round the archive and collects <i>suspect</i> offsets. Each is then examined
 * between two reads of the manifest. If its object is needed and cannot be replaced, the offset is <i>lost</i>, and is
 * examined again from time to time.
 */
public final class Auditor {
    private static final long PAUSE_MS = 100;
    private static final long HOUR_MS = 3_600_000;
    private static final long DAY_MS = 24 * HOUR_MS;
    private static final long RECHECK_MS_MIN = 1_000;

    /** The daily allowances grow in proportion to an archive that is larger, so that a pass takes about 100 days. */
    private static final long SMALL_ARCHIVE_BYTES = 200 << 20;

    private static final int GROWTH_MAX = 512;

    /** The fractions of its multiples are spread evenly, however many are taken. */
    private static final double GOLDEN_RATIO = 0.6180339887498949;

    private final ObjectStore store;
    private final Supplier<BatchInput> log;
    private final Consumer<Entry> onRepaired;
    private final List<Pass> passes = List.of(
            new Pass(Depth.KEYS, new Pace(8 << 20, 2 << 20)),
            new Pass(Depth.INDEXES, new Pace(1 << 20, 256 << 10)),
            new Pass(Depth.BLOCKS, new Pace(16 << 20, 2 << 20)));
    private final Pace rechecks = new Pace(4 << 20, 1 << 20);
    // An offset is added to the lost ones before it leaves the suspects, so readers take the suspects first.
    private volatile OffsetRanges suspects = OffsetRanges.NONE;
    private volatile OffsetRanges lost = OffsetRanges.NONE;
    private volatile String firstLostKey = "";
    private volatile @Nullable Entry toReplace;

    /** What the store has under {@link Audit#LOST_KEY}; null until that is read. */
    private @Nullable OffsetRanges saved;

    private long recheckFrom;
    private long recheckMs = RECHECK_MS_MIN;

    /** Limits downloads to a burst after the open, and then to a daily allowance. */
    private static final class Pace {
        final long burstBytes;
        final long dailyBytes;
        long leftBytes;
        long dueMs = Long.MIN_VALUE;

        Pace(long burstBytes, long dailyBytes) {
            this.burstBytes = burstBytes;
            this.dailyBytes = dailyBytes;
            leftBytes = burstBytes;
        }

        void spend(long bytes, Manifest manifest, long nowMs) {
            final double growth = Math.min(
                    GROWTH_MAX, Math.max(1, (double) manifest.contents().bytes() / SMALL_ARCHIVE_BYTES));
            dueMs = nowMs + (leftBytes > 0 ? PAUSE_MS : (long) (bytes / growth * DAY_MS / dailyBytes));
            leftBytes -= bytes;
        }
    }

    /** Goes from an offset to the end that the archive had then, and from its start back to that offset. */
    private final class Pass {
        final Depth depth;
        final Pace pace;
        OffsetRanges left = OffsetRanges.NONE;
        long offset;
        long begunMs;

        Pass(Depth depth, Pace pace) {
            this.depth = depth;
            this.pace = pace;
        }

        void step(Manifest manifest, long start, long nowMs) throws IOException {
            if (left.isEmpty()) {
                left = OffsetRanges.NONE.with(start, manifest.endOffset());
                // Each open raises the generation and so begins elsewhere, which needs no stored position.
                final double place = manifest.writer().generation() * GOLDEN_RATIO % 1;
                offset = start + (long) (place * left.count());
                begunMs = nowMs;
            }
            left = left.from(start);
            final Inspection inspection = new Inspection(store, manifest);
            if (!left.isEmpty()) {
                final OffsetRanges.Range range = (offset < left.end() ? left.from(offset) : left).first();
                long reached = range.from();
                while (reached < range.next() && !inspection.isSpent()) {
                    reached = inspection.advance(depth, reached);
                }
                suspect(inspection.suspects());
                left = left.without(range.from(), reached);
                offset = reached;
            }
            pace.spend(inspection.costBytes(), manifest, nowMs);
            if (left.isEmpty()) {
                pace.leftBytes = 0;
                pace.dueMs = Math.max(pace.dueMs, begunMs + HOUR_MS);
            } else if (!inspection.isSpent() && pace.leftBytes > 0) {
                // It has reached the end. Short runs would otherwise seldom see the start.
                pace.dueMs = nowMs;
            }
        }
    }

    /** {@code onRepaired} receives each object that was uploaded again. */
    public Auditor(ObjectStore store, Supplier<BatchInput> log, Consumer<Entry> onRepaired) {
        this.store = store;
        this.log = log;
        this.onRepaired = onRepaired;
    }

    public OffsetRanges lost() {
        return lost;
    }

    public String firstLostKey() {
        return firstLostKey;
    }

    /** Returns the first offset from one on whose object may be corrupt, or {@link Long#MAX_VALUE}. */
    public long firstInDoubt(long offset) {
        return Math.min(suspects.ceiling(offset), lost.ceiling(offset));
    }

    /** Returns, once, a lost object or page whose records the disk has; see {@link Uploader#replace}. */
    public @Nullable Entry takeReplacement() {
        final Entry taken = toReplace;
        if (taken != null) {
            toReplace = null;
        }
        return taken;
    }

    /**
     * Takes a step if one is due, and returns the milliseconds until the next.
     *
     * @param manifest the last one that this run has written
     */
    public long step(Manifest manifest, LocalState local) throws IOException {
        final long nowMs = local.storeMs();
        final long start = Math.max(manifest.startOffset(), local.deletedBelow());
        if (saved == null) {
            saved = Audit.readLost(store);
            suspect(saved);
        }
        clear(0, start);
        final Pass next = nextPass();
        if (!suspects.isEmpty()) {
            examine(suspects, manifest, local);
            recheckFrom = 0;
            recheckMs = RECHECK_MS_MIN;
            rechecks.dueMs = nowMs + recheckMs;
        } else if (!lost.isEmpty() && nowMs >= rechecks.dueMs) {
            recheck(manifest, local);
        } else if (nowMs >= next.pace.dueMs) {
            // A pass that keeps failing must not keep the others from their turn.
            next.pace.dueMs = nowMs;
            next.step(manifest, start, nowMs);
        }
        if (!suspects.isEmpty()) {
            return PAUSE_MS;
        }
        if (!lost.equals(saved)) {
            save();
        }
        final long dueMs = Math.min(nextPass().pace.dueMs, lost.isEmpty() ? Long.MAX_VALUE : rechecks.dueMs);
        return dueMs <= nowMs ? 0 : dueMs - nowMs;
    }

    private Pass nextPass() {
        return Collections.min(passes, Comparator.comparingLong(pass -> pass.pace.dueMs));
    }

    private void suspect(OffsetRanges found) {
        OffsetRanges added = found;
        for (final OffsetRanges.Range known : lost.ranges()) {
            added = added.without(known.from(), known.next());
        }
        suspects = added;
    }

    private void save() {
        try {
            Audit.writeLost(store, lost);
            saved = lost;
        } catch (final IOException e) {
            // The next step tries again. The status has the offsets meanwhile.
        }
    }

    /** Looks for objects that were put back. Once it finds one, it hurries through the others. */
    private void recheck(Manifest manifest, LocalState local) throws IOException {
        final OffsetRanges before = lost;
        final long costBytes = examine(recheckFrom < before.end() ? before.from(recheckFrom) : before, manifest, local);
        if (lost.count() < before.count()) {
            rechecks.leftBytes = rechecks.burstBytes;
            recheckMs = RECHECK_MS_MIN;
        }
        rechecks.spend(costBytes, manifest, local.storeMs());
        if (recheckFrom >= before.end()) {
            recheckFrom = 0;
            rechecks.dueMs = Math.max(rechecks.dueMs, local.storeMs() + recheckMs);
            recheckMs = Math.min(HOUR_MS, 2 * recheckMs);
        }
    }

    /** Decides about the first of some offsets, and moves {@link #recheckFrom} past them. Returns what that cost. */
    private long examine(OffsetRanges offsets, Manifest known, LocalState local) throws IOException {
        // Without the manifest, a missing object may mean that the store is not mounted.
        final Manifest manifest = Audit.currentManifest(store, known.writer());
        final Inspection inspection = new Inspection(store, manifest);
        final long start = Math.max(manifest.startOffset(), local.deletedBelow());
        final List<DamagedObjectException> failed = new ArrayList<>();
        clear(0, start);
        OffsetRanges left = offsets.from(start);
        while (!left.isEmpty() && !inspection.isSpent()) {
            final long offset = left.first().from();
            try {
                recheckFrom = verifyOrRepair(inspection, offset, local);
                clear(offset, recheckFrom);
            } catch (final DamagedObjectException e) {
                failed.add(e);
                recheckFrom = e.nextOffset();
            }
            left = left.from(recheckFrom);
        }
        final Manifest later = failed.isEmpty() ? manifest : Audit.currentManifest(store, known.writer());
        failed.removeIf(e -> !inspection.isConfirmedBy(later, e.nextOffset() - 1));
        failed.forEach(e -> lose(e, start));
        failed.stream()
                .map(DamagedObjectException::entry)
                .filter(entry -> manifest.compacts() || local.startOffset() <= Math.max(start, entry.baseOffset()))
                .findFirst()
                .ifPresent(entry -> toReplace = entry);
        return inspection.costBytes() + 2L * manifest.encode().length();
    }

    private long verifyOrRepair(Inspection inspection, long offset, LocalState local) throws IOException {
        try {
            return inspection.verify(offset);
        } catch (final DamagedObjectException e) {
            // Throws again if a page is the cause.
            final Entry entry = inspection.find(offset);
            // The log reads the other blocks from the archive if the disk lacks them.
            if (entry == null || e.fromOffset() < local.startOffset() || !uploadAgain(entry)) {
                throw e;
            }
            final long next = inspection.verify(offset);
            onRepaired.accept(entry);
            return next;
        }
    }

    private boolean uploadAgain(Entry entry) {
        try {
            return ObjectStream.uploadAgain(store, log, entry);
        } catch (final IOException | CorruptLogException | OffsetOutOfRangeException e) {
            // The offsets count as lost until a later attempt succeeds.
            return false;
        }
    }

    private void clear(long from, long next) {
        suspects = suspects.without(from, next);
        lost = lost.without(from, next);
    }

    private void lose(DamagedObjectException damage, long start) {
        final long from = Math.max(start, damage.fromOffset());
        if (from <= lost.ceiling(0)) {
            firstLostKey = damage.entry().key();
        }
        lost = lost.with(from, damage.nextOffset());
        suspects = suspects.without(from, damage.nextOffset());
    }
}
