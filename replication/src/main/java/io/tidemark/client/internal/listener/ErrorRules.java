package io.tidemark.client.internal.listener;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Decides what follows from an error of a handler or a codec. The first rule that matches decides. Thread-safe. */
record ErrorRules(List<Rule> rules) {
    /** Also ends a cycle of causes. */
    private static final int CAUSES_MAX = 32;

    /** Malformed bytes cause none of these. They are names because the host may lack their modules. */
    private static final Set<String> CONNECTION_ERRORS = Set.of(
            "java.io.InterruptedIOException",
            "java.net.SocketException",
            "java.net.UnknownHostException",
            "java.net.http.HttpTimeoutException",
            "java.nio.channels.ClosedChannelException",
            "java.sql.SQLTransientException",
            "java.util.concurrent.TimeoutException",
            "javax.net.ssl.SSLException");

    /** One rule of the application. */
    record Rule(Predicate<? super Throwable> test, Retry.Cause cause) {}

    /**
     * If no rule matches, a codec's exception is final, because the same bytes would fail again. That does not hold for
     * a connection error: if a schema registry is down for a minute, every record of that minute would become a dead
     * letter. Nor does it hold for an {@link Error} such as a lack of memory, which uses an ordinary attempt.
     */
    Retry.Cause classify(Throwable error, boolean isFromCodec) {
        for (Rule rule : rules) {
            if (matches(rule.test, error)) {
                return rule.cause;
            }
        }
        if (!isFromCodec || error instanceof Error) {
            return Retry.Cause.HANDLER;
        }
        return matches(ErrorRules::isConnectionError, error) ? Retry.Cause.TEMPORARY : Retry.Cause.FINAL;
    }

    private static boolean matches(Predicate<? super Throwable> test, Throwable error) {
        Throwable next = error;
        for (int depth = 0; next != null && depth < CAUSES_MAX; depth++, next = next.getCause()) {
            try {
                if (test.test(next)) {
                    return true;
                }
            } catch (RuntimeException noMatch) {
                // A rule that reads the message, for example, throws for a wrapper without one.
            }
        }
        return false;
    }

    private static boolean isConnectionError(Throwable error) {
        return Stream.<Class<?>>iterate(error.getClass(), Objects::nonNull, Class::getSuperclass)
                .anyMatch(type -> CONNECTION_ERRORS.contains(type.getName()));
    }
}
