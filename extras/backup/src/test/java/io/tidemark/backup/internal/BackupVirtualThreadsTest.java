package io.tidemark.backup.internal;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.backup.Backup;
import io.tidemark.testing.VirtualThreads;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("long")
@Tag("long")
class BackupVirtualThreadsTest {
    @Test
    void shouldRunTheScenarios(@TempDir Path directory) throws IOException, InterruptedException {
        VirtualThreads.runScenarios(Scenarios.class, directory);
    }

    static final class Scenarios {
        private Scenarios() {}

        static void shouldGiveUpTheCarrierDuringAFlush(Path root) {
            try (Cluster cluster = new Cluster(root.resolve("cluster"), 1);
                    FaultyStore.Faults faults = new FaultyStore.Faults(root.resolve("backup"));
                    Store store = new Store(root, faults.location());
                    Backup backup = store.backup().interval(Duration.ofHours(1)).start(cluster.client())) {
                cluster.admin().createTopic("orders", 1, 1);
                VirtualThreads.repeatAndCancel(() -> backup.flush(DEADLINE));
                faults.hang();
                cluster.fill("orders", "a", 10);
                final List<? extends Future<?>> flushes = Stream.generate(
                                () -> VirtualThreads.start(() -> backup.flush(DEADLINE)))
                        .limit(300)
                        .toList();
                await("an upload that hangs", () -> faults.hindered.get() > 0);
                assertFalse(flushes.stream().anyMatch(Future::isDone));

                VirtualThreads.run(faults::heal);

                flushes.forEach(VirtualThreads::await);
                assertEquals(cluster.dump("orders"), store.restored(cluster, "orders", store.describe()));
                VirtualThreads.run(backup::close);
            }
        }
    }
}
