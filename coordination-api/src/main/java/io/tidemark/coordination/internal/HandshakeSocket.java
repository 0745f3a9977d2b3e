package io.tidemark.coordination.internal;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.util.function.BooleanSupplier;

/**
 * A socket that leaves the failure of a write to the next read, until a handshake has ended.
 *
 * <p>A server that rejects a client's certificate sends an alert and closes the connection. The client may still be
 * writing its part of the handshake. The JDK would then report a broken pipe, and never read the alert.
 */
public final class HandshakeSocket extends Socket {
    private final BooleanSupplier isInHandshake;

    /** Creates an unconnected socket. The thread of a failed write calls {@code isInHandshake}. */
    public HandshakeSocket(BooleanSupplier isInHandshake) {
        this.isInHandshake = isInHandshake;
    }

    @Override
    public OutputStream getOutputStream() throws IOException {
        return new FilterOutputStream(super.getOutputStream()) {
            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                try {
                    out.write(bytes, offset, length);
                } catch (SocketException closed) {
                    if (!isInHandshake.getAsBoolean()) {
                        throw closed;
                    }
                }
            }
        };
    }
}
