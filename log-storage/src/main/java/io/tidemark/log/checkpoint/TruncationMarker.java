package io.tidemark.log.checkpoint;

import io.tidemark.log.io.FileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Records the end of a segment whose truncated tail is still leased. It is durable before anything depends on the
 * truncation and removed once the file is trimmed, so truncated batches cannot reappear. Format: {@code version=1},
 * {@code endOffset=...}, {@code sizeBytes=...} and a checksum.
 *
 * @param endOffset next offset after the last live batch, or above it
 * @param sizeBytes the size bytes where the last live batch ends
 */
public record TruncationMarker(long endOffset, int sizeBytes) {
    private static final Pattern CONTENT = Pattern.compile("version=1\nendOffset=(\\d+)\nsizeBytes=(\\d+)\n");
    /** Writes the marker durably. */
    public void write(FileSystem fileSystem, Path path) throws IOException {
        prepare(fileSystem, path);
        SmallFile.commit(fileSystem, path);
    }

    /** Writes the marker to a temporary file. It takes effect with {@link SmallFile#commit}. */
    public void prepare(FileSystem fileSystem, Path path) throws IOException {
        SmallFile.prepare(
                fileSystem,
                path,
                SmallFile.sealed("version=1\nendOffset=" + endOffset + "\nsizeBytes=" + sizeBytes + "\n"));
    }

    /** Returns null if there is no marker. A corrupt one throws, because guessing could restore truncated batches. */
    public static @Nullable TruncationMarker read(FileSystem fileSystem, Path path) throws IOException {
        if (!fileSystem.exists(path)) {
            return null;
        }
        final String text = SmallFile.readSealed(fileSystem, path);
        final Matcher content = CONTENT.matcher(text == null ? "" : text);
        if (content.matches()) {
            final long end = SmallNumber.parse(content.group(1));
            final long size = SmallNumber.parse(content.group(2));
            if (end >= 0 && size >= 0 && size <= Integer.MAX_VALUE) {
                return new TruncationMarker(end, (int) size);
            }
        }
        throw new UnadvisedCorruption("truncation marker is corrupt: file=" + path);
    }
}
