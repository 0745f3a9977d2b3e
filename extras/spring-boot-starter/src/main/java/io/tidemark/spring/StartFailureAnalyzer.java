package io.tidemark.spring;

import io.tidemark.broker.BrokerStartException;
import io.tidemark.client.BrokersUnreachableException;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;

/** Replaces the stack trace of a failed start with its cause and the remedy. */
final class StartFailureAnalyzer implements FailureAnalyzer {
    @Override
    public @Nullable FailureAnalysis analyze(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String action = action(cause);
            if (action != null) {
                return new FailureAnalysis("Tidemark could not start: " + cause.getMessage(), action, cause);
            }
        }
        return null;
    }

    private static @Nullable String action(Throwable cause) {
        if (cause instanceof InvalidPropertiesException) {
            return "Correct the tidemark.* property, the bean or the dependency that the description names.";
        }
        if (cause instanceof RestoreFailedException) {
            return "Correct the cause above, and start again. An unfinished restore then continues.";
        }
        if (cause instanceof BrokersUnreachableException) {
            return "Start a broker, or correct tidemark.client.bootstrap-servers and the client's security settings.";
        }
        return cause instanceof BrokerStartException
                ? "Correct the cause above. Start with --debug to see the stack trace."
                : null;
    }
}
