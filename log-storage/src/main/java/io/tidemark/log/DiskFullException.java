package io.tidemark.log;

/**
 * Thrown when disk space, quota or file descriptors are exhausted.
 * The operation had no effect, the log remains usable, and the call can
 * be retried once they are available.
 *
 * <p>A write that fails although its file can still be opened for writing counts as a full disk, also on btrfs, ZFS and
 * bcachefs. The log then uses the files in {@code tidemark.reserve} to write its metadata. These have at most 512 KiB
 * together, so a larger file of reader positions needs free space on the disk.
 *
 * <p>An append also throws this at a limit on file size, address space or mappings, which the message names. At such a
 * limit, or without a free file descriptor, a read throws a plain {@link StorageException}. A lack of descriptors fails
 * the log only during a close or a truncation.
 */
public class DiskFullException extends StorageException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message the detail message
     * @param cause the cause
     */
    public DiskFullException(String message, Throwable cause) {
        super(message, cause);
    }

    DiskFullException(String message) {
        super(message);
    }
}
