package io.tidemark.jmh.compare;

import io.tidemark.jmh.cluster.Jvm;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.stream.Stream;

/** A build of Tidemark, with the class path that runs today's benchmarks on it. */
record Build(String name, String classPath) {
    static final Build CURRENT = new Build("current", Jvm.CLASS_PATH);

    /** Returns a release that the script has built. Its own benchmarks are hidden by today's. */
    static Build release(Path target, String commit) throws IOException {
        Path jar = target.resolve("releases/" + commit + ".jar");
        if (!Files.isRegularFile(jar)) {
            throw new IllegalArgumentException(
                    "the release is not built; give --release as a word of its own: file=" + jar);
        }
        Path current = target.resolve("benchmarks.jar");
        String rest = Files.exists(current) ? withoutNativeLibraries(current).toString() : Jvm.CLASS_PATH;
        return new Build(
                commit,
                String.join(File.pathSeparator, target.resolve("classes").toString(), jar.toString(), rest));
    }

    /** Netty falls back from epoll to NIO if the class path has two versions of its native library. */
    private static Path withoutNativeLibraries(Path jar) throws IOException {
        Path copy =
                Files.copy(jar, jar.resolveSibling("benchmarks-for-release.jar"), StandardCopyOption.REPLACE_EXISTING);
        try (FileSystem zip = FileSystems.newFileSystem(copy);
                Stream<Path> libraries = Files.list(zip.getPath("META-INF/native"))) {
            for (Path library : libraries.filter(Files::isRegularFile).toList()) {
                Files.delete(library);
            }
        }
        return copy;
    }

    /** Returns what distinguishes the build in the name of a file or a cluster. */
    String suffix() {
        return equals(CURRENT) ? "" : "@" + name;
    }
}
