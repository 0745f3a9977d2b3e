package io.tidemark.log.archive;

import io.tidemark.log.ArchiveChange;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.DiskFullException;
import io.tidemark.log.LogConfig;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.archive.remote.RemoteAccess;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.PartitionMetadata;
import io.tidemark.log.checkpoint.SettingsFile;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.core.OpenLog;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.internal.Advised;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogSegments;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Separates a log from its archive. It writes the archived records as segments below the log start, where they are
 * ignored, and then lowers the start. The log forgets its archive last, so a crash loses nothing. Single use.
 */
public final class Detachment {
    private static final int INDEXED_PER_OPEN = 32;
    private static final String DISCARD = "keep only the records on the disk with 'tidemark remote detach --discard' or"
            + " ArchiveAdmin.discard().detach()";

    private final OpenLog log;
    private final Supplier<OpenLog> opener;
    private final LogContext context;
    private final FileSystem fileSystem;
    private final Path directory;

    /** {@code opener} opens the log again without uploads. */
    public Detachment(OpenLog log, Supplier<OpenLog> opener) {
        this.log = log;
        this.opener = opener;
        context = log.owners().context();
        fileSystem = context.files().fileSystem();
        directory = context.files().directory();
    }

    /** Closes the log and detaches it. */
    public ArchiveChange run(boolean discards) throws IOException {
        final LogSegments segments = log.owners().segments();
        final long previousStart = segments.startOffset();
        final long localStart = segments.view().startOffset();
        final long end = segments.view().endOffset();
        final long start = discards || previousStart == localStart ? localStart : extendTo(previousStart, localStart);
        log.close();
        forgetArchive();
        final String location = log.config().remote().location();
        return new ArchiveChange(location, previousStart, segments.recoveredEnd(), start, end, end, end);
    }

    /** Puts the archived records before the local ones, and returns the new log start. */
    private long extendTo(long fromOffset, long localStart) throws IOException {
        // An interrupted attempt leaves segments below the start.
        log.retention().delete(localStart, log.retention().truncations());
        final long firstBase = log.view().segment(0).baseOffset();
        log.close();
        final long start = download(log.owners().segments().remote().file(), fromOffset, firstBase);
        if (start < localStart) {
            final LowerBounds bounds = log.owners().flushPoint().bounds();
            // With the size of the close, the next open would find the new segments stale.
            bounds.forgetSegments();
            bounds.lower(LowerBounds.Bound.CLOSED_BYTES, 0);
            bounds.lower(LowerBounds.Bound.LOG_START, start);
            context.callbacks().lowerLogStart(context.partition(), start, start);
            index(start, localStart);
        }
        return start;
    }

    /** Returns the first offset that is now on the disk. */
    private long download(RemoteFile file, long fromOffset, long endOffset) throws IOException {
        try (RemoteAccess access = new RemoteAccess(() -> log.config().remote(), fileSystem, null)) {
            long start = fromOffset;
            while (start < endOffset) {
                try (EarlierSegments earlier = new EarlierSegments(context, log.config(), start, endOffset)) {
                    access.reader().forEach(file.manifest(), start, endOffset, earlier::add);
                    earlier.finish();
                    return start;
                } catch (final OffsetOutOfRangeException e) {
                    // The owner's retention has deleted them.
                    start = Math.max(start + 1, e.logStartOffset());
                }
            }
            return Math.max(fromOffset, endOffset);
        } catch (final NoSpaceException e) {
            throw new DiskFullException(unchanged("do not fit on its disk", "make room", e), e);
        } catch (final RemoteStoreException e) {
            throw new RemoteStoreException(unchanged("cannot be downloaded", "try again", e), e);
        } catch (final CorruptLogException e) {
            throw new CorruptLogException(
                    unchanged("are missing or corrupt", "put the object back, delete them with deleteRecordsBefore", e),
                    e);
        }
    }

    private String unchanged(String problem, String advice, Exception cause) {
        return "the log was not detached, because archived records " + problem + ": directory=" + directory + ", cause="
                + Advised.problemOf(cause) + "; " + advice + ", or " + DISCARD;
    }

    /** Checks the new segments, and writes their indexes. Only a close frees the heap that those take. */
    private void index(long start, long end) {
        long next = start;
        while (next < end) {
            final OpenLog reopened = opener.get();
            try {
                final LogView view = reopened.view();
                if (view.startOffset() > start) {
                    throw new CorruptLogException("the log was not detached, because it lacks downloaded records:"
                            + " directory=" + directory + ", logStartOffset=" + view.startOffset() + "; try again");
                }
                final int first = view.floor(next);
                final int limit = Math.min(first + INDEXED_PER_OPEN, view.segmentCount());
                for (int i = first; i < limit && view.segment(i).baseOffset() < end; i++) {
                    final long unused = view.segment(i).maxTimestamp();
                }
                next = limit < view.segmentCount() ? view.segment(limit).baseOffset() : end;
            } finally {
                reopened.close();
            }
        }
    }

    private void forgetArchive() throws IOException {
        // With its old id, a log that is still configured with the location would claim the archive.
        SmallFile.replace(
                fileSystem, LogFile.PARTITION_METADATA.in(directory), PartitionMetadata.encode(fileSystem.newId()));
        final Map<String, String> settings = SettingsFile.read(fileSystem, directory);
        if (settings != null) {
            final long generation = SettingsFile.takeGeneration(settings);
            settings.keySet()
                    .retainAll(SettingsFile.valuesOf(LogConfig.defaults()).keySet());
            SettingsFile.write(fileSystem, directory, settings, generation + 1);
        }
        fileSystem.delete(LogFile.REMOTE.in(directory));
        fileSystem.syncDirectory(directory);
    }
}
