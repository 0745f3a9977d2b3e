package io.tidemark.tools.verify;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.layout.LogFile;
import io.tidemark.log.layout.LogFile.Kind;
import io.tidemark.log.layout.LogFile.Place;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** The verifier spells the names of files itself. They must be those that the log writes. */
class FileNamesTest {
    @Test
    void shouldKnowTheFilesOfADataDirectory() {
        // Kafka and the file system create these.
        Set<String> names = new TreeSet<>(
                Set.of(".kafka_cleanshutdown", "bootstrap.checkpoint", "cleaner-offset-checkpoint", "lost+found"));
        for (LogFile file : LogFile.values()) {
            if (file.place() == Place.DATA_DIRECTORY) {
                names.add(file.text());
            }
        }
        assertEquals(names, new TreeSet<>(DirectoryCheck.KNOWN_FILES));
    }

    @Test
    void shouldKnowTheFilesOfALogDirectory() {
        assertEquals(PartitionCheck.CACHE, LogFile.REMOTE_CACHE.text());
        for (LogFile file : LogFile.values()) {
            if (file.place() != Place.DATA_DIRECTORY && file != LogFile.REMOTE_CACHE) {
                String name = switch (file.place()) {
                    case AFTER_OFFSET -> file.nameAt(7);
                    case AFTER_NAME -> LogFile.SEGMENT.nameAt(7) + file.text();
                    default -> file.text();
                };
                boolean isLeftOver = file.kind() == Kind.TEMPORARY || file == LogFile.SALVAGED;
                assertTrue(
                        (isLeftOver ? PartitionCheck.LEFT_OVER : PartitionCheck.KNOWN)
                                .matcher(name)
                                .matches(),
                        name);
            }
        }
    }
}
