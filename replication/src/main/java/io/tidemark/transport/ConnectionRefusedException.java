package io.tidemark.transport;

import org.jspecify.annotations.Nullable;

/** Reports that the peer's operating system refused the connection, which is evidence that the process has exited. */
public final class ConnectionRefusedException extends TransportException {
    private static final long serialVersionUID = 1L;

    public ConnectionRefusedException(String text, @Nullable Throwable cause) {
        super(text, cause);
    }
}
