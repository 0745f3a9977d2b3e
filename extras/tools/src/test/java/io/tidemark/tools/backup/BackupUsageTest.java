package io.tidemark.tools.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.tools.CommandRun;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The errors that the backup commands report without a cluster. */
final class BackupUsageTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            run b --keep 7                         | must have a unit
            run b --keep 0s                        | choose 1 s to 100 years
            run b --interval 50ms                  | choose 100 ms to a day
            run b --interval Infinity              | choose 100 ms to a day
            run b --exclude *.tmp                  | is no regular expression
            describe b --check 10                  | must have a unit
            restore b --as copy                    | --as needs exactly one --topic
            restore b --topic a --topic b --as c   | --as needs exactly one --topic
            restore b --topic a --topic a          | a topic is named twice
            restore b --until-time yesterday       | must be a time such as
            verify                                 | LOCATION
            """)
    void shouldRejectAnOptionBeforeConnecting(String command, String error) {
        CommandRun run = CommandRun.of(("backup " + command).split(" ", -1));

        assertEquals(2, run.exitCode(), run.describe());
        assertTrue(run.err().contains(error), run.describe());
    }

    @Test
    void shouldNotRepeatCredentialsInALocation() {
        CommandRun run = CommandRun.of("backup", "describe", "s3://key:hunter2@bucket/shop");

        assertEquals(2, run.exitCode(), run.describe());
        assertFalse(run.err().contains("hunter2"), run.describe());
    }

    @Test
    void shouldFailWithoutABackupAndCreateNothing(@TempDir Path directory) {
        String missing = directory.resolve("missing").toString();

        for (CommandRun run : new CommandRun[] {
            CommandRun.of("backup", "describe", missing, "--check", "1h"), CommandRun.of("backup", "verify", missing)
        }) {
            assertEquals(1, run.exitCode(), run.describe());
            assertTrue(run.err().contains("the backup's directory does not exist"), run.describe());
        }
        assertFalse(Files.exists(Path.of(missing)));
    }
}
