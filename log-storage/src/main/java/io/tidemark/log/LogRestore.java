package io.tidemark.log;

import io.tidemark.log.archive.remote.Home;
import io.tidemark.log.archive.remote.RemoteAccess;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.archive.upload.Claim;
import io.tidemark.log.archive.upload.DamagedObjectException;
import io.tidemark.log.archive.upload.Manifest;
import io.tidemark.log.archive.upload.RestoreCheck;
import io.tidemark.log.archive.upload.Standing;
import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.checkpoint.SettingsFile;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.format.LostBatch;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.recovery.UnfinishedDirectory;
import io.tidemark.log.state.StoreClock;
import io.tidemark.log.store.ArchiveOpening;
import io.tidemark.log.store.DirectoryLayout;
import io.tidemark.log.store.LogDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds a log from an archive. A marker in the log's directory keeps it from being opened until everything is durable,
 * and lets a later attempt start over. Single use, one thread.
 */
final class LogRestore {
    private static final LogConfig KEEP_ALL =
            LogConfig.builder().cleanupPolicy(CleanupPolicy.NONE).build();

    private final LogStore store;
    private final TopicPartition partition;
    private final RemoteAccess access;
    private final String location;
    private final RemoteLog.Progress progress;
    private final FileSystem fileSystem;
    private final Path directory;
    private final PositionsFile positions;
    private final boolean salvages;
    private long verifiedBytes;
    private long lostOffsets;

    LogRestore(
            LogStore store,
            TopicPartition partition,
            RemoteAccess access,
            String location,
            RemoteLog.Progress progress,
            OnCorruption onCorruption) {
        this.store = store;
        this.partition = partition;
        this.access = access;
        this.location = location;
        this.progress = progress;
        salvages = onCorruption == OnCorruption.SALVAGE;
        fileSystem = store.fileSystem();
        directory = store.directoryOf(partition);
        positions = new PositionsFile(fileSystem, DirectoryLayout.positionsOf(partition, directory));
    }

    /**
     * Makes the log the writer of the archive. Downloads the records of a compacted log, and checks those of another.
     *
     * @param willCompact whether the log is about to become a compacted one
     */
    RemoteSummary takeOver(Manifest seen, boolean willCompact) {
        ArchiveOpening.requireOutside(location, directory.resolveSibling(""));
        try {
            requireUnused();
            // These come first, so that a corrupt archive does not fence a log that may be intact.
            if (!willCompact && !seen.compacts()) {
                check(seen);
            }
            final Manifest manifest;
            try (Log log = begin()) {
                downloadIfCompacted(log, seen, willCompact);
                manifest = claim(log);
                if (!manifest.contents().equals(seen.contents()) || manifest.compacts() != seen.compacts()) {
                    downloadIfCompacted(log, manifest, willCompact);
                }
            }
            store.recordFeature(LogFeature.ARCHIVE);
            new RemoteFile(location, 0, manifest, Home.of(fileSystem, directory).closed(true), Standing.OWNER)
                    .write(fileSystem, directory);
            final RemoteSummary restored = summaryOf(location, manifest, null, verifiedBytes, lostOffsets);
            finish(
                    restored,
                    SettingsFile.apply(manifest.settings(), LogConfig.builder())
                            .remote(location)
                            .build());
            return restored;
        } catch (final IOException e) {
            throw LogDirectories.failed("log cannot be restored", directory, e);
        }
    }

    private void check(Manifest manifest) {
        final ByteMeter meter = new ByteMeter(progress, manifest.contents().bytes());
        final RestoreCheck check =
                access.read(objects -> RestoreCheck.run(objects, manifest, bytes -> meter.add((int) bytes)));
        verifiedBytes = check.verifiedBytes();
        lostOffsets = check.lost().count();
        if (check.first() == null) {
            return;
        }
        final String problem = check.first().problem() + ", lostOffsets=" + lostOffsets + ", lostBelowOffset="
                + check.lost().end();
        if (!salvages) {
            throw new CorruptLogException(
                    problem + "; nothing was restored, and no log was fenced; put the objects back, restore the log"
                            + " without them with 'tidemark remote restore --accept-loss' or onCorruption(SALVAGE),"
                            + " or copy the intact records with 'tidemark remote restore --salvage'",
                    check.first());
        }
        Warnings.ofLog(problem + "; the restored log fails to read those records: directory=" + directory);
    }

    private void downloadIfCompacted(Log log, Manifest manifest, boolean willCompact) throws IOException {
        final long from = willCompact || manifest.compacts() ? manifest.startOffset() : manifest.endOffset();
        download(log, manifest, from, manifest.endOffset());
    }

    private Manifest claim(Log log) {
        final StoreClock clock = log.core().owners().context().storeClock();
        final String run = RemoteAccess.newRun(fileSystem);
        try {
            access.probe(run);
            return new Claim(
                            access.store(),
                            store.topicIdOf(partition).orElseThrow().toString(),
                            run)
                    .takeOver(clock::nowMs, clock.wallClock()::time)
                    .manifest();
        } catch (final IOException e) {
            throw RemoteAccess.failed(
                    "the archive cannot be taken over, which needs write access (a copy does not)", access.store(), e);
        }
    }

    /** Makes the log a separate copy of the records below an offset. */
    RemoteSummary copy(Manifest manifest, long endOffset, Supplier<Manifest> current) {
        try {
            final RemoteSummary copied;
            try (Log log = begin()) {
                download(log, manifest, manifest.startOffset(), endOffset);
                copied = summaryOf(location, manifest, log, verifiedBytes, lostOffsets);
            }
            // Values from the old objects could lack their tombstones from the new ones.
            if (!current.get()
                    .contents()
                    .compaction()
                    .equals(manifest.contents().compaction())) {
                throw changed(null);
            }
            final Map<String, String> settings = new HashMap<>(manifest.settings());
            settings.keySet().retainAll(SettingsFile.valuesOf(KEEP_ALL).keySet());
            finish(copied, SettingsFile.apply(settings, LogConfig.builder()).build());
            return copied;
        } catch (final IOException e) {
            throw LogDirectories.failed("log cannot be copied", directory, e);
        }
    }

    /** Describes a copy of an archive, or without one the archive itself. */
    static RemoteSummary summaryOf(String location, Manifest manifest, @Nullable Log copy, long verified, long lost) {
        final long endOffset = copy == null ? manifest.endOffset() : copy.logEndOffset();
        final long sizeBytes = copy == null ? manifest.contents().bytes() : copy.sizeBytes();
        final Map<String, Long> positions = new TreeMap<>(manifest.positions());
        positions.replaceAll((name, offset) -> Math.min(offset, endOffset));
        return new RemoteSummary(
                location,
                copy == null ? manifest.startOffset() : copy.logStartOffset(),
                endOffset,
                sizeBytes,
                Instant.ofEpochMilli(manifest.clock().wallMs()),
                manifest.writer().generation(),
                manifest.settings(),
                positions,
                Math.min(verified, sizeBytes),
                lost);
    }

    private RemoteStoreException changed(@Nullable Throwable cause) {
        return new RemoteStoreException(
                "the writer has deleted or compacted records during the copy: location=" + location + "; copy again",
                cause);
    }

    /** Whether the directory is missing, or has an empty log without an archive, or an unfinished restore. */
    static boolean isVacant(FileSystem fileSystem, Path directory) throws IOException {
        return fileSystem.exists(LogFile.RESTORING.in(directory)) || !isUsed(fileSystem, directory);
    }

    private void requireUnused() throws IOException {
        if (store.isOpen(partition)) {
            throw new IllegalStateException("log is open: log=" + partition + "; close it first");
        }
        if (!isVacant(fileSystem, directory)) {
            throw new IllegalArgumentException("the directory already has a log: directory=" + directory
                    + "; nothing was changed, restore into an empty directory");
        }
    }

    /** Replaces an empty or unfinished log with a new one, which has a new topic id and is marked. */
    private Log begin() throws IOException {
        requireUnused();
        fileSystem.delete(positions.path());
        store.delete(partition, store.topicIdOf(partition).orElseGet(store::newId));
        final Log log = store.openStandalone(partition, KEEP_ALL, false);
        try {
            SmallFile.replace(fileSystem, LogFile.RESTORING.in(directory), "");
            return log;
        } catch (final IOException | RuntimeException e) {
            log.close();
            throw e;
        }
    }

    private static boolean isUsed(FileSystem fileSystem, Path directory) throws IOException {
        for (final Path file : fileSystem.isDirectory(directory) ? fileSystem.list(directory) : List.<Path>of()) {
            final String name = file.getFileName().toString();
            final long baseOffset = LogFile.SEGMENT.offsetOf(name);
            if (baseOffset > 0
                    || (baseOffset == 0 && !UnfinishedDirectory.isOfAnEmptyLog(fileSystem, file))
                    || LogFile.inLogDirectory(name) == null
                    || LogFile.DAMAGED.matches(name)
                    || LogFile.REPLICA.matches(name)
                    || LogFile.REMOTE.matches(name)) {
                return true;
            }
        }
        return false;
    }

    private void download(Log log, Manifest manifest, long fromOffset, long endOffset) throws IOException {
        final double share =
                (double) (endOffset - fromOffset) / Math.max(1, manifest.endOffset() - manifest.startOffset());
        final ByteMeter meter =
                new ByteMeter(progress, Math.round(share * manifest.contents().bytes()));
        long start = fromOffset;
        while (true) {
            try {
                appendAll(log, manifest, start, endOffset, meter);
                break;
            } catch (final OffsetOutOfRangeException e) {
                // The writer's retention has overtaken the download.
                start = e.logStartOffset();
                if (start >= endOffset) {
                    throw changed(e);
                }
            }
        }
        if (endOffset == manifest.endOffset() && log.logEndOffset() < endOffset) {
            final byte[] empty = manifest.emptyLastBatch();
            log.replica().appendReplicated(Buffers.wrap(empty), 0, empty.length, Integer.MAX_VALUE);
        }
        log.deleteRecordsBefore(Math.min(start, log.logEndOffset()));
        log.replica()
                .inheritTombstoneRemoval(
                        Math.min(manifest.contents().compaction().removedBelow(), log.logEndOffset()));
        meter.finish();
    }

    private void appendAll(Log log, Manifest manifest, long fromOffset, long endOffset, ByteMeter meter)
            throws IOException {
        if (fromOffset > 0 || log.logEndOffset() > 0) {
            log.truncateFullyAndStartAt(fromOffset);
        }
        if (fromOffset < endOffset) {
            verifiedBytes = 0;
            lostOffsets = 0;
        }
        long next = fromOffset;
        while (next < endOffset) {
            try {
                append(log, manifest, next, endOffset, meter);
                return;
            } catch (final DamagedObjectException e) {
                if (!salvages) {
                    throw e;
                }
                next = Math.min(e.nextOffset(), endOffset);
                lostOffsets += next - log.logEndOffset();
                lose(log, next, e);
            }
        }
    }

    private void lose(Log log, long nextOffset, DamagedObjectException cause) {
        Warnings.ofLog("the new log lacks records, which its tails report as lost: directory=" + directory
                + ", fromOffset=" + log.logEndOffset() + ", nextOffset=" + nextOffset + ", cause="
                + cause.problem());
        while (log.logEndOffset() < nextOffset) {
            final long from = log.logEndOffset();
            final byte[] lost = LostBatch.encode(
                    from,
                    Math.min(nextOffset, from + Integer.MAX_VALUE),
                    Math.max(0, log.replica().latestEpoch()));
            log.replica().appendReplicated(Buffers.wrap(lost), 0, lost.length, Integer.MAX_VALUE);
        }
    }

    private void append(Log log, Manifest manifest, long fromOffset, long endOffset, ByteMeter meter)
            throws IOException {
        access.reader().forEach(manifest, fromOffset, endOffset, (buffer, index, size) -> {
            if (BatchDescriptor.baseOffset(buffer, index) < log.logEndOffset() && log.sizeBytes() == 0) {
                // The log starts within its first batch.
                log.truncateFullyAndStartAt(BatchDescriptor.baseOffset(buffer, index));
            }
            log.replica().appendReplicated(buffer, index, size, Integer.MAX_VALUE);
            verifiedBytes += size;
            meter.add(size);
        });
    }

    private void finish(RemoteSummary summary, LogConfig config) throws IOException {
        if (!summary.positions().isEmpty()) {
            positions.write(summary.positions());
        }
        final Map<String, String> before = SettingsFile.read(fileSystem, directory);
        final long generation = before == null ? 1 : SettingsFile.takeGeneration(before);
        SettingsFile.write(fileSystem, directory, SettingsFile.valuesOf(config), generation + 1);
        fileSystem.delete(LogFile.RESTORING.in(directory));
        fileSystem.syncDirectory(directory);
    }
}
