package io.tidemark.log.io;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One location in a store of named, immutable objects, such as a directory or a prefix in an S3 bucket. A key is a
 * relative path of lower-case letters, digits, {@code -}, {@code .} and {@code /}. A write is atomic, and is durable
 * and visible to every reader when it returns. A write that throws may still take effect, also much later.
 *
 * <p>Implementations must be thread-safe, and should end a call when its thread is interrupted. Neither their location
 * nor their exceptions may contain credentials. A store that is full throws {@link NoSpaceException}. With {@link
 * ObjectStoreException}, a store tells the log whether to repeat a request.
 */
public interface ObjectStore extends Closeable {
    /** The bytes of an object. */
    @FunctionalInterface
    interface Content {
        /** Returns a new stream from the first byte, which the store closes. */
        InputStream open() throws IOException;
    }

    /**
     * An object with its version.
     *
     * @param bytes the whole content
     * @param version differs whenever the content does, as an ETag does
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Versioned(byte[] bytes, String version) {}

    /**
     * What a listing says about an object.
     *
     * @param sizeBytes negative if it is unknown
     * @param isCold whether its storage class may keep it from being read, as Glacier does until it is restored
     */
    record Listed(String key, long sizeBytes, boolean isCold) {}

    /** Opens the locations of one URI scheme. Found with {@link java.util.ServiceLoader}. */
    interface Provider {
        /** Returns the scheme in lower case, such as {@code s3}. */
        String scheme();

        /**
         * Returns the store at a location, without contacting it.
         *
         * @throws IllegalArgumentException if the location is invalid
         */
        ObjectStore open(URI location);
    }

    /** Returns the location as a URI or an absolute path. A log stores it, and shows it in messages. */
    String location();

    /** Writes an object of exactly {@code length} bytes. If the content throws or ends early, it writes nothing. */
    void put(String key, long length, Content content) throws IOException;

    /**
     * Writes a small object if it still has a version. Of concurrent calls with the same version, at most one succeeds.
     *
     * @param version null if the object must not exist
     * @return the new version, or null if the condition failed. A store that repeats a request may also return null
     *     for a write that has succeeded.
     */
    @Nullable
    String replace(String key, @Nullable String version, byte[] bytes) throws IOException;

    /**
     * Returns a small object, or null if it does not exist.
     *
     * @throws IOException also if it is larger than {@code bytesMax}
     */
    @Nullable
    Versioned get(String key, int bytesMax) throws IOException;

    /**
     * Opens a range of an object. The stream ends early if the object does, and throws if the transfer breaks.
     *
     * @param length 1 or more
     * @return a stream for the caller to close, or null if the object does not exist
     */
    @Nullable
    InputStream read(String key, long position, long length) throws IOException;

    /**
     * Returns the first keys below a directory in ascending order. It returns none only at the end.
     *
     * @param prefix ends with {@code /}; no key below it has another {@code /}
     * @param afterKey only greater keys are returned; may be empty
     */
    List<String> list(String prefix, String afterKey, int keysMax) throws IOException;

    /** Like {@link #list}, with what the store knows about each object. The default knows only the keys. */
    default List<Listed> listDetails(String prefix, String afterKey, int keysMax) throws IOException {
        return list(prefix, afterKey, keysMax).stream()
                .map(key -> new Listed(key, -1, false))
                .toList();
    }

    /** Deletes an object, if it exists. */
    void delete(String key) throws IOException;

    /** Releases connections and threads. The default does nothing. */
    @Override
    default void close() throws IOException {}
}
