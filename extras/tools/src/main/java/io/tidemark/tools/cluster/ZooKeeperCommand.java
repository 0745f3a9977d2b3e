package io.tidemark.tools.cluster;

import io.tidemark.coordination.fixture.Processes;
import io.tidemark.tools.cli.Subcommand;
import io.tidemark.tools.system.Directories;
import io.tidemark.tools.system.Shutdown;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import org.apache.zookeeper.server.embedded.ExitHandler;
import org.apache.zookeeper.server.embedded.ZooKeeperServerEmbedded;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** A hidden command that runs a ZooKeeper server on loopback. It exits with its parent process. */
@Command(name = "zookeeper", hidden = true, description = "Runs a ZooKeeper server for the demo.")
public final class ZooKeeperCommand extends Subcommand implements Callable<Integer> {
    /** Prefix of the line that is printed when the server is ready. */
    public static final String READY = "ready zookeeper=";

    private static final Duration GRACE = Duration.ofSeconds(10);
    private static final long START_TIMEOUT_MS = 120_000;

    /** ZooKeeper allows sessions of 2 to 20 ticks, which must include the broker's 6 s. */
    private static final int TICK_TIME_MS = 1_000;

    @Option(names = "--data", paramLabel = "DIR", required = true, description = "The server's directory.")
    private Path data = Path.of("");

    @Option(names = "--set", paramLabel = "KEY=VALUE", description = "Set one ZooKeeper key; may be repeated.")
    private Map<String, String> settings = new HashMap<>();

    @Override
    public Integer call() throws Exception {
        Properties properties = new Properties();
        Directories.create(data);
        properties.setProperty("clientPort", "0");
        properties.setProperty("clientPortAddress", "127.0.0.1");
        properties.setProperty("tickTime", Integer.toString(TICK_TIME_MS));
        properties.setProperty("maxClientCnxns", "0");
        properties.setProperty("admin.enableServer", "false");
        settings.forEach(properties::setProperty);
        try (ZooKeeperServerEmbedded server = ZooKeeperServerEmbedded.builder()
                        .baseDir(data)
                        .configuration(properties)
                        .exitHandler(ExitHandler.LOG_ONLY)
                        .build();
                Shutdown shutdown = Shutdown.graceful(GRACE)) {
            server.start(START_TIMEOUT_MS);
            shutdown.hold();
            Processes.watchParent(terminal().in(), shutdown::request);
            out().println(READY + "127.0.0.1:" + server.getClientPort());
            out().flush();
            shutdown.awaitRequest();
        }
        return 0;
    }
}
