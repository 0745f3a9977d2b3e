package io.tidemark.log.checkpoint;

import io.tidemark.log.UnsupportedFormatException;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.internal.StoreFileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Reads and replaces small text files as a whole. Pure functions of the file system given. */
public final class SmallFile {
    /** The largest file that is read. Tidemark writes none that is larger. */
    static final int BYTES_MAX = 64 << 20;

    private static final int READS_MAX = 4;
    private static final String SEAL = "crc32c=";
    /** The first line of a properties file above version 1, or of a checkpoint above version 0. */
    private static final Pattern LATER_VERSION = Pattern.compile("(?!version=1\\n)(?:version=)?([1-9]\\d*)\\n");

    private SmallFile() {}

    /**
     * Replaces a file atomically and durably: write and truncate a temporary file, fsync, rename, fsync the directory.
     */
    public static void replace(FileSystem fileSystem, Path path, String content) throws IOException {
        replaceUnsynced(fileSystem, path, content);
        fileSystem.syncDirectory(parentOf(path));
    }

    /** Like {@link #replace}, for a caller that fsyncs the directory later. */
    static void replaceUnsynced(FileSystem fileSystem, Path path, String content) throws IOException {
        StoreFileSystem.writeAndReplace(
                fileSystem, temporaryOf(path), path, target -> write(fileSystem, target, content));
    }

    /** The first half of {@link #replace}, which needs disk space and leaves the file unchanged. */
    static void prepare(FileSystem fileSystem, Path path, String content) throws IOException {
        final Path temporary = temporaryOf(path);
        StoreFileSystem.writeMetadata(fileSystem, temporary, () -> write(fileSystem, temporary, content));
    }

    private static void write(FileSystem fileSystem, Path path, String content) throws IOException {
        final byte[] bytes = content.getBytes(StandardCharsets.UTF_8);
        try (FileHandle file = fileSystem.open(path, OpenMode.CREATE)) {
            file.write(ByteBuffer.wrap(bytes), 0);
            file.truncate(bytes.length);
            file.force();
        }
    }

    /** Creates or overwrites a file in place and without an fsync, so a crash may leave any part of it. */
    public static void overwrite(FileSystem fileSystem, Path path, String content) throws IOException {
        try (FileHandle file = fileSystem.open(path, OpenMode.CREATE)) {
            file.truncate(0);
            file.write(ByteBuffer.wrap(content.getBytes(StandardCharsets.UTF_8)), 0);
        }
    }

    /** Durably removes a file, if it exists. */
    public static void delete(FileSystem fileSystem, Path path) throws IOException {
        if (fileSystem.exists(path) && fileSystem.delete(path)) {
            fileSystem.syncDirectory(parentOf(path));
        }
    }

    /** The second half of {@link #replace}. */
    public static void commit(FileSystem fileSystem, Path path) throws IOException {
        rename(fileSystem, path);
        fileSystem.syncDirectory(parentOf(path));
    }

    /** Like {@link #commit}, for a caller that fsyncs the directory once for several files. */
    static void rename(FileSystem fileSystem, Path path) throws IOException {
        StoreFileSystem.replaceMetadata(fileSystem, temporaryOf(path), path);
    }

    /** Returns the file that {@link #prepare} writes. */
    public static Path temporaryOf(Path path) {
        return LogFile.UNFINISHED.beside(path);
    }

    /** Like {@link #replace}, with a last line that holds the checksum of the lines before. */
    public static void replaceSealed(FileSystem fileSystem, Path path, String content) throws IOException {
        replace(fileSystem, path, sealed(content));
    }

    /** Corrects the checksum of a sealed text whose first {@code length} bytes have changed. */
    static void reseal(byte[] text, int length) {
        final CRC32C crc = new CRC32C();
        crc.update(text, 0, length);
        int rest = (int) crc.getValue();
        for (int digit = 2 * Integer.BYTES - 1; digit >= 0; digit--, rest >>>= 4) {
            text[length + SEAL.length() + digit] = (byte) Character.forDigit(rest & 0xf, 16);
        }
    }

    public static String sealed(String content) {
        return content + SEAL + checksum(content) + "\n";
    }

    /**
     * Reads a file.
     *
     * @return its text; null when it is missing
     */
    public static @Nullable String read(FileSystem fileSystem, Path path) throws IOException {
        return read(fileSystem, path, StandardCharsets.UTF_8);
    }

    static @Nullable String read(FileSystem fileSystem, Path path, Charset charset) throws IOException {
        if (!fileSystem.exists(path) || fileSystem.isDirectory(path)) {
            return null;
        }
        if (!StoreFileSystem.mayReuseInodes(fileSystem)) {
            final String text = readOnce(fileSystem, path, charset);
            if (!StoreFileSystem.mayReuseInodes(fileSystem)) {
                return text;
            }
        }
        // On a full disk, the inode of a file that was replaced during the read may hold another file by now.
        for (int reads = 1; ; reads++) {
            final Object key = fileSystem.fileKey(path);
            final String text = readOnce(fileSystem, path, charset);
            final Object keyAfter = fileSystem.fileKey(path);
            if (Objects.equals(key, keyAfter) || reads == READS_MAX) {
                return text;
            }
            if (keyAfter == null) {
                return null;
            }
        }
    }

    private static String readOnce(FileSystem fileSystem, Path path, Charset charset) throws IOException {
        try (FileHandle file = fileSystem.open(path, OpenMode.READ)) {
            final long size = file.size();
            if (size > BYTES_MAX) {
                throw new IOException("file is too large for a metadata file: file=" + path + ", sizeBytes=" + size
                        + ", greatest=" + BYTES_MAX);
            }
            final ByteBuffer bytes = ByteBuffer.allocate((int) size);
            file.read(bytes, 0);
            return charset.decode(bytes.flip()).toString();
        }
    }

    /**
     * Reads a file that {@link #replaceSealed} wrote.
     *
     * @return its lines without the checksum; null when it is missing or the checksum does not match
     * @throws UnsupportedFormatException if the checksum matches and the file has a later version
     */
    public static @Nullable String readSealed(FileSystem fileSystem, Path path) throws IOException {
        final String text = read(fileSystem, path);
        return text == null ? null : unsealed(text, path.toString());
    }

    /** Like {@link #readSealed}, for a text that was read from {@code source}. */
    public static @Nullable String unsealed(String text, String source) {
        final String content = withoutSeal(text);
        if (content != null) {
            requireKnownVersion(content, source);
        }
        return content;
    }

    /** Returns the lines of a sealed text of any version, or null if the checksum does not match. */
    static @Nullable String withoutSeal(String text) {
        final int seal = text.lastIndexOf(SEAL);
        if (seal < 0) {
            return null;
        }
        final String content = text.substring(0, seal);
        return text.substring(seal).equals(SEAL + checksum(content) + "\n") ? content : null;
    }

    static void requireKnownVersion(String content, String source) {
        final Matcher later = LATER_VERSION.matcher(content);
        if (later.lookingAt()) {
            throw unsupportedVersion(source, later.group(1));
        }
    }

    /** Returns the error for a file that a later release wrote. */
    public static UnsupportedFormatException unsupportedVersion(Object path, String version) {
        return new UnsupportedFormatException("unsupported file version: file=" + path + ", version=" + version
                + "; the file is unchanged, open the directory with the release that wrote it");
    }

    private static String checksum(String content) {
        final CRC32C crc = new CRC32C();
        crc.update(content.getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().toHexDigits((int) crc.getValue());
    }

    static Path parentOf(Path path) {
        final Path parent = path.getParent();
        if (parent == null) {
            throw new IllegalArgumentException("file has no parent directory: file=" + path);
        }
        return parent;
    }
}
