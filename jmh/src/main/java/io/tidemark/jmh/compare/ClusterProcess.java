package io.tidemark.jmh.compare;

import io.tidemark.jmh.cluster.ClusterType;
import io.tidemark.jmh.cluster.ClusterWorker;
import io.tidemark.jmh.cluster.Jvm;
import io.tidemark.jmh.cluster.Load;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/** A child JVM that prints samples, by default a {@link ClusterWorker}. */
final class ClusterProcess implements AutoCloseable {
    private static final Duration REPLY_TIMEOUT = Duration.ofMinutes(4);

    private final Process process;
    private final Path log;

    ClusterProcess(Build build, ClusterType type, Path target) throws IOException {
        this(build, type, target, ClusterWorker.class, Path.of(System.getProperty("java.io.tmpdir")));
    }

    /** Reads the peer's class path from {@code target/peers}, and logs to {@code target/compare}. */
    ClusterProcess(Build build, ClusterType type, Path target, Class<?> main, Path directory) throws IOException {
        String classPath = build.classPath();
        if (type.peer() != null) {
            classPath = Files.readString(target.resolve("peers/" + type.peer() + ".classpath"))
                            .strip()
                    + File.pathSeparator
                    + classPath;
        }
        log = target.resolve("compare/" + type.name().toLowerCase(Locale.ROOT) + "-" + main.getSimpleName()
                + build.suffix() + ".log");
        // Aeron does not start without the flag.
        ProcessBuilder command = Jvm.command(
                        classPath,
                        Jvm.HAS_FLAG || type == ClusterType.AERON,
                        directory,
                        main.getName(),
                        List.of(type.name(), target.resolve("peers").toString()))
                .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
        command.environment().putAll(type.environment());
        process = command.start();
    }

    Map<String, Double> sample(Load load, Duration duration) throws IOException {
        try {
            process.outputWriter()
                    .append(load + " " + duration.toMillis() + "\n")
                    .flush();
        } catch (IOException e) {
            throw new IOException("the cluster exited: load=" + load + ", log=" + log, e);
        }
        return nextSample(load.toString());
    }

    Map<String, Double> nextSample(String load) throws IOException {
        String reply;
        try {
            reply = CompletableFuture.supplyAsync(this::readReply)
                    .orTimeout(REPLY_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .join();
        } catch (CompletionException e) {
            String what = e.getCause() instanceof TimeoutException ? "timed out" : "exited";
            throw new IOException("the cluster " + what + ": load=" + load + ", log=" + log, e);
        }
        return Arrays.stream(reply.split(" ", -1))
                .map(metric -> metric.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> Double.valueOf(pair[1])));
    }

    private String readReply() {
        return process.inputReader()
                .lines()
                .filter(line -> line.startsWith(ClusterWorker.REPLY))
                .findFirst()
                .orElseThrow()
                .substring(ClusterWorker.REPLY.length());
    }

    @Override
    public void close() {
        Jvm.stop(process.toHandle());
    }
}
