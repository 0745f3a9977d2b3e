package io.tidemark.jmh.cluster;

import java.nio.file.Path;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.server.embedded.ExitHandler;
import org.apache.zookeeper.server.embedded.ZooKeeperServerEmbedded;

/** Starts an in-process ZooKeeper server on a free port. */
public final class LoopbackZooKeeper {
    private LoopbackZooKeeper() {}

    public static ZooKeeperServerEmbedded start(Path directory) {
        Properties properties = new Properties();
        properties.setProperty("clientPort", "0");
        properties.setProperty("clientPortAddress", Startup.HOST);
        properties.setProperty("tickTime", "1000");
        properties.setProperty("admin.enableServer", "false");
        try {
            ZooKeeperServerEmbedded server = ZooKeeperServerEmbedded.builder()
                    .baseDir(directory)
                    .configuration(properties)
                    .exitHandler(ExitHandler.LOG_ONLY)
                    .build();
            server.start(TimeUnit.SECONDS.toMillis(60));
            return server;
        } catch (Exception failed) {
            throw new IllegalStateException("cannot start ZooKeeper", failed);
        }
    }
}
