package io.tidemark.log;

import java.util.Locale;

/**
 * The compression codec of a batch. Except for {@link #NONE} and {@link #GZIP}, the application must put the codec's
 * {@link #artifact()} on the class path or module path.
 */
public enum Compression {
    /** No compression. */
    NONE(0, ""),
    /** Gzip, using the JDK's implementation. */
    GZIP(1, ""),
    /** Snappy, with snappy-java's framing. */
    SNAPPY(2, "org.xerial.snappy:snappy-java"),
    /** LZ4, in the LZ4 frame format. */
    LZ4(3, "at.yawk.lz4:lz4-java"),
    /** Zstandard. */
    ZSTD(4, "com.github.luben:zstd-jni");

    /**
     * Maximum uncompressed size of the records of one batch: 64 MiB. Leaders and readers both reject larger batches.
     */
    public static final int DECOMPRESSED_BYTES_MAX = 64 << 20;

    private final int id;
    private final String artifact;

    Compression(int id, String artifact) {
        this.id = id;
        this.artifact = artifact;
    }

    /** Returns the codec id stored in a batch's attributes, from 0 to 4. */
    public int id() {
        return id;
    }

    /** Returns the lower-case name. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the Maven {@code group:artifact} of the required library, or an empty string if there is none. */
    public String artifact() {
        return artifact;
    }

    /**
     * Returns the codec with the given id from a batch's attributes.
     *
     * @throws IllegalArgumentException if the id is unknown
     */
    public static Compression ofId(int id) {
        return switch (id) {
            case 0 -> NONE;
            case 1 -> GZIP;
            case 2 -> SNAPPY;
            case 3 -> LZ4;
            case 4 -> ZSTD;
            default -> throw new IllegalArgumentException("no such codec: id=" + id + "; there are 0 to 4");
        };
    }
}
