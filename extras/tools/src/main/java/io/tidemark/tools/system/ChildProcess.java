package io.tidemark.tools.system;

import io.tidemark.coordination.fixture.Processes;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A child JVM or external program whose output goes to a file. {@link Processes} says how it ends with its parent.
 * Thread-safe.
 */
public final class ChildProcess {
    /** The system property that names the launcher's class data sharing archive, if there is one. */
    private static final String CLASSES = "tidemark.classes";

    private static final int TAIL_LINES = 20;
    private static final int TAIL_BYTES_MAX = 1 << 20;

    private final String name;
    private final Process process;
    private final Path output;
    private final long outputStart;
    /** Captured when the process is first signalled. */
    private volatile List<ProcessHandle> descendants = List.of();

    private ChildProcess(String name, Process process, Path output, long outputStart) {
        this.name = name;
        this.process = process;
        this.output = output;
        this.outputStart = outputStart;
    }

    /** An external program. Standard output and standard error are appended to {@code output}. */
    public record Program(String name, List<String> line, Path output) {
        public Program {
            line = List.copyOf(line);
        }
    }

    /** A JVM, with this process's class path unless it has {@code -cp}. All it prints is appended to {@code output}. */
    public record Command(
            String name, Class<?> mainClass, List<String> jvmOptions, List<String> arguments, Path output) {}

    /** Starts a child JVM. */
    public static ChildProcess start(Command command) {
        List<String> options = new ArrayList<>();

        String classes = System.getProperty(CLASSES);
        if (classes != null) {
            options.addAll(
                    List.of("-XX:SharedArchiveFile=" + classes, "-Xlog:cds*=off", "-D" + CLASSES + "=" + classes));
        }
        // Limits on the JIT compiler save the most CPU in short-lived children. The export selects Agrona's buffers.
        ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(option -> option.matches("(-XX:Tier|-XX:CompileCommand=|--add-exports).*"))
                .forEach(options::add);
        options.addAll(command.jvmOptions());
        String[] arguments = command.arguments().toArray(String[]::new);
        return start(
                command.name(), Processes.java(options, command.mainClass().getName(), arguments), command.output());
    }

    /** Starts an external program under the wrapper shell. Windows has none, so there it survives a killed parent. */
    public static ChildProcess start(Program program) {
        ProcessBuilder line =
                Machine.isWindows() ? new ProcessBuilder(program.line()) : Processes.guarded(program.line());
        return start(program.name(), line, program.output());
    }

    private static ChildProcess start(String name, ProcessBuilder line, Path output) {
        try {
            long outputStart = Files.exists(output) ? Files.size(output) : 0;
            return new ChildProcess(name, Processes.start(line, output), output, outputStart);
        } catch (IOException e) {
            throw new CommandFailure("cannot start " + name + ": " + e.getMessage(), e);
        }
    }

    public long pid() {
        return process.pid();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /**
     * Waits for an output line with the prefix and returns the rest of it. Earlier content of the file is ignored.
     *
     * @throws CommandFailure on timeout, or if the process exits first
     */
    public String awaitLine(String prefix, Duration timeout) {
        List<String> found = new ArrayList<>(1);
        Machine.await(
                name + " to be ready",
                timeout,
                () -> {
                    boolean alive = isAlive();
                    findLine(prefix).ifPresent(found::add);
                    if (found.isEmpty() && !alive) {
                        throw new CommandFailure(
                                name + " exited before it was ready: exitCode=" + process.exitValue() + "; " + tail());
                    }
                    return !found.isEmpty();
                },
                this::tail);
        return found.get(0);
    }

    private Optional<String> findLine(String prefix) {
        String text = readFrom(outputStart);
        int end = text.lastIndexOf('\n');
        return text.substring(0, Math.max(end, 0))
                .lines()
                .filter(line -> line.startsWith(prefix))
                .map(line -> line.substring(prefix.length()).trim())
                .findFirst();
    }

    /** Returns the last lines of output, for error messages. */
    public String tail() {
        List<String> lines = readFrom(outputStart).lines().toList();
        List<String> last = lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size());
        return "end of " + output + ":" + System.lineSeparator()
                + (last.isEmpty() ? "  (empty)" : "  " + String.join(System.lineSeparator() + "  ", last));
    }

    private String readFrom(long start) {
        try (var channel = Files.newByteChannel(output)) {
            long from = Math.max(start, channel.size() - TAIL_BYTES_MAX);
            channel.position(from);
            byte[] bytes = new byte[(int) Math.max(0, Math.min(TAIL_BYTES_MAX, channel.size() - from))];
            var buffer = java.nio.ByteBuffer.wrap(bytes);
            int count = 0;
            while (buffer.hasRemaining() && count >= 0) {
                count = channel.read(buffer);
            }
            return new String(bytes, 0, buffer.position(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            return "(cannot read " + output + ": " + e.getMessage() + ")";
        }
    }

    /** Sends SIGKILL without waiting for the exit. */
    public void kill() {
        captureDescendants();
        process.destroyForcibly();
        descendants.forEach(ProcessHandle::destroyForcibly);
    }

    private void captureDescendants() {
        if (descendants.isEmpty()) {
            descendants = process.descendants().toList();
        }
    }

    /** Stops the process and its descendants with SIGSTOP until the result is closed. */
    public TemporaryChange pause() {
        List<String> pids = new ArrayList<>(List.of(Long.toString(pid())));
        process.descendants().forEach(child -> pids.add(Long.toString(child.pid())));
        return TemporaryChange.apply("pause " + name, "kill -STOP \"$@\"", "kill -CONT \"$@\"", pids);
    }

    /** Sends SIGTERM. Windows has only a kill, so there it closes standard input, which a child JVM watches. */
    public void terminate() {
        captureDescendants();
        if (!Machine.isWindows()) {
            process.destroy();
            return;
        }
        try {
            process.getOutputStream().close();
        } catch (IOException alreadyExited) {
            process.destroy();
        }
    }

    /** Returns true if the process exits within the timeout. */
    public boolean awaitEnd(Duration timeout) {
        try {
            return process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS) && awaitDescendants(timeout);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return !process.isAlive();
        }
    }

    private boolean awaitDescendants(Duration timeout) throws InterruptedException {
        long deadlineNs = Machine.nanoTime() + timeout.toNanos();
        for (ProcessHandle child : descendants) {
            while (child.isAlive()) {
                if (Machine.nanoTime() - deadlineNs > 0) {
                    return false;
                }
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                Machine.park(1_000_000);
            }
        }
        return true;
    }
}
