package io.tidemark.spring;

import io.tidemark.broker.BrokerStartException;
import io.tidemark.client.BrokersUnreachableException;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;

/** Replaces the stack trace of a failed start with its cause and the remedy. */
final class StartFailureAnalyzer implements FailureAnalyzer {
    private static final String CLASS_PATH_FLAG = "--add-exports java.base/jdk.internal.misc=ALL-UNNAMED";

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
        if ((cause instanceof BrokerStartException || cause instanceof IllegalStateException)
                && String.valueOf(cause.getMessage()).contains(CLASS_PATH_FLAG)) {
            return "Pass " + CLASS_PATH_FLAG + " to the JVM, also in the IDE, in tests, and in spring-boot:run or"
                    + " bootRun. For java -jar, the manifest entry 'Add-Exports: java.base/jdk.internal.misc'"
                    + " is enough.";
        }
        if (cause instanceof InvalidPropertiesException) {
            return "Correct the application's tidemark.* properties.";
        }
        if (cause instanceof BrokersUnreachableException) {
            return "Start a broker, or correct tidemark.client.bootstrap-servers and the client's security settings.";
        }
        return cause instanceof BrokerStartException
                ? "Correct the cause above. Start with --debug to see the stack trace."
                : null;
    }
}
