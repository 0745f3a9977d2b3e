package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One file gives the security settings to the commands for brokers and to those for the coordination service. */
class CommandConfigTest {
    private static final String BOTH = "security.protocol=SSL\ncoordination.tls=true";
    private static final String EXPORT = "metadata export --from local:DIR";

    @TempDir
    Path directory;

    // A local store rejects TLS, so its error shows that the key has reached it.
    @ParameterizedTest
    @ValueSource(strings = {EXPORT, "coordination check local:DIR", "metadata move --abort --from local:DIR"})
    void shouldApplyTheKeysForTheService(String command) throws IOException {
        Coordinations.open("local:" + directory, CoordinationConfig.defaults()).close();

        String err = run(BOTH, command);

        assertTrue(err.contains("supports neither authentication nor TLS"), err);
        assertFalse(err.contains("warning"), err);
    }

    @Test
    void shouldRejectAMisspelledKey() throws IOException {
        assertTrue(run("coordination.tsl=true", EXPORT).contains("unknown setting: name=tsl"));
    }

    @Test
    void shouldWarnOnlyIfTheFileProtectsJustTheOtherConnection() throws IOException {
        String list = "topic list --brokers no-port";

        assertFalse(run(BOTH, list).contains("warning"));
        assertTrue(run("coordination.tls=true", list).contains("coordination.tls has no effect"));
        assertTrue(run("security.protocol=SSL", EXPORT).contains("security.protocol has no effect"));
    }

    private String run(String keys, String command) throws IOException {
        Files.writeString(directory.resolve("admin.properties"), keys);
        return CommandRun.of(Stream.of((command + " --command-config DIR/admin.properties").split(" "))
                        .map(word -> word.replace("DIR", directory.toString()))
                        .toArray(String[]::new))
                .err();
    }
}
