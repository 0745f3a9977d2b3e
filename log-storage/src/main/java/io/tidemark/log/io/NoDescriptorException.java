package io.tidemark.log.io;

import java.io.IOException;

/** Thrown when a file or directory cannot be opened because no file descriptor is free. The call had no effect. */
public sealed class NoDescriptorException extends IOException permits FileInUseException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message which file
     * @param cause the cause
     */
    public NoDescriptorException(String message, IOException cause) {
        super(message, cause);
    }

    /**
     * Tests whether a failure is due to a lack of descriptors.
     *
     * @param failure any failure
     * @return whether it or its direct cause has this type
     */
    public static boolean explains(Throwable failure) {
        return failure instanceof NoDescriptorException || failure.getCause() instanceof NoDescriptorException;
    }
}
