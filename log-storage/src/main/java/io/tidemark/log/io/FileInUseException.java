package io.tidemark.log.io;

import java.io.IOException;

/**
 * Thrown on Windows when another program keeps a file open and so prevents a call. As with a lack of descriptors, the
 * call can be repeated later.
 */
public final class FileInUseException extends NoDescriptorException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message which file
     * @param cause the cause
     */
    public FileInUseException(String message, IOException cause) {
        super(message, cause);
    }
}
