package io.tidemark.coordination;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A running watch on a subtree, see {@link Coordination#watch}. */
public interface Watch extends AutoCloseable {
    /**
     * Returns a stage that completes after the first snapshot is delivered, or fails if the watch is closed or rejected
     * first.
     */
    CompletionStage<@Nullable Void> ready();

    /**
     * Closes the watch. No callback starts after this returns, but one may still be running on another thread.
     * Idempotent.
     */
    @Override
    void close();
}
