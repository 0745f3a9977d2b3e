package io.tidemark.log.segment;

import io.tidemark.log.io.MappedFile;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Repeats a step on a leased segment with ever more free heap, so that each of its allocations fails once. */
public final class FullHeapLeaseMain {
    /** What the full heap interrupts. */
    public enum Step {
        EVICT,
        RETIRE,
        RENAME
    }

    private static final Path FILE = Path.of("file");
    private static final Path RENAMED = Path.of("renamed");
    private static final List<byte[]> BALLAST = new ArrayList<>(100_000);

    private FullHeapLeaseMain() {}

    /** Takes the directory of a closed log, and the step. */
    public static void main(String[] arguments) throws IOException {
        final Path logDirectory = Path.of(arguments[0]);
        final Step step = Step.valueOf(arguments[1]);
        // The first run loads the classes.
        attempt(logDirectory, step, -1);
        int failures = 0;
        while (!attempt(logDirectory, step, failures)) {
            failures++;
        }
        System.out.println("failures=" + failures);
    }

    private static boolean attempt(Path logDirectory, Step step, int freeObjects) throws IOException {
        final SegmentDirectory files = new SegmentDirectory(
                new SystemFileSystem(), logDirectory, new MappingCache(1, 1 << 20, true), 1 << 20, 1);
        final int size = (int) Files.size(files.path(0, LogFile.SEGMENT));
        final Segment segment = new Segment(files, 0, size, null, null, true);
        final MappedFile lease = Objects.requireNonNull(segment.acquire());
        final int position = segment.positionOf(lease.contents(), 1500, size);
        final DeferredFileCleanup cleanup = new DeferredFileCleanup();
        cleanup.leased(FILE, List.of(lease));

        boolean isDone = false;
        fillHeap(freeObjects);
        try {
            if (step == Step.EVICT) {
                segment.evict();
            } else if (step == Step.RETIRE) {
                segment.retire();
            } else {
                cleanup.renamed(FILE, RENAMED);
            }
            isDone = true;
        } catch (final OutOfMemoryError expected) {
            // The checks below must hold all the same.
        }
        freeMegabyte();

        require(segment.positionOf(lease.contents(), 1500, size) == position, "the index is wrong");
        require(segment.retire().contains(lease) || (isDone && step == Step.RETIRE), "the lease is forgotten");
        require(cleanup.isPending(FILE) || cleanup.isPending(RENAMED), "the file's leases are forgotten");
        lease.release();
        require(lease.isUnmapped(), "the mapping has leaked");
        return isDone;
    }

    private static void fillHeap(int freeObjects) {
        for (int bytes = 1 << 20; freeObjects >= 0 && bytes > 0; ) {
            try {
                BALLAST.add(new byte[bytes]);
            } catch (final OutOfMemoryError full) {
                bytes /= 1024;
            }
        }
        for (int i = 0; i < freeObjects; i++) {
            BALLAST.remove(BALLAST.size() - 1);
        }
    }

    private static void freeMegabyte() {
        for (int bytes = 0; bytes < 1 << 20 && !BALLAST.isEmpty(); ) {
            bytes += BALLAST.remove(BALLAST.size() - 1).length;
        }
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new AssertionError(problem);
        }
    }
}
