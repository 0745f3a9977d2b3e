package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DeletedTopicsFileTest {
    @Test
    void shouldWarnOnlyOfACorruptFile(@TempDir Path directory) throws IOException {
        final Path file = directory.resolve("tidemark.deleted-topics");
        final List<UUID> ids = List.of(new UUID(1, 2));
        try (Warnings warnings = new Warnings();
                LogStore store =
                        LogStore.open(directory, LogStoreConfig.builder().build())) {
            assertEquals(List.of(), store.replicas().life().deletedTopics());
            store.replicas().life().recordDeletedTopics(ids);
            assertEquals(ids, store.replicas().life().deletedTopics());

            Files.writeString(file, Files.readString(file).replace("0002", "0003"));

            assertEquals(List.of(), store.replicas().life().deletedTopics());
            assertEquals(1, warnings.count("deleted topics is corrupt", file.toString()));
        }
    }
}
