package io.tidemark.coordination.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.testing.NeedsEtcd;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Name resolution, in a child JVM whose hosts file replaces DNS. */
@Tag("slow")
@Tag("long")
@NeedsEtcd
class EtcdHostNameTest {
    @TempDir
    Path directory;

    @Test
    void shouldResolveNamesWithUnderscores() throws Exception {
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost app_etcd_1\n");
        Path log = directory.resolve("reader.log");
        try (EtcdServer server = EtcdServer.start(directory)) {
            Process reader = Processes.java(
                            List.of("-XX:TieredStopAtLevel=1", "-Djdk.net.hosts.file=" + hosts),
                            Reader.class.getName(),
                            "etcd://unknown_host,app_etcd_1:" + server.port() + "/test")
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile())
                    .start();
            try {
                assertEquals(0, reader.waitFor(), Files.readString(log));
            } finally {
                reader.destroyForcibly();
            }
        }
    }

    static final class Reader {
        private Reader() {}

        public static void main(String[] args) {
            CoordinationConfig config = CoordinationConfig.builder()
                    .operationTimeout(Await.DEADLINE)
                    .build();
            try (Coordination client = Coordinations.open(args[0], config)) {
                client.get(Key.of("/key"), ReadMode.LINEARIZABLE)
                        .toCompletableFuture()
                        .join();
            }
        }
    }
}
