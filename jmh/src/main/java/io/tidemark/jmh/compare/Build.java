package io.tidemark.jmh.compare;

import io.tidemark.jmh.cluster.Jvm;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;

/** A build of Tidemark, with the class path that runs today's benchmarks on it. */
record Build(String name, String classPath) {
    static final Build CURRENT = new Build("current", Jvm.CLASS_PATH);

    /** Returns a release that the script has built. Its own benchmarks are hidden by today's. */
    static Build release(Path target, String commit) {
        Path jar = target.resolve("releases/" + commit + ".jar");
        if (!Files.isRegularFile(jar)) {
            throw new IllegalArgumentException(
                    "the release is not built; give --release as a word of its own: file=" + jar);
        }
        return new Build(
                commit,
                String.join(File.pathSeparator, target.resolve("classes").toString(), jar.toString(), Jvm.CLASS_PATH));
    }

    /** Returns what distinguishes the build in the name of a file or a cluster. */
    String suffix() {
        return equals(CURRENT) ? "" : "@" + name;
    }
}
