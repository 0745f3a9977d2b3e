package io.tidemark.broker.internal;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.SystemFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import org.agrona.concurrent.Agent;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** L-19, R-02: whose disk calls count as a thread's progress. */
class DiskCallsTest {
    private final DiskCalls disk = new DiskCalls(new SystemFileSystem());
    private final Agent agent = new FlushAgent("flush", () -> 0);

    @TempDir
    Path directory;

    @Test
    void shouldCountEachCallOfAnAgent() throws IOException {
        disk.assign(agent, Thread.currentThread());
        try (FileHandle file = disk.open(directory.resolve("file"), OpenMode.CREATE)) {
            long before = disk.of(agent);
            file.force();
            disk.syncDirectory(directory);
            assertEquals(before + 2, disk.of(agent));
        }
    }

    // Otherwise the disk probe would hide a thread that hangs.
    @Test
    void shouldNotCountTheCallsOfAnotherThread() throws InterruptedException {
        disk.assign(agent, Thread.currentThread());
        Thread other = new Thread(() -> disk.exists(directory));
        long before = disk.of(agent);
        long otherBefore = disk.of(other);
        other.start();
        other.join();
        assertEquals(before, disk.of(agent));
        assertEquals(otherBefore + 1, disk.of(other));
    }

    @Test
    void shouldCountTheCallsOfTheAgentWhoseLockAThreadWaitsFor() throws Exception {
        disk.assign(agent, Thread.currentThread());
        Object lock = new Object();
        Thread waiter = new Thread(() -> {
            synchronized (lock) {
                disk.exists(directory);
            }
        });
        synchronized (lock) {
            waiter.start();
            await("the owner's call counts", () -> {
                long before = disk.of(waiter);
                disk.exists(directory);
                return disk.of(waiter) == before + 1;
            });
            long hanging = disk.of(waiter);
            assertEquals(hanging, disk.of(waiter));
        }
        waiter.join();
    }
}
