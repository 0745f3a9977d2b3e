package io.tidemark.spring;

/** The restore at the application's start has failed. Unlike its cause, it needs no class of the backup's library. */
final class RestoreFailedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    RestoreFailedException(RuntimeException cause) {
        super(PropertyNames.BACKUP_RESTORE.property() + ": " + cause.getMessage(), cause);
    }
}
