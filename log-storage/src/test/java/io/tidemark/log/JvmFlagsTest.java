package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Cases that need a second process: a JVM without flags and a locked directory. */
class JvmFlagsTest {
    @TempDir
    Path directory;

    /** The program of the other process. */
    static final class Opener {
        private Opener() {}

        public static void main(String[] arguments) {
            try (LogStore store = LogStore.open(Path.of(arguments[0]), LogStoreConfig.defaults())) {
                System.out.println("opened " + store.existing());
            } catch (final IllegalStateException | StorageException e) {
                System.out.println(e.getMessage());
            }
        }
    }

    private String run() throws IOException, InterruptedException {
        final List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(
                List.of("-cp", System.getProperty("java.class.path"), Opener.class.getName(), directory.toString()));
        final Process process =
                new ProcessBuilder(command).redirectErrorStream(true).start();
        final String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), text);
        return text;
    }

    @Test
    void shouldOpenAStoreWithoutTheFlag() throws IOException, InterruptedException {
        final String text = run();
        assertTrue(text.contains("opened []"), text);
    }

    // A second process is rejected while the directory is in use and accepted afterwards.
    @Test
    @Tag("slow")
    void shouldRejectASecondProcess() throws IOException, InterruptedException {
        try (LogStore store = LogStore.open(directory, LogStoreConfig.defaults())) {
            assertTrue(store.existing().isEmpty());
            final String text = run();
            assertTrue(text.contains("data directory is in use"), text);
        }
        final String text = run();
        assertTrue(text.contains("opened []"), text);
    }
}
