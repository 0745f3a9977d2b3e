package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EndedOwnerTest {
    private static void runToEnd(Runnable task) throws InterruptedException {
        final Thread thread = new Thread(task);
        thread.start();
        thread.join();
    }

    @Test
    void shouldAppendFromANewThreadForEachTask(@TempDir Path directory) {
        try (Log log = Log.openSingleWriter(directory, Unflushed.CONFIG)) {
            for (long i = 0; i < 100; i++) {
                assertEquals(
                        i,
                        CompletableFuture.supplyAsync(() -> log.append(new byte[1]), task -> new Thread(task).start())
                                .join());
            }
        }
    }

    @Test
    void shouldRollTheLogOfAnEndedOwner(@TempDir Path directory) throws InterruptedException {
        final LogConfig config =
                Unflushed.builder().cleanupPolicy(CleanupPolicy.COMPACT).build();
        try (Log log = Log.openSingleWriter(directory, config)) {
            runToEnd(() -> {
                log.append(new byte[1], new byte[1]);
                log.append(new byte[1], new byte[2]);
            });
            log.compact();
            assertEquals(2, log.compact());
            log.append(new byte[2], new byte[1]);
            assertEquals(2, log.read(0, 9).size());
        }
    }
}
