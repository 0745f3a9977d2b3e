package io.tidemark.coordination;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The result of winning a {@link LeaderElection}. Ends with its session, on {@link #resign}, or when its key is
 * deleted.
 */
public interface Leadership {
    /**
     * Returns the persistent term, which starts at 1 and increases by one with each leader. Use it as the fencing token
     * for storage and peers.
     */
    long term();

    /**
     * Adds the condition that no later leader has been elected. A leader should guard every write.
     *
     * @param builder the transaction; the condition becomes its next operation
     * @return the same builder
     */
    Txn.Builder guard(Txn.Builder builder);

    /**
     * Returns whether the leadership is guaranteed for at least {@code margin} from now; see {@link Session#isValid}.
     * Always false once {@link #lost} has completed.
     */
    boolean isValid(Duration margin);

    /** Returns a stage that completes when the leadership ends for any reason. It never fails. */
    CompletionStage<@Nullable Void> lost();

    /**
     * Resigns, so that another candidate can be elected immediately. {@link #isValid} is false from this call on.
     *
     * @return a stage that completes when the key is deleted. If the service is unreachable it fails like a
     *     transaction, and the key is deleted when the session ends. After a rejection it fails too, and the deletion
     *     is retried in the background
     */
    CompletionStage<@Nullable Void> resign();
}
