package io.tidemark.backup.internal;

import io.tidemark.backup.BackupException;
import io.tidemark.log.DiskFullException;
import io.tidemark.log.StorageException;
import io.tidemark.log.WriterFencedException;

/** Turns the errors of a journal's log into errors of the backup. */
final class StoreErrors {
    private StoreErrors() {}

    /** Replaces the advice of the log's error, which is for an application's own log. */
    static BackupException explained(StorageException failure, WriterSettings settings) {
        if (failure instanceof WriterFencedException) {
            return new BackupException(
                    "another writer has taken the backup over: location=" + settings.location()
                            + "; run this again if that writer does not continue",
                    failure);
        }
        final String advice = failure instanceof DiskFullException
                ? "give the work directory 256 MiB of free space, or choose another: directory="
                        + settings.workDirectory()
                : "check that the store is reachable and writable, and has space";
        return new BackupException(
                "the backup cannot be written: " + JournalReader.problemOf(failure) + "; " + advice, failure);
    }
}
