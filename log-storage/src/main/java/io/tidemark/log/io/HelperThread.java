package io.tidemark.log.io;

import io.tidemark.log.thread.Runner;
import java.io.IOException;
import org.agrona.LangUtil;
import org.jspecify.annotations.Nullable;

/** Makes one call on a new platform thread, which the application does not interrupt. */
final class HelperThread<T> {
    /** What the thread runs. */
    interface Call<T> {
        @Nullable
        T run() throws IOException;
    }

    private @Nullable T result;
    private @Nullable Throwable failure;

    private HelperThread() {}

    /** Returns when the thread has ended, and keeps the interrupt flag. Without a thread, the caller makes the call. */
    static <T> @Nullable T call(String threadName, Call<T> call) throws IOException {
        final HelperThread<T> helper = new HelperThread<>();
        final Thread thread = new Runner(threadName, Runner.DETACHED).newThread(() -> helper.run(call));
        try {
            thread.start();
        } catch (final OutOfMemoryError noThreadAvailable) {
            return call.run();
        }
        Runner.join(thread);
        if (helper.failure != null) {
            LangUtil.rethrowUnchecked(helper.failure);
        }
        return helper.result;
    }

    private void run(Call<T> call) {
        try {
            result = call.run();
        } catch (final IOException | RuntimeException | Error e) {
            failure = e;
        }
    }
}
