package io.tidemark.log.archive.upload;

import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Frees space in a full store. It first deletes garbage, then what is in its grace period, from the oldest, and then
 * what retention allows. Each of these also works if no write succeeds. A compacted log then replaces its objects with
 * smaller ones, as far as those fit beside the old ones. Deterministic, and not thread-safe.
 */
public final class FullStore {
    /** How often one step frees space and tries again. */
    static final int ATTEMPTS_MAX = 100;

    /** An application's own store may pass the operating system's error on. A quota of requests is an outage. */
    private static final Pattern NO_SPACE =
            Pattern.compile("No space left on device|Dis[ck] quota exceeded|not enough space on the disk");

    private static final int CAUSES_MAX = 8;
    private static final int SAVED_MAX = 10_000;
    private static final long SEARCH_MS = 3_600_000;

    /** What a measure has achieved. */
    enum Result {
        FREED,
        /** A rewrite has taken a step, and needs a new state of the log for the next. */
        ADVANCED,
        NOTHING
    }

    private final ManifestWriter writer;
    private final Sweep sweep;
    private final Replacement replacement;
    private long searchAtMs;

    FullStore(ManifestWriter writer, Replacement replacement) {
        this.writer = writer;
        this.replacement = replacement;
        sweep = writer.sweep();
    }

    /** Whether deleting objects may help against a failure. */
    public static boolean isFull(IOException failure) {
        Throwable cause = failure;
        for (int i = 0; cause != null && i < CAUSES_MAX; i++, cause = cause.getCause()) {
            if (cause instanceof NoSpaceException noSpace) {
                return !noSpace.isLimit();
            }
            if (NO_SPACE.matcher(String.valueOf(cause.getMessage())).find()) {
                return true;
            }
        }
        return false;
    }

    /** Returns the failure to report when nothing more can be freed. */
    static IOException withAdvice(IOException failure, Manifest manifest) {
        if (!isFull(failure)) {
            return failure;
        }
        final String remedy = manifest.compacts()
                ? "give the store more space, because compaction frees an object only after its copy is uploaded"
                : "give the store more space, lower the retention or call deleteRecordsBefore";
        return new NoSpaceException(
                failure.getMessage() + "; the store of the archive is full: archiveBytes="
                        + manifest.contents().bytes() + "; " + remedy
                        + "; or close the log, and open it with an empty location that has more room",
                failure);
    }

    static String warning(ObjectStore store) {
        return "the store of the archive is full, so deleted records are removed before their grace period ends,"
                + " from the oldest: location=" + store.location();
    }

    /**
     * Ends the grace period of everything that the archive has dropped, so that a takeover finds room. A writer may be
     * running, so the objects that it may yet name stay. Returns false if nothing was in its grace period.
     */
    public static boolean endGracePeriod(ObjectStore store) throws IOException {
        final Manifest manifest = Audit.currentManifest(store);
        final Sweep sweep = new Sweep(store, new EntryTree(store), new GracePeriod(store));
        if (!sweep.cutShort(SAVED_MAX)) {
            return false;
        }
        sweep.finish(new Sweep.Needed(List.of(manifest), 0), manifest.clock().archiveMs());
        return true;
    }

    /** Deletes garbage, or else some saved manifests with their objects. Returns false if there is neither. */
    boolean deleteUnnamed(int savedCount) throws IOException {
        writer.readBack();
        if (writer.nowMs() >= searchAtMs) {
            searchAtMs = writer.nowMs() + SEARCH_MS;
            sweep.request(0, Long.MAX_VALUE);
        }
        return replacement.pauseMerges() || sweep.finish(writer.needed(), writer.nowMs()) || cutShort(savedCount);
    }

    private boolean cutShort(int savedCount) throws IOException {
        if (!sweep.cutShort(savedCount)) {
            return false;
        }
        writer.warnOfFullStore();
        sweep.finish(writer.needed(), writer.nowMs());
        return true;
    }

    /** Drops what retention or compaction allows. Records that wait for their upload count for the size of the log. */
    Result drop(LocalState local, long waitingBytes) throws IOException {
        final long startOffset = writer.expire(local, waitingBytes);
        try {
            if (startOffset > writer.manifest().startOffset()) {
                writer.refresh(local);
                return Result.FREED;
            }
            return writer.manifest().compacts() && replacement.rewriteForRoom(local) ? Result.ADVANCED : Result.NOTHING;
        } catch (final IOException e) {
            if (!isFull(e)) {
                throw e;
            }
            // Not even this fits. The objects that retention has given up go first, and a later write omits them.
            return cutShort(1)
                            || sweep.deleteBelow(
                                    startOffset, writer.manifest().writer().generation())
                    ? Result.FREED
                    : Result.NOTHING;
        }
    }

    /**
     * Writes the claim of the log that has written the manifest, after freeing space for it if necessary. An earlier
     * run may still be writing, so its objects stay unless they are below the start.
     *
     * @return null if the condition has failed
     */
    static Manifest.@Nullable Stored claim(ObjectStore store, Manifest.Stored found, Manifest next, LocalState local)
            throws IOException {
        final EntryTree tree = new EntryTree(store);
        final Sweep sweep = new Sweep(store, tree, new GracePeriod(store));
        final long nowMs = next.clock().archiveMs();
        boolean hasCutGrace = false;
        for (int attempt = 0; ; attempt++) {
            try {
                final String version = next.replace(store, found.version());
                return version == null ? null : new Manifest.Stored(next, version, hasCutGrace);
            } catch (final IOException e) {
                if (!isFull(e) || attempt == ATTEMPTS_MAX) {
                    throw e;
                } else if (sweep.cutShort(1)) {
                    hasCutGrace = true;
                    sweep.finish(new Sweep.Needed(List.of(found.manifest()), 0), nowMs);
                } else if (!sweep.deleteBelow(
                        new Expiry(tree, local, nowMs, 0, 0)
                                .apply(next.contents())
                                .startOffset(),
                        found.manifest().writer().generation())) {
                    throw withAdvice(e, found.manifest());
                }
            }
        }
    }
}
