package io.tidemark.coordination;

import io.tidemark.coordination.internal.support.SystemSeam;
import java.io.CharConversionException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * A password or its source. It is read on each use, so it can be rotated without a restart. It never appears in {@link
 * #toString} or in exceptions. Compared by identity. Thread-safe.
 */
public final class Secret {
    /** The maximum size of a secret file, in bytes. */
    public static final int FILE_SIZE_BYTES_MAX = 64 * 1024;

    /** Reads the secret. The message of an IOException must be safe to show. */
    @FunctionalInterface
    private interface Source {
        String read() throws IOException;
    }

    private final Source source;
    private final String origin;

    private Secret(Source source, String origin) {
        this.source = source;
        this.origin = origin;
    }

    /**
     * Returns a secret held in memory.
     *
     * @param value the password
     * @return the secret
     * @throws IllegalArgumentException if it is empty
     */
    public static Secret of(String value) {
        if (value.isEmpty()) {
            throw new IllegalArgumentException("a secret must not be empty; leave it out if there is none");
        }
        return new Secret(() -> value, "memory");
    }

    /**
     * Returns a secret from an external source, such as a vault.
     *
     * @param supplier supplies the password; called on each use, from any thread, and should not block for long
     */
    public static Secret from(Supplier<String> supplier) {
        Objects.requireNonNull(supplier, "supplier");
        return from(supplier, "supplier");
    }

    static Secret from(Supplier<String> supplier, String origin) {
        return new Secret(supplier::get, origin);
    }

    /**
     * Returns a secret whose value is the contents of a file, without trailing line terminators.
     *
     * @param file the file, in UTF-8, at most {@link #FILE_SIZE_BYTES_MAX} long; read at each use
     * @return the secret
     */
    public static Secret file(Path file) {
        return new Secret(
                () -> withoutLineEnd(SystemSeam.readSecret(file, FILE_SIZE_BYTES_MAX)),
                "file=" + file.toAbsolutePath());
    }

    private static String withoutLineEnd(String text) {
        int length = text.length();
        while (length > 0 && (text.charAt(length - 1) == '\n' || text.charAt(length - 1) == '\r')) {
            length--;
        }
        return text.substring(0, length);
    }

    /**
     * Returns the non-empty password. Do not retain it, log it or include it in a message.
     *
     * @throws CoordinationException if it is unreadable or empty; the message names only the source
     */
    public String reveal() {
        String value;
        try {
            value = source.read();
        } catch (CharConversionException malformed) {
            throw new CoordinationException(
                    "a secret cannot be read: " + origin + ", cause=" + malformed.getMessage(), malformed);
        } catch (IOException unreadable) {
            throw new CoordinationException(
                    "a secret cannot be read: " + origin + "; check that the file exists, is readable and small",
                    unreadable);
        } catch (RuntimeException thrown) {
            // Drop the cause: its message may contain the secret.
            throw new CoordinationException("a secret cannot be read: " + origin + ", thrown="
                    + thrown.getClass().getName() + "; check the source of the secret");
        }
        if (value == null || value.isEmpty()) {
            throw new CoordinationException("a secret is empty: " + origin + "; provide a value or omit the secret");
        }
        return value;
    }

    /** Names the source, never the secret. */
    @Override
    public String toString() {
        return "Secret[" + origin + "]";
    }
}
