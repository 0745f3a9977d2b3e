package io.tidemark.log.archive.upload;

import io.tidemark.log.io.ObjectStore;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the manifest for one run, and sweeps what that drops. Every write is conditional. One whose result is
 * unknown is settled before another is made. Deterministic, and not thread-safe.
 */
final class ManifestWriter {
    private static final long FULL_SWEEP_MS = 24 * 3_600_000L;
    private static final long WARNING_MS = 3_600_000;
    private static final int ATTEMPTS_MAX = 5;

    private final ObjectStore store;
    private final EntryTree tree;
    private final GracePeriod grace;
    private final Sweep sweep;
    private final Drafts uploads;

    /** The objects of a merge or a rewrite. */
    private final Drafts copies;

    private Manifest manifest;
    private String version;
    private @Nullable Manifest unsettled;

    /** A write that {@link #unsettled} has replaced, and that may still arrive. */
    private @Nullable Manifest withdrawn;

    /** The lowest counter of an object that had no manifest when the unsettled write began. */
    private long unsettledFrom;

    private long objectsNamed;
    private long losses;
    private long expiredBelow;
    private @Nullable String warning;

    // By the archive's clock.
    private long nowMs;
    private long sweptDay;
    private long warnAtMs;

    ManifestWriter(ObjectStore store, EntryTree tree, Manifest.Stored claimed) {
        this.store = store;
        this.tree = tree;
        manifest = claimed.manifest();
        version = claimed.version();
        nowMs = manifest.clock().archiveMs();
        sweptDay = nowMs / FULL_SWEEP_MS;
        grace = new GracePeriod(store);
        sweep = new Sweep(store, tree, grace);
        // The counter shows the next run which objects were copies.
        uploads = new Drafts(store, manifest.writer(), () -> 2 * objectsNamed++);
        copies = new Drafts(store, manifest.writer(), () -> 2 * objectsNamed++ + 1);
        if (claimed.hasCutGrace()) {
            warning = FullStore.warning(store);
        }
        sweep.requestAfterClaim(manifest);
    }

    /** Returns the last manifest that the store is known to have had. */
    Manifest manifest() {
        return manifest;
    }

    Sweep sweep() {
        return sweep;
    }

    Drafts uploads() {
        return uploads;
    }

    Drafts copies() {
        return copies;
    }

    /** Counts the changes that were given up because the store had lost their objects. */
    long losses() {
        return losses;
    }

    boolean isSettled() {
        return unsettled == null;
    }

    /** Sets the archive's clock for a step. */
    void begin(LocalState local) {
        nowMs = manifest.clock().archiveMs()
                + Math.max(0, local.storeMs() - manifest.clock().storeMs());
    }

    long nowMs() {
        return nowMs;
    }

    /**
     * Returns the start that retention allows, which every later write then has.
     *
     * @param waitingBytes records that count for the size of the log, although the archive does not have them yet
     */
    long expire(LocalState local, long waitingBytes) throws IOException {
        expiredBelow = new Expiry(tree, local, nowMs, expiredBelow, waitingBytes)
                .apply(manifest.contents())
                .startOffset();
        return expiredBelow;
    }

    /** Stores the settings, the positions and what retention drops. Returns false if none has changed. */
    boolean refresh(LocalState local) throws IOException {
        settle();
        return write(manifest.contents(), local, () -> {});
    }

    /**
     * Like {@link #refresh}, with contents that were derived from the settled manifest.
     *
     * @param onSent runs when the store may get the write, which is then repeated until it is settled
     */
    boolean write(Manifest.Contents contents, LocalState local, Runnable onSent) throws IOException {
        final Manifest.Contents kept =
                Expiry.dated(manifest, new Expiry(tree, local, nowMs, expiredBelow, 0).apply(contents), local);
        final Map<String, Long> positions = local.positionsUpTo(kept.endOffset(), manifest);
        if (kept.equals(manifest.contents())
                && positions.equals(manifest.positions())
                && local.settings().equals(manifest.settings())) {
            onSent.run();
            return false;
        }
        if (!Audit.hasNew(store, kept.entries(), manifest.contents().entries())) {
            losses++;
            uploads.discard();
            throw new IOException("an object that was just written is not in the store");
        }
        unsettledFrom = Math.min(2 * objectsNamed, draftsFrom());
        onSent.run();
        unsettled = new Manifest(
                manifest.sequence() + 1,
                manifest.writer(),
                new Manifest.Clock(nowMs, local.storeMs(), local.wallMs()),
                kept,
                local.settings(),
                positions);
        if (!tryWrite(unsettled)) {
            settle();
        }
        return true;
    }

    private long draftsFrom() {
        return Math.min(uploads.firstCounter(), copies.firstCounter());
    }

    private boolean tryWrite(Manifest next) throws IOException {
        try {
            grace.save(manifest, next, unsettledFrom, nowMs);
        } catch (final IOException e) {
            if (!FullStore.isFull(e) || grace.oldest() != null) {
                throw e;
            }
            grace.skip(manifest, next, nowMs);
            warnOfFullStore();
        }
        final String written = next.replace(store, version);
        if (written != null) {
            adopt(next, written);
        }
        return written != null;
    }

    private void adopt(Manifest next, String nextVersion) {
        if (!grace.holdsAny() && manifest.firstChange(next) < manifest.endOffset()) {
            sweep.requestBetween(manifest, next);
        } else if (!grace.holdsAny() && next.startOffset() > manifest.startOffset()) {
            sweep.request(Long.MAX_VALUE, 0);
        }
        manifest = next;
        version = nextVersion;
        unsettled = null;
        withdrawn = null;
    }

    /** Repeats a write until the store has it. A request that arrives late then fails its condition. */
    void settle() throws IOException {
        for (int attempt = 0; unsettled != null; attempt++) {
            if (attempt == ATTEMPTS_MAX) {
                throw new IOException("the store rejects a conditional write whose condition holds");
            }
            readBack();
            if (unsettled == null) {
                return;
            }
            if (!Audit.hasNew(
                    store, unsettled.contents().entries(), manifest.contents().entries())) {
                // The objects went elsewhere, such as below a mount point. A write that changes nothing takes its turn.
                withdrawn = unsettled;
                unsettled = new Manifest(
                        unsettled.sequence(),
                        manifest.writer(),
                        unsettled.clock(),
                        manifest.contents(),
                        manifest.settings(),
                        manifest.positions());
                losses++;
                sweep.request(0, Long.MAX_VALUE);
            }
            tryWrite(unsettled);
        }
    }

    /** Checks that this is still the writer, and learns whether an unsettled write has arrived. Writes nothing. */
    void readBack() throws IOException {
        final Manifest.Stored found = MissingManifest.require(store, Manifest.read(store));
        if (found.manifest().equals(unsettled) || found.manifest().equals(withdrawn)) {
            adopt(found.manifest(), found.version());
            return;
        }
        if (!found.manifest().equals(manifest)) {
            final boolean isReplaced = found.manifest().writer().equals(manifest.writer())
                    || found.manifest().sequence() < manifest.sequence();
            throw isReplaced
                    ? FencedException.rolledBack(store)
                    : FencedException.whileRunning(store, "another process has taken over the archive");
        }
        version = found.version();
    }

    /** Does one step of the sweep, which needs no write to succeed. Returns false if none is due. */
    boolean sweepStep() throws IOException {
        if (nowMs / FULL_SWEEP_MS > sweptDay) {
            sweptDay = nowMs / FULL_SWEEP_MS;
            sweep.request(0, Long.MAX_VALUE);
        }
        if (!sweep.isDue(nowMs)) {
            return false;
        }
        readBack();
        sweep.step(needed(), nowMs);
        return true;
    }

    Sweep.Needed needed() {
        return new Sweep.Needed(
                Stream.of(manifest, unsettled, withdrawn)
                        .filter(Objects::nonNull)
                        .toList(),
                draftsFrom());
    }

    void warnOfFullStore() {
        if (nowMs >= warnAtMs) {
            warnAtMs = nowMs + WARNING_MS;
            warning = FullStore.warning(store);
        }
    }

    @Nullable
    String takeWarning() {
        final String taken = warning;
        warning = null;
        return taken;
    }
}
