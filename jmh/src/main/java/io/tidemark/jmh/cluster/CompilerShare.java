package io.tidemark.jmh.cluster;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Measures how much of the CPU time of some JVMs their JIT compilers take. Needs Linux. */
public final class CompilerShare {
    /** The name of the metric, which is a percentage. */
    public static final String METRIC = "jit";

    /** The fields of a {@code stat} file after the name that precede the user and the system time. */
    private static final int FIELDS_BEFORE_TIMES = 11;

    private static final double TICKS_PER_SECOND = 100;

    private final List<Path> processes;
    private final List<Path> compilers;
    private final long compilerTicks;
    private final long allTicks;

    /** Starts measuring this JVM and its descendants. */
    public CompilerShare() {
        this(Stream.concat(
                Stream.of(ProcessHandle.current()), ProcessHandle.current().descendants()));
    }

    CompilerShare(Stream<ProcessHandle> jvms) {
        processes = jvms.map(jvm -> Path.of("/proc", Long.toString(jvm.pid()))).toList();
        compilers = processes.stream().flatMap(CompilerShare::compilersOf).toList();
        compilerTicks = ticks(compilers);
        allTicks = ticks(processes);
    }

    /** Returns the CPU time of all other threads. */
    double otherSeconds() {
        return ((ticks(processes) - allTicks) - (ticks(compilers) - compilerTicks)) / TICKS_PER_SECOND;
    }

    public double percent() {
        return 100.0 * Math.max(0, ticks(compilers) - compilerTicks) / Math.max(1, ticks(processes) - allTicks);
    }

    private static Stream<Path> compilersOf(Path process) {
        File[] threads = process.resolve("task").toFile().listFiles();
        return Stream.of(Objects.requireNonNullElse(threads, new File[0]))
                .map(File::toPath)
                .filter(thread -> stat(thread).contains(" CompilerThre"));
    }

    private static long ticks(List<Path> tasks) {
        return tasks.stream()
                .map(CompilerShare::stat)
                .flatMap(stat -> Stream.of(stat.substring(stat.lastIndexOf(')') + 1)
                                .strip()
                                .split(" "))
                        .skip(FIELDS_BEFORE_TIMES)
                        .limit(2))
                .mapToLong(Long::parseLong)
                .sum();
    }

    private static String stat(Path task) {
        try {
            return Files.readString(task.resolve("stat"));
        } catch (IOException ended) {
            return "";
        }
    }
}
