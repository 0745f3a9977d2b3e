package io.tidemark.security;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.tidemark.coordination.internal.support.DurableFiles;
import io.tidemark.coordination.internal.support.TypedText;
import io.tidemark.security.internal.ScramUsers;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/**
 * Edits the users in a broker's {@code sasl.credentials.file}. The file holds salted hashes, not passwords. Running
 * brokers reload it; connections that have already logged in stay open.
 *
 * <p>A change replaces the file atomically and keeps its owner, group and mode. If the caller may not keep them, the
 * change fails with an {@link IOException}. Only its owner can read a new file. On Windows the file gets the
 * permissions of its directory. Threads and processes may edit it concurrently.
 *
 * <p>All methods throw {@link IllegalArgumentException} if the file is malformed, and leave it unchanged.
 */
public final class ScramCredentialsFile {

    /** A file lock excludes only other processes. */
    private static final Object EDIT_LOCK = new Object();

    private final Path file;

    private ScramCredentialsFile(Path file) {
        this.file = file;
    }

    /** Returns an editor for a file, which need not exist yet. */
    public static ScramCredentialsFile at(Path file) {
        return new ScramCredentialsFile(file.toAbsolutePath());
    }

    /**
     * Adds a user or changes the password, and creates the file if necessary.
     *
     * @return whether the user is new
     * @throws IllegalArgumentException if the name is invalid or the password is empty
     */
    public boolean put(String user, char[] password) throws IOException {
        ScramUsers.check(user, password);
        return !edit(users -> users.textWith(user, password)).contains(user);
    }

    /** Removes a user, and returns whether it existed. */
    public boolean remove(String user) throws IOException {
        return users().contains(user) && edit(users -> users.textWithout(user)).contains(user);
    }

    /** Returns the user names in ascending order. */
    public List<String> users() throws IOException {
        return read().names();
    }

    private ScramUsers read() throws IOException {
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            throw new IllegalArgumentException("the credentials file is not a regular file: file=" + file);
        }
        String text = TypedText.decode(Files.readAllBytes(file));
        return new ScramUsers(file, text.isBlank() ? ScramUsers.initialText() : text);
    }

    private ScramUsers readOrCreate() throws IOException {
        return Files.exists(file) ? read() : new ScramUsers(file, ScramUsers.initialText());
    }

    /** Returns the users before the change. */
    private List<String> edit(Function<ScramUsers, String> change) throws IOException {
        // Reject a wrong path before a lock file is created next to it.
        readOrCreate();
        Path target = DurableFiles.followLinks(file);
        Path lockFile = target.resolveSibling(target.getFileName() + ".lock");
        synchronized (EDIT_LOCK) {
            boolean isFirstEdit = Files.notExists(lockFile);
            try (FileChannel lock = FileChannel.open(lockFile, CREATE, WRITE)) {
                if (isFirstEdit) {
                    giveToOwner(lockFile, target);
                }
                lock.lock();
                ScramUsers before = readOrCreate();
                DurableFiles.replace(target, change.apply(before).getBytes(StandardCharsets.UTF_8), false);
                DurableFiles.forceDirectory(Objects.requireNonNull(target.getParent()));
                return before.names();
            }
        }
    }

    /** A lock file that root has created must not keep the owner of the credentials from editing them. */
    private static void giveToOwner(Path lockFile, Path target) {
        try {
            Files.setAttribute(lockFile, "posix:owner", Files.getOwner(target), LinkOption.NOFOLLOW_LINKS);
        } catch (IOException | UnsupportedOperationException ignored) {
            // The credentials file is new, the system has no such owners, or the edit reports the missing right.
        }
    }
}
