package io.tidemark.coordination.internal.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DurableFilesTest {
    @TempDir
    Path root;

    // On Windows the rename has to wait for the reader.
    @Test
    void shouldReplaceAFileThatIsBeingReadOnAnInterruptedThread() throws Exception {
        Path target = Files.writeString(root.resolve("file"), "old");
        Path next = Files.writeString(root.resolve("next"), "new");
        FutureTask<Boolean> replace = new FutureTask<>(() -> {
            Thread.currentThread().interrupt();
            DurableFiles.force(next);
            DurableFiles.rename(next, target);
            DurableFiles.forceDirectory(root);
            return Thread.interrupted();
        });
        Thread thread = new Thread(replace);
        try (InputStream reader = new FileInputStream(target.toFile())) {
            thread.start();
            Await.until(() -> "a rename", () -> replace.isDone() || thread.getState() == Thread.State.TIMED_WAITING);
            assertEquals('o', reader.read());
        }
        assertTrue(replace.get());
        assertEquals("new", Files.readString(target));
        assertFalse(Files.exists(next));
    }

    @Test
    void shouldKeepTheTargetIfTheSourceIsMissing() throws IOException {
        Path target = Files.writeString(root.resolve("file"), "old");
        assertThrows(NoSuchFileException.class, () -> DurableFiles.rename(root.resolve("missing"), target));
        assertEquals("old", Files.readString(target));
    }
}
