package io.tidemark.jmh.cluster;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** Controls the library {@code cloud-disk.c}, which gives each node's process the fsyncs of a cloud volume. */
final class CloudDisk {
    private static final String LIBRARY = "cloud-disk.so";

    private final Path library;
    private final Path switchFile;

    CloudDisk(Path peers, Path directory) {
        library = peers.resolve(LIBRARY).toAbsolutePath();
        switchFile = directory.resolve("cloud-disk-is-on");
    }

    /** Returns what a node's environment needs. Without the library, a node can still use the local disk. */
    Map<String, String> environment() {
        return Files.exists(library)
                ? Map.of("LD_PRELOAD", library.toString(), "CLOUD_DISK_SWITCH", switchFile.toString())
                : Map.of();
    }

    /** Linux ignores a library that it cannot preload, and the local disk would then pass for the cloud disk. */
    void requireIn(Process node) throws IOException {
        Path mappings = Path.of("/proc", Long.toString(node.pid()), "maps");
        if (!Files.readString(mappings, StandardCharsets.ISO_8859_1).contains(LIBRARY)) {
            throw new IOException("a node has not loaded the cloud disk; install a C compiler, and run jmh/compare in"
                    + " a path without spaces or colons: library=" + library);
        }
    }

    void turn(boolean isOn) throws IOException {
        if (isOn) {
            Files.writeString(switchFile, "");
        } else {
            Files.deleteIfExists(switchFile);
        }
    }
}
