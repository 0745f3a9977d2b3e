package io.tidemark.transport;

import io.tidemark.log.LogSlice;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * An accepted connection of another protocol, whose requests start with a big-endian length. It opens when the first
 * bytes arrive. If the peer closes it, frames held by a pause are still delivered before the close is.
 *
 * <p>After the login, a request above the limit of a frame arrives in parts, for up to 256 MiB. Each part but the last
 * has {@link Frame#bytesToFollow}.
 */
public interface RawConnection extends Connection {
    /** Copies bytes to the send buffer, without framing. */
    void write(DirectBuffer bytes, int index, int length);

    /** Appends a slice without framing, and takes over its lease. */
    void write(LogSlice slice);

    /** Takes over the reservation of the frame being delivered, if it has one. The caller must release it. */
    RequestMemory.@Nullable Reservation takeReservation();

    /** Returns whether the connection uses TLS. */
    boolean isEncrypted();

    /**
     * Runs a slow password check on the transport's login thread, and passes its result to {@code then} on the
     * transport's thread. If the check fails or too many are waiting, reports that and closes the connection instead.
     * The check of a connection that has closed is skipped.
     */
    <T> void checkPassword(Supplier<T> check, Consumer<T> then);
}
