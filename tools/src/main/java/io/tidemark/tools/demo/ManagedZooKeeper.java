package io.tidemark.tools.demo;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.tools.system.ChildProcess;
import io.tidemark.tools.system.Directories;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** A ZooKeeper server of the run's own, in a process of its own, with its data in the run's folder. */
final class ManagedZooKeeper implements CoordinationPlace {
    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
    private static final List<String> JVM_OPTIONS =
            List.of("-Xms32m", "-Xmx256m", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Dtidemark.log.level=WARN");

    private final Path directory;
    private final Class<?> mainClass;
    private final Narrator narrator;
    private String uri = "";

    /**
     * Prepares.
     *
     * @param directory the run's folder
     * @param narrator tells what is started
     */
    ManagedZooKeeper(Path directory, Narrator narrator, Class<?> mainClass) {
        this.mainClass = mainClass;
        this.directory = directory;
        this.narrator = narrator;
    }

    @Override
    public void start(Starter starter) {
        Directories.create(directory.resolve("logs"));
        Path data = directory.resolve("zookeeper");
        Directories.create(data);
        ChildProcess server = starter.start(new ChildProcess.Command(
                "zookeeper",
                mainClass,
                JVM_OPTIONS,
                List.of("zookeeper", "--data", data.toString()),
                directory.resolve("logs").resolve("zookeeper.log")));
        String address = server.awaitLine(ZooKeeperCommand.READY, START_TIMEOUT);
        uri = "zk://" + address + "/tidemark";
        narrator.tell("zookeeper", "%s, pid %d", address, server.pid());
    }

    @Override
    public String uri() {
        return uri;
    }

    @Override
    public Map<String, String> security() {
        return Map.of();
    }

    @Override
    public Coordination open() {
        return Coordinations.open(URI.create(uri), CoordinationConfig.defaults());
    }

    /** Nothing to remove: the server and its folder end with the run. */
    @Override
    public void close() {}
}
