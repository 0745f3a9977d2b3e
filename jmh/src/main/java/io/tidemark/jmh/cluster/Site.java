package io.tidemark.jmh.cluster;

import io.tidemark.fixture.LinkProxy;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/** The ports, directories and replica placement of three brokers, the same for Tidemark and Kafka. */
final class Site {
    /** What lies between the brokers and their peers or files. */
    enum Kind {
        LOOPBACK,
        /** Every connection to a broker has a round trip of 10 ms, and broker 0 leads every partition. */
        DISTANT,
        /** Broker 0 has the only replica of every partition, on a {@link SlowDisk}. */
        SLOW_DISK
    }

    private static final Duration ROUND_TRIP = Duration.ofMillis(10);
    private static final LinkProxy.Link DISTANT_LINK =
            new LinkProxy.Link(() -> true, () -> true, ROUND_TRIP.dividedBy(2));

    private final Path directory;
    private final Kind kind;
    private final int[] advertisedPorts = new int[Startup.NODES];
    /** One for each broker, and one for Kafka's controller. */
    private final int[] ports;

    Site(Path directory, Kind kind) throws IOException {
        this.directory = directory;
        this.kind = kind;
        int[] free = Startup.freePorts(2 * Startup.NODES + 1);
        ports = IntStream.of(free).limit(Startup.NODES + 1).toArray();
        for (int id = 0; id < Startup.NODES; id++) {
            advertisedPorts[id] = kind == Kind.DISTANT ? free[Startup.NODES + 1 + id] : ports[id];
            if (kind == Kind.DISTANT) {
                // Runs until the JVM ends.
                new LinkProxy(advertisedPorts[id], ports[id], 0, prefix -> DISTANT_LINK).listen();
            }
        }
        if (kind == Kind.SLOW_DISK) {
            SlowDisk.mount(Files.createDirectory(directory.resolve("disk")), Files.createDirectory(dataDirectory(0)));
        }
    }

    Path directory() {
        return directory;
    }

    Path dataDirectory(int id) {
        return directory.resolve("broker-" + id);
    }

    int port(int id) {
        return ports[id];
    }

    int advertisedPort(int id) {
        return advertisedPorts[id];
    }

    /** Returns the replicas of each partition. Broker 0 leads partition 0, so a probe shares it with every load. */
    List<List<Integer>> assignment(int partitions, boolean hasOneLeader) {
        return IntStream.range(0, partitions)
                .map(partition -> hasOneLeader || kind != Kind.LOOPBACK ? 0 : partition)
                .mapToObj(first -> IntStream.range(first, first + replicas())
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

    int replicas() {
        return kind == Kind.SLOW_DISK ? 1 : Startup.NODES;
    }
}
