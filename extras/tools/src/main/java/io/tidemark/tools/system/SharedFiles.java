package io.tidemark.tools.system;

import io.tidemark.coordination.internal.support.PrivateFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;

/** Files that a command shares with its child processes. Any thread. */
public final class SharedFiles {
    private SharedFiles() {}

    /**
     * Creates a file and its parent directories.
     *
     * @param file the file
     * @param content its initial content
     * @throws CommandFailure if it cannot be written
     */
    public static void create(Path file, byte[] content) {
        try {
            PrivateFiles.createDirectories(
                    Objects.requireNonNull(file.toAbsolutePath().getParent()));
            Files.write(file, content);
        } catch (IOException e) {
            throw new CommandFailure("cannot create a file: file=" + file + ", cause=" + Directories.describe(e), e);
        }
    }

    /**
     * Maps a whole file for reading and writing. Writes stay visible to other processes after the writer is killed.
     *
     * @param file an existing file
     * @return the mapping, released by the garbage collector
     * @throws CommandFailure if it cannot be mapped
     */
    public static ByteBuffer map(Path file) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            return channel.map(FileChannel.MapMode.READ_WRITE, 0, channel.size());
        } catch (IOException e) {
            throw new CommandFailure("cannot map a file: file=" + file + ", cause=" + Directories.describe(e), e);
        }
    }
}
