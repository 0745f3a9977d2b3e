package io.tidemark.log.io.internal;

import io.tidemark.log.io.FileInUseException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import org.jspecify.annotations.Nullable;

/** Tells an error that permissions have caused from one of the disk. */
public final class Denials {
    private static final int CAUSES_MAX = 16;

    private Denials() {}

    /** Returns {@link #adviceOr} with the advice for a failed disk. */
    public static String adviceFor(@Nullable Throwable error) {
        return adviceOr(error, "check the disk");
    }

    /** Returns the file that was denied, its owner and the remedy, or the given advice for any other error. */
    public static String adviceOr(@Nullable Throwable error, String advice) {
        Throwable cause = error;
        for (int i = 0;
                i < CAUSES_MAX && cause != null && !(cause instanceof FileInUseException);
                i++, cause = cause.getCause()) {
            if (cause instanceof AccessDeniedException denied && denied.getFile() != null) {
                return describe(Path.of(denied.getFile()).toAbsolutePath());
            }
        }
        return advice;
    }

    private static String describe(Path file) {
        if (Files.isSymbolicLink(file) && "root".equals(System.getProperty("user.name"))) {
            return "root does not write through a symbolic link in another user's log: file=" + file
                    + "; remove the link, or run as that user";
        }
        // If the file is missing or usable, its directory has denied the change.
        Path denied = Files.isReadable(file) && Files.isWritable(file) ? file.resolveSibling("") : file;
        while (!Files.exists(denied) && denied.getParent() != null) {
            denied = denied.getParent();
        }
        return "permission denied: file=" + denied + accessOf(denied) + ", user=" + System.getProperty("user.name")
                + "; run as the log's user, and give that user its files with 'chown -R' and 'chmod -R u+rw'";
    }

    private static String accessOf(Path file) {
        try {
            final PosixFileAttributes access = Files.readAttributes(file, PosixFileAttributes.class);
            return ", owner=" + access.owner().getName() + ", group="
                    + access.group().getName() + ", mode=" + PosixFilePermissions.toString(access.permissions());
        } catch (final IOException | UnsupportedOperationException unknown) {
            return "";
        }
    }
}
