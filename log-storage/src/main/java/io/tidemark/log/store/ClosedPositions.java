package io.tidemark.log.store;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.archive.remote.RemoteFile;
import io.tidemark.log.checkpoint.LowerBounds;
import io.tidemark.log.checkpoint.LowerBounds.Bound;
import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.checkpoint.PositionsId;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.integrity.Findings;
import io.tidemark.log.integrity.ForgottenReaders;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.internal.Warnings;
import io.tidemark.log.origin.LogOrigin;
import io.tidemark.log.origin.StaleFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** The reader positions of a standalone log that is not open. Not thread-safe. */
final class ClosedPositions {
    private final FileSystem fileSystem;
    private final Path directory;
    private final LogOrigin origin;
    private final LowerBounds bounds;
    private final PositionsFile positionsFile;

    /** The file in the log's own directory. It is another one than {@code positionsFile} only for {@code log-0}. */
    private final PositionsFile ownPositions;

    ClosedPositions(ClosedLog log) {
        this.fileSystem = log.fileSystem;
        this.directory = log.logDir.directory();
        this.origin = log.origin;
        this.bounds = origin.bounds();
        this.positionsFile = log.store.directories().positionsOf(log.partition);
        this.ownPositions = new PositionsFile(fileSystem, directory);
    }

    /** Throws if the open log would reject the calls that need a position. */
    Map<String, Long> read() throws IOException {
        return current().read(sumMin());
    }

    /** A commit flushes first. A truncation clears the sum, because it lowers the positions only afterwards. */
    long highest() throws IOException {
        final boolean isCleared = bounds.wasFound() && bounds.get(Bound.POSITIONS_SUM) == 0;
        return isCleared ? 0 : current().highest();
    }

    private PositionsFile current() throws IOException {
        return areBrought() ? ownPositions : positionsFile;
    }

    /** Whether the positions that {@code log-0} has in its own directory replace those in the data directory. */
    private boolean areBrought() throws IOException {
        if (!origin.isForeign() || !bounds.isTied() || ownPositions.path().equals(positionsFile.path())) {
            return false;
        }
        if (bounds.get(Bound.CLOSED_BYTES) == 0
                && origin.isCopy()
                && origin.store().isTouched()) {
            // Only the file in the data directory is fsynced.
            return false;
        }
        try {
            ownPositions.read(fileSystem.exists(ownPositions.path()) ? sumMin() : bounds.get(Bound.POSITIONS_SUM));
            return true;
        } catch (final CorruptLogException e) {
            return false;
        }
    }

    private long sumMin() {
        return origin.isLive() ? 0 : bounds.get(Bound.POSITIONS_SUM);
    }

    void mirror() throws IOException {
        try {
            positionsFile.mirror(positionsFile.read(bounds.get(Bound.POSITIONS_SUM)));
        } catch (final CorruptLogException e) {
            // Every call that needs a position reports it.
        }
    }

    /** Renames the positions that a deleted log of this name has left in a copy. */
    void removeStale(Findings findings) throws IOException {
        for (final PositionsFile file : List.of(ownPositions, positionsFile)) {
            if (StaleFiles.hasLeftPositions(fileSystem, directory, origin, file.path())
                    && !file.isCorrupt()
                    && !file.read().isEmpty()) {
                findings.setAside(fileSystem, file.path());
            }
        }
    }

    /** Makes the positions of a copied or moved log those of the data directory. */
    void adopt() throws IOException {
        if (areBrought()
                && !Objects.equals(
                        SmallFile.read(fileSystem, positionsFile.path()),
                        SmallFile.read(fileSystem, ownPositions.path()))) {
            positionsFile.write(ownPositions.read());
        }
        if (fileSystem.exists(positionsFile.path())) {
            PositionsId.claim(fileSystem, directory);
        }
        if (origin.isLive()) {
            if (bounds.get(Bound.POSITIONS_SUM) > 0 && !fileSystem.exists(positionsFile.path())) {
                Warnings.ofLog("the copy of the log has no positions, although the original had some by the end of the"
                        + " copy: directory=" + directory + "; its readers start at the log start");
            }
            // As after a truncation, the positions are lowered to the log end when they are opened.
            bounds.lower(Bound.POSITIONS_SUM, 0);
        }
    }

    /** A position that cannot be verified goes back to its last upload or the log start, so no record is missed. */
    boolean salvage(ClosedLog.Repair repair, Findings findings, long localStart) throws IOException {
        final RemoteFile remote = RemoteFile.read(fileSystem, directory);
        final PositionsFile file = current();
        final long logStart = remote == null || remote.manifest().compacts()
                ? localStart
                : Math.min(localStart, remote.startOffset());
        final Map<String, Long> uploaded =
                remote == null ? Map.of() : remote.manifest().positions();
        Map<String, Long> positions;
        boolean isVerified = true;
        try {
            file.read(sumMin());
            return false;
        } catch (final CorruptLogException e) {
            try {
                positions = file.read();
            } catch (final CorruptLogException unverified) {
                isVerified = false;
                positions = new TreeMap<>();
                for (final String name : file.readNames()) {
                    positions.put(name, uploaded.getOrDefault(name, logStart));
                }
            }
            uploaded.forEach(positions::putIfAbsent);
            positions.put(ForgottenReaders.NAME, logStart);
            findings.problem(file.problem() + "; after salvage the positions are " + positions
                    + ", and other readers start again at the log start; "
                    + ForgottenReaders.describe(directory));
        }
        if (repair == ClosedLog.Repair.NONE) {
            return false;
        }
        if (!isVerified) {
            // A crash during the replacement leaves no file, which must count as a loss.
            bounds.raiseDurably(Bound.POSITIONS_SUM, 1);
            file.replace(positions, findings.originalOf(fileSystem, file.path()));
        } else {
            file.write(positions);
        }
        bounds.lower(Bound.POSITIONS_SUM, PositionsFile.sumOf(positions));
        return true;
    }
}
