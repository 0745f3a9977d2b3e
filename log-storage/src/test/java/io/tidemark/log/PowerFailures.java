package io.tidemark.log;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.ServiceLoader;

/** Writes what a power failure leaves. When the command line's tests run this, {@code log verify} checks each image. */
public final class PowerFailures {
    /** Sees each image before the test opens it. Thread-safe. */
    public interface Inspector {
        /** Throws if the image is not acceptable. */
        void inspect(FileSystem disk, Path image) throws IOException;
    }

    private static final List<Inspector> INSPECTORS = ServiceLoader.load(Inspector.class).stream()
            .map(ServiceLoader.Provider::get)
            .toList();

    private PowerFailures() {}

    static void writeDurableImage(FaultyFileSystem disk, Path source, Path target) throws IOException {
        disk.writeDurableImage(source, target);
        inspect(disk, target);
    }

    static void writeImage(FaultyFileSystem disk, Path source, Path target, long seed) throws IOException {
        disk.writePowerFailureImage(source, target, seed);
        inspect(disk, target);
    }

    private static void inspect(FaultyFileSystem disk, Path image) {
        for (final Inspector inspector : INSPECTORS) {
            disk.withoutFaults(() -> {
                try {
                    inspector.inspect(disk, image);
                } catch (final IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }
    }
}
