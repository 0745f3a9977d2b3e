package io.tidemark.testing;

import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Finds a program that only some tests need, and that a user who is not root may be unable to install. */
public final class OptionalProgram {
    private OptionalProgram() {}

    /**
     * Returns the program with this name on the PATH, or at this absolute path. If there is none, the calling test is
     * skipped, and {@code ./verify} reports it as left out. In CI and with {@code tidemark.long}, the test fails
     * instead.
     */
    public static Path require(String name, String advice) {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .map(directory -> Path.of(directory).resolve(name).toAbsolutePath())
                .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
                .findFirst()
                .orElseGet(() -> {
                    String reason = name + " is missing; " + advice;
                    boolean isRequired = "true".equals(System.getenv("CI")) || Boolean.getBoolean("tidemark.long");
                    return isRequired ? fail(reason) : abort(reason);
                });
    }

    /** Does the same for etcd. */
    public static Path requireEtcd() {
        return require("etcd", "install it (Debian: apt-get install etcd-server)");
    }
}
