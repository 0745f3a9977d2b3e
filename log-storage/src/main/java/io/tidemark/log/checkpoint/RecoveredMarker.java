package io.tidemark.log.checkpoint;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Marks a log as recovered since the last boot, in case the process crashes before recovering all logs. Never flushed,
 * because a reboot invalidates it. Format: {@code version=1}, {@code bootId=...}, {@code mountId=...} and a checksum.
 */
public final class RecoveredMarker {

    private RecoveredMarker() {}

    private static String content(String bootId, String mountId) {
        return "version=1\nbootId=" + bootId + "\nmountId=" + mountId + "\n";
    }

    /** Leaves out a marker that is not required if the disk is full. The next kill then counts as a power failure. */
    public static void write(FileSystem fileSystem, Path directory, String bootId, String mountId, boolean isRequired)
            throws IOException {
        if (bootId.isEmpty() || mountId.isEmpty()) {
            return;
        }
        final String text = SmallFile.sealed(content(bootId, mountId));
        try {
            SmallFile.overwrite(fileSystem, LogFile.RECOVERED.in(directory), text);
        } catch (final NoSpaceException e) {
            if (isRequired) {
                throw e;
            }
        }
    }

    /**
     * Returns whether the marker is there and of this boot.
     *
     * @return false also when the marker is corrupt, or one of the ids is not known
     */
    public static boolean isLeft(FileSystem fileSystem, Path directory, String bootId, String mountId)
            throws IOException {
        return !bootId.isEmpty()
                && !mountId.isEmpty()
                && content(bootId, mountId).equals(SmallFile.readSealed(fileSystem, LogFile.RECOVERED.in(directory)));
    }
}
