package io.tidemark.jmh.cluster;

import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/** The ports, directories and replica placement of three brokers, the same for Tidemark and Kafka. */
final class Site {
    private final Path directory;
    /** One for each broker, and one for Kafka's controller. */
    private final int[] ports;

    Site(Path directory) {
        this.directory = directory;
        ports = LoopbackPorts.take(Startup.NODES + 1);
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

    /** Returns the replicas of each partition. Broker 0 leads partition 0, so a probe shares it with every load. */
    static List<List<Integer>> assignment(int partitions, boolean hasOneLeader) {
        return IntStream.range(0, partitions)
                .map(partition -> hasOneLeader ? 0 : partition)
                .mapToObj(first -> IntStream.range(first, first + Startup.NODES)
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
