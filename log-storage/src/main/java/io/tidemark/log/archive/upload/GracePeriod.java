package io.tidemark.log.archive.upload;

import io.tidemark.log.checkpoint.SettingsFile;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Implements the grace period by saving manifests before they are replaced. Deterministic, and not thread-safe.
 *
 * <p>An object that any later manifest names is either named by the oldest saved manifest or was written after it, so
 * the {@link Sweep} needs only that one. Time is divided into windows. The first write of a window that drops an object
 * saves the manifest until a grace period after the window's end, which covers the other writes of that window too.
 */
final class GracePeriod {
    private static final int WINDOWS_IN_GRACE = 24;
    private static final long WINDOW_MS_MAX = 3_600_000;

    /** A change of positions alone saves the manifest once in this time on average, and in bursts of a few. */
    private static final long POSITIONS_MS = 300_000;

    private static final int POSITIONS_BURST = 8;
    private static final int KEYS_MAX = 32;

    private final ObjectStore store;

    /** The end of the last window for which this run has saved a manifest. */
    private long coveredUntilMs = Long.MIN_VALUE;

    private long savedSequence = -1;
    private long savedUntilMs;
    private long positionsAtMs = Long.MIN_VALUE;

    /** When the oldest saved manifest expires. It is unknown at first. */
    private long dueMs = Long.MIN_VALUE;

    /** The last put that failed, and may have arrived. */
    private @Nullable SavedManifest unconfirmed;

    /** The last deletion. A store that ignores it must not make the sweep repeat it without a pause. */
    private @Nullable String deletedKey;

    GracePeriod(ObjectStore store) {
        this.store = store;
    }

    /** A write that shortens the period does not shorten it for what the earlier manifest names. */
    private static long graceMs(Map<String, String> before, Map<String, String> after) {
        return Math.max(SettingsFile.gracePeriodMs(before), SettingsFile.gracePeriodMs(after));
    }

    private static long windowEndMs(long nowMs, long graceMs) {
        final long windowMs = Math.max(1, Math.min(WINDOW_MS_MAX, graceMs / WINDOWS_IN_GRACE));
        return (nowMs / windowMs + 1) * windowMs;
    }

    private static long expiryMs(long nowMs, long graceMs) {
        return windowEndMs(nowMs, graceMs) + Math.min(graceMs, Long.MAX_VALUE / 2);
    }

    private static long wallMs(Manifest replaced, Manifest next) {
        return Math.max(0, Math.max(replaced.clock().wallMs(), next.clock().wallMs()));
    }

    /**
     * Saves a manifest, if necessary, before each attempt to replace it.
     *
     * @param newFrom no manifest up to {@code replaced} names an object of this run from this counter on, and later
     *     ones name no other new object
     */
    void save(Manifest replaced, Manifest next, long newFrom, long nowMs) throws IOException {
        final long graceMs = graceMs(replaced.settings(), next.settings());
        if (graceMs == 0 || (savedSequence == replaced.sequence() && nowMs < savedUntilMs)) {
            return;
        }
        final boolean isNeeded = replaced.startOffset() != next.startOffset()
                || !replaced.contents().drops().equals(next.contents().drops())
                || !replaced.settings().equals(next.settings())
                || (nowMs >= coveredUntilMs && replaced.firstChange(next) < replaced.endOffset());
        if (!isNeeded && (nowMs < positionsAtMs || replaced.positions().equals(next.positions()))) {
            return;
        }
        final long expiryMs = expiryMs(nowMs, graceMs);
        if (unconfirmed == null || unconfirmed.sequence() != replaced.sequence() || unconfirmed.expiryMs() < expiryMs) {
            unconfirmed = new SavedManifest(
                    replaced.sequence(),
                    replaced.endOffset(),
                    replaced.writer().generation(),
                    newFrom,
                    expiryMs,
                    wallMs(replaced, next));
        }
        dueMs = Math.min(dueMs, expiryMs);
        replaced.save(store, unconfirmed);
        unconfirmed = null;
        skip(replaced, next, nowMs);
        coveredUntilMs = savedUntilMs;
        if (!isNeeded) {
            positionsAtMs = Math.max(positionsAtMs, nowMs - POSITIONS_BURST * POSITIONS_MS) + POSITIONS_MS;
        }
    }

    /** Lets a manifest be replaced in this window without saving it. */
    void skip(Manifest replaced, Manifest next, long nowMs) {
        savedSequence = replaced.sequence();
        savedUntilMs = windowEndMs(nowMs, graceMs(replaced.settings(), next.settings()));
    }

    /**
     * Saves a manifest before a claim replaces its settings or contents. Older contents may name objects that the saved
     * manifests omit, so a second copy, which sorts before all others, then suspends the sweep for the grace period.
     */
    static void saveBeforeClaim(ObjectStore store, Manifest replaced, Manifest next) throws IOException {
        final long graceMs = graceMs(replaced.settings(), next.settings());
        final boolean isRewound = !replaced.contents().equals(next.contents());
        if (graceMs == 0 || (!isRewound && replaced.settings().equals(next.settings()))) {
            return;
        }
        final long generation = isRewound ? 0 : replaced.writer().generation();
        final long expiryMs = expiryMs(next.clock().archiveMs(), graceMs);
        for (final long sequence : isRewound ? List.of(0L, replaced.sequence()) : List.of(replaced.sequence())) {
            replaced.save(
                    store,
                    new SavedManifest(sequence, replaced.endOffset(), generation, 0, expiryMs, wallMs(replaced, next)));
        }
    }

    /** Whether a saved manifest is known to exist. Its expiry then starts a sweep. */
    boolean holdsAny() {
        return dueMs != Long.MIN_VALUE && dueMs != Long.MAX_VALUE;
    }

    /** Whether a saved manifest may have expired. */
    boolean isDue(long nowMs) {
        return nowMs >= dueMs;
    }

    /** Returns the oldest saved manifest, and deletes the temporary files of a directory that sort before it. */
    @Nullable
    SavedManifest oldest() throws IOException {
        String after = "";
        for (List<String> keys = store.list(SavedManifest.PREFIX, after, 1);
                !keys.isEmpty();
                keys = store.list(SavedManifest.PREFIX, after, 1)) {
            after = keys.get(0);
            final SavedManifest saved = SavedManifest.parse(after);
            final boolean isUndeleted = after.equals(deletedKey);
            deletedKey = null;
            if (isUndeleted) {
                throw new IOException("the store still lists an object that it has deleted: key=" + after);
            } else if (saved != null) {
                dueMs = saved.expiryMs();
                return saved;
            }
            if (SavedManifest.isTemporary(after)) {
                store.delete(after);
            }
        }
        dueMs = Long.MAX_VALUE;
        coveredUntilMs = Long.MIN_VALUE;
        return null;
    }

    void deleteOldest(SavedManifest oldest) throws IOException {
        dueMs = Long.MIN_VALUE;
        store.delete(oldest.key());
        deletedKey = oldest.key();
    }

    /** Deletes some expired manifests that follow the one that was just deleted, and precede the current one. */
    void deleteExpiredAfter(SavedManifest oldest, Manifest current, long nowMs) throws IOException {
        for (final String key : store.list(SavedManifest.PREFIX, oldest.key(), KEYS_MAX)) {
            final SavedManifest saved = SavedManifest.parse(key);
            if (saved == null || saved.expiryMs() > nowMs || !saved.precedes(current)) {
                return;
            }
            store.delete(key);
        }
    }
}
