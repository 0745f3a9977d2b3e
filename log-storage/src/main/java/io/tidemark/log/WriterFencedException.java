package io.tidemark.log;

/**
 * Thrown when a log may not write to its archive: another log has taken it over, it contradicts the local records, or
 * the log's directory is a copy. The log then uploads nothing and deletes no local record by retention. An append
 * throws it if the archive has another record at that offset. {@link ArchiveAdmin} has the ways out.
 *
 * <p>A log claims its archive in the background when it opens. In a directory that looks like the original, the first
 * append waits up to 3 s for that, and then proceeds. The log is fenced later if it was an older copy. In a copy, an
 * append waits up to 30 s for the archive's first reply, and throws {@link RemoteStoreException} until there is one.
 *
 * <p>The log stores a fence. Besides through {@link ArchiveAdmin}, the fence ends at an open with a location that holds
 * nothing or an unused copy of the archive. Another name for the same location does not end it. If the archive was
 * replaced by an older copy, put the current one back and open the log again.
 */
public class WriterFencedException extends RemoteStoreException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception. */
    public WriterFencedException(String message) {
        super(message, null);
    }
}
