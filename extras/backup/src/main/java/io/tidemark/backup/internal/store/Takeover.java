package io.tidemark.backup.internal.store;

import io.tidemark.log.OnCorruption;
import io.tidemark.log.RemoteLog;
import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.RemoteSummary;
import io.tidemark.log.archive.upload.FullStore;
import io.tidemark.log.archive.upload.Manifest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Restores a journal into a writer's empty directory, which fences the previous writer. */
final class Takeover {
    private static final Logger LOG = LoggerFactory.getLogger(Takeover.class);

    private Takeover() {}

    /**
     * Returns null if the journal does not exist yet.
     *
     * @param grace the new writer's grace period. The claim stores it, or the log would warn that its settings change
     */
    static @Nullable RemoteSummary run(JournalStore objects, Path directory, long nowMs, Duration grace) {
        try {
            final String problem = Journal.substituteUnreadableManifest(objects);
            final Manifest.Stored found = Manifest.read(objects.retrying());
            if (found == null) {
                return null;
            }
            if (problem == null) {
                // An archive's clock stands still between a writer and the next. A nightly job that runs for ten
                // seconds would need 24 years for a grace period of a day, and would delete nothing until then.
                final Manifest aged = found.manifest().agedUntil(nowMs);
                objects.substitute(found.version(), aged.withGracePeriodMs(grace.toMillis()));
            }
            final RemoteSummary restored = restore(objects, directory);
            if (problem != null) {
                LOG.warn("{}; it was written again from the objects that remain, with their restore points", problem);
            }
            return restored;
        } catch (IOException e) {
            throw StoreErrors.failed("written", objects.location(), e);
        } finally {
            objects.endSubstitution();
        }
    }

    private static RemoteSummary restore(JournalStore objects, Path directory) throws IOException {
        try (RemoteLog archive = RemoteLog.open(objects).onCorruption(OnCorruption.SALVAGE)) {
            try {
                return archive.restore(directory);
            } catch (RemoteStoreException e) {
                // A running log frees space by itself, but the claim comes before it runs.
                if (!(e.getCause() instanceof IOException cause)
                        || !FullStore.isFull(cause)
                        || !FullStore.endGracePeriod(objects.retrying())) {
                    throw e;
                }
                LOG.warn(
                        "the backup's store is full, so replaced and expired objects were deleted early: location={};"
                                + " give the store more space",
                        objects.location());
                return archive.restore(directory);
            }
        }
    }
}
