package io.tidemark.backup.internal.store;

import io.tidemark.backup.BackupException;
import io.tidemark.log.DiskFullException;
import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.StorageException;
import io.tidemark.log.WriterFencedException;
import io.tidemark.log.archive.upload.DamagedObjectException;
import io.tidemark.log.archive.upload.FullStore;
import io.tidemark.log.archive.upload.MissingManifest;
import io.tidemark.log.io.ObjectStoreException;
import io.tidemark.log.io.internal.Advised;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Turns the errors of a journal's log into errors of the backup. The store's own error stays whole, with its advice.
 * The log's advice is left out, because it names commands and settings for an application's own log.
 */
public final class StoreErrors {
    private static final int CAUSES_MAX = 16;

    private StoreErrors() {}

    /** Explains a failure of the writer's log. */
    public static BackupException explained(StorageException failure, WriterSettings settings) {
        if (failure instanceof WriterFencedException) {
            return new BackupException(
                    "another writer has taken the backup over: location=" + settings.location()
                            + "; run this again if that writer does not continue",
                    failure);
        }
        if (failure instanceof DiskFullException) {
            return new BackupException(
                    "the backup's work directory is full: directory=" + settings.workDirectory() + ", cause="
                            + Objects.requireNonNullElse(failure.getCause(), failure)
                                    .getMessage()
                            + "; give it 256 MiB of free space, or choose another",
                    failure);
        }
        return failed("written", settings.location(), failure);
    }

    /** {@code what} is "read" or "written". The failure is one of a request, or of a journal's log. */
    static BackupException failed(String what, String location, Exception failure) {
        return new BackupException("the backup cannot be " + what + ": " + describe(location, failure), failure);
    }

    /** Returns what has failed and where, and what the backup's operator can do. */
    static String describe(String location, Throwable failure) {
        final List<Throwable> causes = Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(CAUSES_MAX)
                .toList();
        for (Throwable cause : causes) {
            if (cause instanceof DamagedObjectException damage) {
                return problemOf(damage);
            } else if (cause instanceof MissingManifest.Failure) {
                return "its manifest is missing or corrupt: location=" + location
                        + "; check that the store is mounted, and try again";
            } else if (cause instanceof ObjectStoreException) {
                return String.valueOf(cause.getMessage());
            }
        }
        final List<Throwable> ofStore =
                causes.stream().filter(IOException.class::isInstance).toList();
        if (ofStore.isEmpty() || !(failure instanceof RemoteStoreException || failure instanceof IOException)) {
            return Advised.problemOf(failure);
        }
        // The log wraps the error of a full store in one with advice of its own.
        return FullStore.isFull((IOException) ofStore.get(0))
                ? "its store is full: location=" + location + ", cause=" + textOf(ofStore.get(ofStore.size() - 1))
                        + "; give the store more space"
                : "location=" + location + ", cause=" + textOf(ofStore.get(0))
                        + "; check that the store is mounted and reachable, and its permissions";
    }

    /** The message of a file system's exception is often only the path. */
    private static String textOf(Throwable failure) {
        return failure instanceof FileSystemException || failure.getMessage() == null
                ? failure.toString()
                : failure.getMessage();
    }

    /** Names a damaged object. Its offsets are those of the journal, which mean nothing to users. */
    public static String problemOf(DamagedObjectException damage) {
        return damage.getCause() instanceof ObjectStoreException refusal
                ? "an object of the backup cannot be read: " + refusal.getMessage()
                : "an object of the backup is " + damage.how() + ": location=" + damage.location() + ", key="
                        + damage.entry().key();
    }
}
