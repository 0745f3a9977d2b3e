package io.tidemark.jmh.cluster;

import io.tidemark.coordination.fixture.Processes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Starts and stops child JVMs. Every system gets the same heap and collector. */
public final class Jvm {
    public static final String CLASS_PATH = System.getProperty("java.class.path");

    /** Whether this JVM has the flag with which Tidemark uses Agrona's buffers. */
    public static final boolean HAS_FLAG =
            Object.class.getModule().isExported("jdk.internal.misc", Jvm.class.getModule());

    private Jvm() {}

    /** Returns a command that keeps its temporary files in {@code directory}. */
    public static ProcessBuilder command(
            String classPath, boolean hasFlag, Path directory, String main, List<String> arguments) {
        List<String> options = new ArrayList<>(List.of(
                "-Xms1g",
                "-Xmx1g",
                "-XX:+UseG1GC",
                "-XX:MaxGCPauseMillis=20",
                // A compiler thread that ends would take its CPU time out of the compilers' share.
                "-XX:-UseDynamicNumberOfCompilerThreads",
                "--add-opens=java.base/java.util.zip=ALL-UNNAMED",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                classPath));
        if (hasFlag) {
            options.add("--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED");
        }
        return Processes.java(options, main, arguments.toArray(String[]::new));
    }

    /** Starts a node, which must call {@link #haltWithParent}. */
    static Process startNode(Path directory, Map<String, String> environment, Class<?> main, String... arguments)
            throws IOException {
        ProcessBuilder node = command(CLASS_PATH, HAS_FLAG, directory, main.getName(), List.of(arguments));
        node.environment().putAll(environment);
        return node.redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** Keeps this JVM running until its standard input ends, which happens even if the parent is killed. */
    static void haltWithParent() {
        new Thread(() -> {
                    Processes.awaitParentExit(System.in);
                    Runtime.getRuntime().halt(0);
                })
                .start();
    }

    /** Lets a child run its shutdown hooks, then kills it and its descendants. */
    public static void stop(ProcessHandle child) {
        List<ProcessHandle> descendants = child.descendants().toList();
        child.destroy();
        child.onExit().completeOnTimeout(child, 10, TimeUnit.SECONDS).join();
        child.destroyForcibly();
        descendants.forEach(ProcessHandle::destroyForcibly);
    }
}
