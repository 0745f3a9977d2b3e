package io.tidemark.jmh.cluster;

import io.tidemark.coordination.fixture.Ports;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/** The processes, ports, directories and replica placement of three brokers, the same for every system. */
final class Site {
    /** The broker that failovers and restarts kill. Kafka's controller runs in broker 0. */
    static final int KILLED = 1;

    private final Path directory;
    private final CloudDisk cloudDisk;
    /** One port for each broker, one for Kafka's controller, and a Kafka port for each of Tidemark's brokers. */
    private final int firstPort = Ports.findFree(2 * Startup.NODES + 1);

    private final Map<Integer, Node> nodes = new HashMap<>();

    private record Node(Process process, Class<?> main, List<String> arguments) {}

    Site(Path directory, Path peers) {
        this.directory = directory;
        cloudDisk = new CloudDisk(peers, directory);
    }

    Path directory() {
        return directory;
    }

    Path dataDirectory(int id) {
        return directory.resolve("broker-" + id);
    }

    int port(int id) {
        return firstPort + id;
    }

    int kafkaPort(int id) {
        return firstPort + Startup.NODES + 1 + id;
    }

    void start(int id, Class<?> main, String... arguments) throws IOException {
        Process process = Jvm.startNode(directory, cloudDisk.environment(), main, arguments);
        nodes.put(id, new Node(process, main, List.of(arguments)));
    }

    void use(Load.Disk disk) throws IOException {
        if (disk == Load.Disk.CLOUD) {
            for (Node node : nodes.values()) {
                cloudDisk.requireIn(node.process());
            }
        }
        cloudDisk.turn(disk == Load.Disk.CLOUD);
    }

    /** Starts measuring the CPU time of the brokers' JVMs. */
    CompilerShare measureBrokers() {
        return new CompilerShare(
                nodes.values().stream().map(node -> node.process().toHandle()));
    }

    /** Sends SIGKILL to a broker, and waits until its process has ended. */
    void kill(int id) throws InterruptedException {
        Objects.requireNonNull(nodes.get(id)).process().destroyForcibly().waitFor();
    }

    void restart(int id) throws IOException {
        Node node = Objects.requireNonNull(nodes.get(id));
        start(id, node.main(), node.arguments().toArray(String[]::new));
    }

    /** Returns the replicas of each partition. A probe shares broker 0 with partition 0 of its load. */
    static List<List<Integer>> assignment(Load load, boolean hasOneLeader) {
        if (load.pace() == Load.Pace.RESTART) {
            return Collections.nCopies(load.partitions(), List.of(KILLED));
        }
        return IntStream.range(0, load.partitions())
                .map(partition -> hasOneLeader ? 0 : partition)
                .mapToObj(first -> IntStream.range(first, first + load.replicas())
                        .mapToObj(id -> id % Startup.NODES)
                        .toList())
                .toList();
    }

    /** Waits until the files of a deleted topic are gone, so that their deletion does not slow the next sample. */
    void awaitDeleted(String topic) {
        for (int id = 0; id < Startup.NODES; id++) {
            File data = dataDirectory(id).toFile();
            Startup.await("the deletion of " + topic, () -> {
                String[] left = data.list((parent, name) -> name.startsWith(topic + "-"));
                return left == null || left.length == 0;
            });
        }
    }
}
