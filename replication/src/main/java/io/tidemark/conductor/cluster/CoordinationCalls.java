package io.tidemark.conductor.cluster;

import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Runs the callbacks of asynchronous calls on the conductor's thread, with failures unwrapped. */
public final class CoordinationCalls {
    private final Executor conductor;

    public CoordinationCalls(Executor conductor) {
        this.conductor = conductor;
    }

    public <T> void then(CompletionStage<T> stage, Consumer<? super T> onResult, Consumer<Throwable> onFailure) {
        var unused = stage.whenComplete((result, failure) -> conductor.execute(() -> {
            if (failure == null) {
                onResult.accept(result);
            } else if (unwrap(failure) instanceof Error fatal && !(fatal instanceof InternalError)) {
                // A retry would hide it. An InternalError is an I/O error in one mapped log, which the caller handles.
                throw fatal;
            } else {
                onFailure.accept(unwrap(failure));
            }
        }));
    }

    public static Throwable unwrap(Throwable failure) {
        Throwable cause = failure;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }
}
