package io.tidemark.log.archive;

import io.tidemark.log.RemoteStatus;
import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.StorageException;
import io.tidemark.log.WriterFencedException;
import io.tidemark.log.archive.remote.RemoteAccess;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.archive.remote.StoreThreads;
import io.tidemark.log.archive.upload.FullStore;
import io.tidemark.log.archive.upload.LocalState;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.core.Archive;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.runtime.Job;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import io.tidemark.log.state.LogStatus;
import io.tidemark.log.state.RemoteRange;
import io.tidemark.log.write.LogFlusher;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Connects a standalone log to its archive, and uploads in the background until the log closes. Thread-safe. */
public final class LogArchive implements Archive {
    private static final long RETRY_MS_MIN = 20;
    private static final long RETRY_MS_MAX = 5_000;
    private static final long FIRST_REPLY_NS = 10_000_000_000L;

    private final LogContext context;
    private final LogStatus status;
    private final LogSegments segments;
    private final LogFlusher flusher;
    private final RemoteAccess access;
    private final UploadSource source;
    private final UploadProgress progress;
    private final ArchiveOwnership ownership;
    private final UploadRounds rounds;
    private final ArchiveAudit audit;
    private final ArchiveThreads threads;
    private final Object storeKey;
    private final String location;
    private volatile ArchiveThreads.@Nullable Turn turn;
    private volatile boolean isStopped;

    /** Owned by the step. */
    private long retryMs = RETRY_MS_MIN;

    /** Opens the configured store, without contacting it. */
    public LogArchive(
            OpenLog log, UUID topicId, @Nullable RemoteFile known, Path positionsDirectory, ArchiveThreads threads)
            throws IOException {
        final LogOwners owners = log.owners();
        context = owners.context();
        status = owners.status();
        segments = owners.segments();
        flusher = log.flusher();
        this.threads = threads;
        storeKey = StoreThreads.storeOf(log.config().remote());
        location = log.config().remote().location();
        final FileSystem fileSystem = context.files().fileSystem();
        access = new RemoteAccess(
                () -> log.config().remote(),
                fileSystem,
                LogFile.REMOTE_CACHE.in(context.files().directory()),
                threads.threads(),
                storeKey);
        source = new UploadSource(owners, log.reader(), positionsDirectory);
        progress = new UploadProgress(owners);
        ownership = new ArchiveOwnership(log, topicId, known, access, source);
        audit = new ArchiveAudit(segments, source, progress, access.reader().store());
        rounds = new UploadRounds(log, source, progress, ownership.claim(), access.pace(), audit.auditor());
    }

    /** See {@link ArchiveOwnership#connect}. */
    public void connect(boolean wasUsed) throws IOException {
        final Manifest.Stored claimed = ownership.connect(wasUsed);
        if (claimed != null) {
            rounds.begin(claimed);
        }
    }

    public ArchiveOwnership ownership() {
        return ownership;
    }

    /** Starts the uploads. */
    public void start() {
        access.retryBriefly();
        final WriterFencedException fence = ownership.fence();
        if (fence != null) {
            progress.failed(fence);
        }
        turn = threads.add(storeKey, progress, access.pace(), this::run, audit);
        wake();
    }

    private long run() {
        // A log that was fenced when it opened still asks where the archive ends.
        if (isStopped || (progress.isFenced() && ownership.isSettled())) {
            return Job.NEVER;
        }
        try {
            if (!ownership.isSettled()) {
                rounds.begin(rounds.withManifest(ownership::resume));
            }
            final long delayMs = rounds.step();
            retryMs = RETRY_MS_MIN;
            // The scheduler may extend a delay by an eighth, and cannot add a very long one to its time.
            return TimeUnit.MILLISECONDS.toNanos(Math.min(delayMs - delayMs / 8, TimeUnit.HOURS.toMillis(1)));
        } catch (final WriterFencedException e) {
            ownership.fenced(e);
            report(e);
            return Job.NEVER;
        } catch (final IOException | RuntimeException | Error e) {
            segments.remote().gate().stopWaiting();
            report(
                    e instanceof StorageException known
                            ? known
                            : RemoteAccess.failed("upload failed", access.store(), e));
            retryMs = Math.min(2 * retryMs, RETRY_MS_MAX);
            return TimeUnit.MILLISECONDS.toNanos(retryMs);
        }
    }

    private void report(StorageException failure) {
        if (!progress.isFenced()) {
            progress.failed(failure);
        }
    }

    @Override
    public void wake() {
        final ArchiveThreads.Turn started = turn;
        if (started != null) {
            started.wake();
        }
    }

    @Override
    public void maintain() {
        if (context.reserve().isLow()) {
            access.clearCache();
        }
        final RemoteRange remote = segments.remote();
        if ((segments.view().active().baseOffset() > remote.safeBelow() || remote.isCheckDue())
                && progress.isActive()) {
            wake();
        }
    }

    @Override
    public RemoteStatus status() {
        return progress.status();
    }

    @Override
    public void redirect(BiConsumer<Level, String> listener) {
        progress.redirect(listener);
    }

    @Override
    public long upload(Duration timeout, boolean endsAtFailure) throws InterruptedException {
        flusher.flush();
        final long ticket = progress.request(false);
        wake();
        final boolean isServed = progress.awaitRound(ticket, TimeUnit.NANOSECONDS.convert(timeout), endsAtFailure);
        final RemoteStatus now = status();
        if (isServed) {
            return now.remoteEndOffset();
        }
        status.requireOpen();
        final StorageException cause = now.error();
        if (cause instanceof WriterFencedException) {
            throw new WriterFencedException(String.valueOf(cause.getMessage()));
        }
        throw new RemoteStoreException(
                "the upload has not finished, and continues in the background: log=" + context.partition()
                        + ", remoteEndOffset=" + now.remoteEndOffset() + ", lagOffsets=" + now.lagOffsets() + "; "
                        + (cause == null ? "location=" + location : cause.getMessage()),
                cause);
    }

    @Override
    public void awaitFirstReply() {
        try {
            progress.awaitFirstReply(FIRST_REPLY_NS);
        } catch (final InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public boolean isStoreFull() {
        final StorageException error = status().error();
        return error != null && error.getCause() instanceof IOException cause && FullStore.isFull(cause);
    }

    @Override
    public void finish() {
        finish(List.of(this));
    }

    /** Like {@link #finish()}, for the archives of a store that closes, which upload together. */
    public static void finish(List<? extends @Nullable Archive> archives) {
        final Map<LogArchive, Long> tickets = new LinkedHashMap<>();
        for (final Archive each : archives) {
            if (each instanceof LogArchive archive && archive.hasLastUpload()) {
                tickets.put(archive, Objects.requireNonNull(archive.turn).requestLast());
            }
        }
        boolean isInterrupted = Thread.interrupted();
        try {
            for (final Map.Entry<LogArchive, Long> next : tickets.entrySet()) {
                Objects.requireNonNull(next.getKey().turn).awaitLast(next.getValue());
            }
        } catch (final InterruptedException e) {
            isInterrupted = true;
        }
        tickets.forEach(LogArchive::warnIfUnfinished);
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean hasLastUpload() {
        return turn != null && !isStopped && !progress.isClosing() && !status.isClosed() && !isUploaded();
    }

    private void warnIfUnfinished(long ticket) {
        if (!progress.isServed(ticket)) {
            progress.log(
                    Level.WARNING,
                    "the log closes before its upload has finished: location=" + location + ", remoteEndOffset="
                            + status().remoteEndOffset() + ", logEndOffset="
                            + segments.view().endOffset()
                            + (progress.isFenced() ? "; it is fenced" : "; its next open continues the upload"));
        }
    }

    private boolean isUploaded() {
        try {
            // Held appends are not in the log end yet.
            flusher.flush();
        } catch (final StorageException | IllegalStateException e) {
            // The close reports it.
        }
        final Manifest manifest = segments.remote().file().manifest();
        final LocalState state = source.state();
        return manifest.endOffset() == segments.view().endOffset()
                && manifest.startOffset() >= state.deletedBelow()
                && manifest.positions().equals(state.positions())
                && manifest.settings().equals(state.settings());
    }

    @Override
    public void stop() {
        isStopped = true;
        progress.close();
        segments.remote().gate().stopWaiting();
        access.abort();
        final ArchiveThreads.Turn started = turn;
        if (started != null) {
            started.cancel();
        }
        access.close();
    }
}
