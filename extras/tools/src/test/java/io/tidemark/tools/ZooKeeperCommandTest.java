package io.tidemark.tools;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.testing.TestDeadline;
import io.tidemark.tools.cluster.ZooKeeperCommand;
import io.tidemark.tools.system.ChildProcess;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The demo's ZooKeeper server runs in a child process and stops on request. */
@Tag("slow")
class ZooKeeperCommandTest {
    private static final Duration TIMEOUT = TestDeadline.DEADLINE;

    @TempDir
    Path directory = Path.of("");

    @Test
    void shouldServeUntilItIsTerminated() throws Exception {
        Path data = Files.createDirectory(directory.resolve("data"));
        ChildProcess server = ChildProcess.start(new ChildProcess.Command(
                "zookeeper",
                Tidemark.class,
                List.of("-Xmx128m"),
                List.of("zookeeper", "--data", data.toString()),
                directory.resolve("zookeeper.log")));
        try {
            String address = server.awaitLine(ZooKeeperCommand.READY, TIMEOUT);
            URI uri = URI.create("zk://" + address + "/somewhere");
            try (Coordination coordination = Coordinations.open(uri, CoordinationConfig.defaults())) {
                Key key = Key.of("/a/b");
                coordination
                        .commit(Txn.builder().create(key, new byte[] {1}).build())
                        .toCompletableFuture()
                        .get(DEADLINE.toSeconds(), TimeUnit.SECONDS);
                byte[] value = coordination
                        .get(key, ReadMode.LINEARIZABLE)
                        .toCompletableFuture()
                        .get(DEADLINE.toSeconds(), TimeUnit.SECONDS)
                        .orElseThrow()
                        .value();
                assertEquals(1, value[0]);
            }
            server.terminate();
            assertTrue(server.awaitEnd(TIMEOUT), server.tail());
        } finally {
            server.kill();
        }
    }
}
