package io.tidemark.log.io.internal;

import java.lang.System.Logger.Level;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** An error that keeps its problem apart from its advice, for callers whose users need other advice. */
public interface Advised {
    /** A listener for {@code Log.onRemoteMessage} that gets each message without advice. */
    interface Listener extends BiConsumer<Level, String> {
        /** {@code error} is the one that the message reports, if there is one. */
        void onProblem(Level level, String problem, @Nullable Throwable error);

        @Override
        default void accept(Level level, String message) {
            onProblem(level, message, null);
        }
    }

    /** Returns the message without the advice. */
    String problem();

    /** Returns the problem of such an error. Any other message stays whole, because its advice may be the store's. */
    static String problemOf(Throwable error) {
        return error instanceof Advised advised ? advised.problem() : String.valueOf(error.getMessage());
    }
}
