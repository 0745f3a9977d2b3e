package io.tidemark.coordination;

import io.tidemark.coordination.internal.support.SystemSeam;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Client settings common to all coordination back ends. Immutable.
 *
 * @param callbackExecutor runs dependent stages and listeners; owned by the caller. If empty, the client starts and
 *     stops one daemon thread
 * @param operationTimeout the timeout of each call, from 1 ms to 1 hour; default: 10 s
 * @param connectTimeout the timeout of one connection attempt, from 1 ms to 1 hour; default: 5 s
 * @param nanoClock the monotonic clock for session deadlines, in nanoseconds
 * @param clientName the prefix of the client's thread names; 1 to 64 characters
 * @param callbackErrorHandler receives exceptions thrown by listeners; default: logs a warning
 * @param credentials the client's credentials; empty for no authentication
 * @param tls the TLS settings; empty for plaintext
 */
public record CoordinationConfig(
        Optional<Executor> callbackExecutor,
        Duration operationTimeout,
        Duration connectTimeout,
        LongSupplier nanoClock,
        String clientName,
        Consumer<Throwable> callbackErrorHandler,
        Optional<Credentials> credentials,
        Optional<TlsConfig> tls) {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinationConfig.class);
    private static final Duration TIMEOUT_MIN = Duration.ofMillis(1);
    private static final Duration TIMEOUT_MAX = Duration.ofHours(1);
    private static final int CLIENT_NAME_LENGTH_MAX = 64;

    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if values are out of range; the message lists all of them
     */
    public CoordinationConfig {
        Objects.requireNonNull(callbackExecutor, "callbackExecutor");
        Objects.requireNonNull(nanoClock, "nanoClock");
        Objects.requireNonNull(callbackErrorHandler, "callbackErrorHandler");
        Objects.requireNonNull(credentials, "credentials");
        Objects.requireNonNull(tls, "tls");
        List<String> problems = new ArrayList<>();
        checkTimeout("operationTimeout", operationTimeout, problems);
        checkTimeout("connectTimeout", connectTimeout, problems);
        if (clientName.isBlank() || clientName.length() > CLIENT_NAME_LENGTH_MAX) {
            problems.add(
                    "clientName must have 1 to " + CLIENT_NAME_LENGTH_MAX + " characters: clientName=" + clientName);
        }
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException("invalid coordination configuration: " + String.join("; ", problems));
        }
    }

    private static void checkTimeout(String name, Duration value, List<String> problems) {
        if (value.compareTo(TIMEOUT_MIN) < 0 || value.compareTo(TIMEOUT_MAX) > 0) {
            problems.add(name + " must be between " + TIMEOUT_MIN + " and " + TIMEOUT_MAX + ": " + name + "=" + value);
        }
    }

    /** Returns a builder initialized with the defaults. */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns the default configuration. */
    public static CoordinationConfig defaults() {
        return builder().build();
    }

    /** A builder of {@link CoordinationConfig}. Not thread-safe. */
    public static final class Builder {
        private Optional<Executor> callbackExecutor = Optional.empty();
        private Duration operationTimeout = Duration.ofSeconds(10);
        private Duration connectTimeout = Duration.ofSeconds(5);
        private LongSupplier nanoClock = SystemSeam.nanoClock();
        private String clientName = "coordination";
        private Consumer<Throwable> callbackErrorHandler =
                thrown -> LOG.warn("Coordination listener threw an exception; continuing with the next event", thrown);
        private Optional<Credentials> credentials = Optional.empty();
        private Optional<TlsConfig> tls = Optional.empty();

        private Builder() {}

        /** Sets the executor for dependent stages and listeners. The caller shuts it down after closing the client. */
        public Builder callbackExecutor(Executor value) {
            callbackExecutor = Optional.of(value);
            return this;
        }

        /** Sets the timeout of each call, from 1 ms to 1 hour. */
        public Builder operationTimeout(Duration value) {
            operationTimeout = value;
            return this;
        }

        /** Sets the timeout of one connection attempt, from 1 ms to 1 hour. */
        public Builder connectTimeout(Duration value) {
            connectTimeout = value;
            return this;
        }

        /** Sets the monotonic clock, in nanoseconds from an arbitrary origin. */
        public Builder nanoClock(LongSupplier value) {
            nanoClock = value;
            return this;
        }

        /** Sets the client name, which prefixes its thread names. */
        public Builder clientName(String value) {
            clientName = value;
            return this;
        }

        /** Sets the handler for exceptions thrown by listeners. It must not throw. */
        public Builder callbackErrorHandler(Consumer<Throwable> value) {
            callbackErrorHandler = value;
            return this;
        }

        /** Sets the credentials. They are never part of the URI, which appears in logs. */
        public Builder credentials(Credentials value) {
            credentials = Optional.of(value);
            return this;
        }

        /** Enables TLS with the given settings. */
        public Builder tls(TlsConfig value) {
            tls = Optional.of(value);
            return this;
        }

        /**
         * Validates the settings and builds the configuration.
         *
         * @return the configuration
         * @throws IllegalArgumentException if values are out of range; the message lists all of them
         */
        public CoordinationConfig build() {
            return new CoordinationConfig(
                    callbackExecutor,
                    operationTimeout,
                    connectTimeout,
                    nanoClock,
                    clientName,
                    callbackErrorHandler,
                    credentials,
                    tls);
        }
    }
}
