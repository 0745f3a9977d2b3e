package io.tidemark.log.io;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads this process's limits on descriptors and mappings from Linux's proc file system. */
final class ProcessLimits {
    private static final Pattern OPEN_FILES = Pattern.compile("Max open files +([0-9]{1,18}) ");
    private static final int FREE_FILES_MIN = 2048;

    private final Path proc;

    ProcessLimits(Path proc) {
        this.proc = proc;
    }

    /** Returns the limit on open files, or {@link Long#MAX_VALUE} if it is unknown. */
    long openFilesMax() {
        try {
            return readOpenFilesMax();
        } catch (final IOException e) {
            return Long.MAX_VALUE;
        }
    }

    /**
     * See {@link FileSystem#spareMappedFiles}. A quarter of the descriptors and half of the mappings are left to the
     * host. Counting mappings is slow, so every open descriptor counts as one.
     */
    int spareMappedFiles() {
        // A sysctl file must be read in one call, which Files.readString does not do.
        try (BufferedReader mappingsMax = Files.newBufferedReader(proc.resolve("sys/vm/max_map_count"))) {
            final long filesMax = readOpenFilesMax();
            final long files = filesMax - Math.max(FREE_FILES_MIN, filesMax / 4);
            return (int) (Math.min(files, Integer.parseInt(mappingsMax.readLine()) / 2) - openFiles());
        } catch (final IOException | UncheckedIOException | NumberFormatException e) {
            // This is not Linux, or no descriptor is left.
            return Integer.MIN_VALUE;
        }
    }

    private long readOpenFilesMax() throws IOException {
        final Matcher limit = OPEN_FILES.matcher(Files.readString(proc.resolve("self/limits")));
        return limit.find() ? Long.parseLong(limit.group(1)) : Long.MAX_VALUE;
    }

    private long openFiles() throws IOException {
        final Path descriptors = proc.resolve("self/fd");
        // Since Linux 6.2, the size of this directory is its number of entries. Before, it was 0.
        final long size = Files.size(descriptors);
        if (size > 0) {
            return size;
        }
        try (Stream<Path> entries = Files.list(descriptors)) {
            return entries.count();
        }
    }
}
