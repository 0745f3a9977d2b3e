package io.tidemark.coordination;

import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A running watch on a subtree, see {@link Coordination#watch}. */
public interface Watch extends AutoCloseable {
    /**
     * Returns a stage that completes after the first snapshot is delivered, or fails if the watch is closed or rejected
     * first. A rejected watch stays open and retries until it is closed.
     */
    CompletionStage<@Nullable Void> ready();

    /**
     * Returns why the watch does not follow the store now. Any thread may call this; it takes no lock.
     *
     * <ul>
     *   <li>Empty: the watch works, or it waits for its first snapshot and nothing has failed yet.
     *   <li>{@link ConnectionLostException}: the service is unreachable or has no quorum.
     *   <li>{@link CoordinationClosedException}: the watch or its client has been closed. This is final.
     *   <li>Any other exception is a rejection, which usually lasts until an operator acts. It is an {@link
     *       AccessDeniedException} for a certificate, a login or a permission, and a plain {@link
     *       CoordinationException} for a password or TLS file that cannot be read.
     * </ul>
     *
     * <p>The next snapshot ends an interruption. Until then, a lost connection does not replace a rejection.
     */
    Optional<Throwable> interruption();

    /**
     * Closes the watch. No callback starts after this returns, but one may still be running on another thread.
     * Idempotent.
     */
    @Override
    void close();
}
