package io.tidemark.examples;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * Three {@link InventoryHost} processes on loopback, with the ids 1 to 3 and a temporary directory. Host 2 keeps its
 * state in memory, and the others in SQLite. Thread-safe.
 */
final class HostProcesses implements AutoCloseable {
    static final int COUNT = 3;

    private final Path directory = Files.createTempDirectory("tidemark-inventory");
    private final Map<Integer, Process> processes = new ConcurrentHashMap<>();
    private final List<ServerSocket> claims = new ArrayList<>();
    private final String coordination;

    /** A paused process would not notice that its parent has ended. */
    private final Thread onExit = new Thread(this::killAll);

    /** Starts no host yet. The hosts will run ZooKeeper themselves. */
    HostProcesses() throws IOException {
        int port = claimPorts(3 * COUNT);
        coordination = "zk+embedded://127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d/shop".formatted(port, port + 3, port + 6);
        Runtime.getRuntime().addShutdownHook(onExit);
    }

    HostProcesses(String coordination) throws IOException {
        this.coordination = coordination;
        Runtime.getRuntime().addShutdownHook(onExit);
    }

    /**
     * Returns the first of that many free ports, below those that the system gives to outgoing connections. Listens on
     * the port before them, so that another run does not take them while a host is down.
     */
    private int claimPorts(int count) throws IOException {
        for (int port = 32_000; port + count < 32_750; port += count + 1) {
            try {
                claims.add(new ServerSocket(port, 1, InetAddress.getLoopbackAddress()));
            } catch (IOException claimed) {
                continue;
            }
            if (IntStream.rangeClosed(port + 1, port + count).allMatch(HostProcesses::isFree)) {
                return port + 1;
            }
        }
        throw new IOException("no free ports from 32000 to 32750: count=" + count);
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException taken) {
            return false;
        }
    }

    void start(int id) throws IOException {
        ProcessBuilder host = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dlogback.configurationFile=logback.xml",
                // SQLite's driver unpacks a library, which a killed process leaves behind.
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                System.getProperty("java.class.path"),
                InventoryHost.class.getName(),
                Integer.toString(id),
                Files.createDirectories(directory.resolve("host-" + id))
                        .resolve("broker")
                        .toString(),
                coordination);
        if (id != 2) {
            host.command().add(database(id).toString());
        }
        processes.put(id, host.redirectError(ProcessBuilder.Redirect.INHERIT).start());
    }

    Path database(int id) {
        return directory.resolve("host-" + id).resolve("inventory.db");
    }

    /** Returns a host's reply, or empty if the call failed or the host is down. Waits while it starts or is paused. */
    Optional<String> call(int id, String request) {
        Process host = process(id);
        synchronized (host.outputWriter(StandardCharsets.UTF_8)) {
            try {
                host.outputWriter(StandardCharsets.UTF_8)
                        .append(request)
                        .append('\n')
                        .flush();
                return Optional.ofNullable(
                                host.inputReader(StandardCharsets.UTF_8).readLine())
                        .filter(reply -> !reply.equals(InventoryHost.FAILED));
            } catch (IOException down) {
                return Optional.empty();
            }
        }
    }

    void kill(int id) {
        process(id).destroyForcibly().onExit().join();
    }

    /** Sends {@code STOP} or {@code CONT}. */
    void signal(int id, String name) throws IOException, InterruptedException {
        if (new ProcessBuilder("sh", "-c", "kill -" + name + " " + process(id).pid())
                        .start()
                        .waitFor()
                != 0) {
            throw new IOException("the signal was not sent: host=" + id + ", signal=" + name);
        }
    }

    void wipe(int id) throws IOException {
        ExampleCluster.delete(directory.resolve("host-" + id));
    }

    private Process process(int id) {
        return Objects.requireNonNull(processes.get(id), "the host was never started");
    }

    private void killAll() {
        processes.keySet().forEach(this::kill);
        try {
            ExampleCluster.delete(directory);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    @Override
    public void close() throws IOException {
        Runtime.getRuntime().removeShutdownHook(onExit);
        killAll();
        for (ServerSocket claim : claims) {
            claim.close();
        }
    }
}
