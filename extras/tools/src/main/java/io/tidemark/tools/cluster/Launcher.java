package io.tidemark.tools.cluster;

import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import io.tidemark.tools.system.ChildProcess;
import io.tidemark.tools.system.ChildProcesses;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Directories;
import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.Programs;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/** Creates the servers of a run and kills them when it is closed. Each has a directory and a log file. Thread-safe. */
public final class Launcher implements AutoCloseable {
    /** Heaps are small because records are in mapped files. Serial GC, because the servers share few CPUs. */
    private static final List<String> JVM_OPTIONS =
            List.of("-Xms64m", "-Xmx512m", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Dtidemark.log.level=INFO");

    private final Path directory;
    private final Class<?> mainClass;
    private final boolean isMeasured;
    private final List<String> jvmOptions = new ArrayList<>(JVM_OPTIONS);
    private final ChildProcesses children = new ChildProcesses();
    private final List<LocalPostgres> databases = new CopyOnWriteArrayList<>();

    private Launcher(Path directory, Class<?> mainClass, boolean isMeasured, String... jvmOptions) {
        this.directory = directory;
        this.mainClass = mainClass;
        this.isMeasured = isMeasured;
        this.jvmOptions.addAll(List.of(jvmOptions));
    }

    /** Child JVMs pass a command to {@code mainClass}. Log files are in the subdirectory {@code logs}. */
    public static Launcher of(Path directory, Class<?> mainClass, String... jvmOptions) {
        return new Launcher(directory, mainClass, false, jvmOptions);
    }

    /** Child JVMs pass their {@link #home} before the command. Log files are in {@code directory} itself. */
    public static Launcher measured(Path directory, Class<?> mainClass, String... jvmOptions) {
        return new Launcher(directory, mainClass, true, jvmOptions);
    }

    /** Creates a broker on the loopback interface. {@code command} is a broker command with its other options. */
    public Server broker(int id, Path data, String coordination, int port, List<String> command) {
        List<String> arguments = new ArrayList<>(command);
        arguments.addAll(List.of(
                "--exit-with-parent",
                "--id=" + id,
                "--data=" + data,
                "--coordination=" + coordination,
                "--host=127.0.0.1",
                "--port=" + port));
        return jvm(brokerName(id), arguments, "ready broker=" + id + " ");
    }

    public static String brokerName(int id) {
        return "broker-" + id;
    }

    Server jvm(String name, List<String> command, String readyPrefix) {
        List<String> arguments = new ArrayList<>(command);
        if (isMeasured) {
            Directories.create(home(name));
            arguments.add(0, home(name).toString());
        }
        var child = new ChildProcess.Command(name, mainClass, jvmOptions, arguments, log(name));
        return server(name, readyPrefix, () -> ChildProcess.start(child));
    }

    Server etcd(String name, List<String> flags) {
        Path program = Programs.find("etcd")
                .orElseThrow(() -> new CommandFailure("the program etcd is not on the PATH; install it (Debian: "
                        + "apt-get install etcd-server), or choose another service with --coordination"));
        List<String> line = new ArrayList<>(flags);
        line.add(0, program.toString());
        return server(name, "", () -> ChildProcess.start(new ChildProcess.Program(name, line, log(name))));
    }

    Server postgres(String name, int port) {
        if (Machine.isWindows() || LocalPostgres.program().isEmpty()) {
            throw new CommandFailure("the program postgres is missing, or cannot be started on this platform; "
                    + LocalPostgres.ADVICE + ", or choose another service with --coordination");
        }
        LocalPostgres postgres = new LocalPostgres(home(name), port);
        databases.add(postgres);
        return server(name, "", () -> {
            try {
                return ChildProcess.start(
                        new ChildProcess.Program(name, postgres.create().serverCommand(), log(name)));
            } catch (UncheckedIOException e) {
                throw new CommandFailure(e.getMessage() + ", cause=" + e.getCause(), e);
            }
        });
    }

    private Server server(String name, String readyPrefix, Supplier<ChildProcess> starter) {
        Directories.create(logs());
        return new Server(name, readyPrefix, () -> children.start(name, starter));
    }

    public Path home(String name) {
        return directory.resolve(name);
    }

    public Path log(String name) {
        return logs().resolve(name + ".log");
    }

    private Path logs() {
        return isMeasured ? directory : directory.resolve("logs");
    }

    /** Kills all servers, waits for their exit and prevents further starts. */
    @Override
    public void close() {
        try {
            databases.forEach(LocalPostgres::close);
        } finally {
            children.destroy();
        }
    }
}
