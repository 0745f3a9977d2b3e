package io.tidemark.log.codec;

import io.tidemark.log.Compression;
import java.io.File;
import java.io.IOException;
import java.util.Objects;

/**
 * Finds out why a codec's library did not load. Snappy and zstd unpack native code into a temporary directory, and LZ4
 * falls back to Java. This class tries that directory itself, because the libraries' errors name other causes, and the
 * JVM reports only "Could not initialize class" from the second use on.
 */
public final class CodecDiagnosis {
    private static final long NATIVE_LIBRARY_BYTES_MAX = 2 << 20;

    private CodecDiagnosis() {}

    /** Returns the cause and the remedy. */
    public static String explain(Compression compression, Throwable failure) {
        if (compression == Compression.LZ4 || !isFromInitializer(failure)) {
            return "put the artifact on the class path or the module path, or produce with another compression";
        }
        final String property = compression == Compression.SNAPPY ? "org.xerial.snappy.tempdir" : "ZstdTempFolder";
        final File directory = new File(System.getProperty(property, System.getProperty("java.io.tmpdir")));
        final String problem = problemOf(directory);
        if (problem.isEmpty()) {
            // Newer JVMs attach the first error to the later ones.
            final Throwable first = Objects.requireNonNullElse(failure.getCause(), failure);
            return "its native code does not load on this platform: os=" + System.getProperty("os.name") + ", arch="
                    + System.getProperty("os.arch") + ", cause="
                    + first.toString().replace('\n', ' ') + "; produce with gzip or lz4, or use a"
                    + " build of the artifact for this platform. If you have just repaired " + directory
                    + ", restart the JVM";
        }
        return "it unpacks native code into a temporary directory that " + problem + ": directory=" + directory
                + "; restart the JVM with -D" + property + "=DIR, where DIR is writable and not mounted noexec";
    }

    private static boolean isFromInitializer(Throwable failure) {
        return failure instanceof UnsatisfiedLinkError
                || failure instanceof ExceptionInInitializerError
                || String.valueOf(failure.getMessage()).startsWith("Could not initialize class");
    }

    /** Returns an empty string if the directory is usable. The libraries bypass the log's file system, so this does. */
    private static String problemOf(File directory) {
        final File probe;
        try {
            probe = File.createTempFile("tidemark", null, directory);
        } catch (final IOException e) {
            return "is not writable (" + e.getMessage() + ")";
        }
        final boolean isExecutable = probe.setExecutable(true) && probe.canExecute();
        final var unused = probe.delete();
        if (!isExecutable) {
            return "is mounted noexec";
        }
        return directory.getUsableSpace() < NATIVE_LIBRARY_BYTES_MAX ? "is full" : "";
    }
}
