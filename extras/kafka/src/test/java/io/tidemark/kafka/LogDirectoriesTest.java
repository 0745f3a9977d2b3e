package io.tidemark.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LogDirectoriesTest {
    @Test
    @Tag("slow")
    void shouldShowKafkasAdminClientTheSizeOfTheDisk(@TempDir Path root) throws Exception {
        try (KafkaFixture cluster = KafkaFixture.start(root, 1);
                Admin admin = Admin.create(cluster.properties())) {
            var directories =
                    admin.describeLogDirs(List.of(1)).allDescriptions().get();
            LogDirDescription directory = directories.get(1).values().iterator().next();

            long total = root.toFile().getTotalSpace();
            assertEquals(total, directory.totalBytes().orElse(-1));
            long usable = directory.usableBytes().orElse(-1);
            assertTrue(usable > 0 && usable <= total, directory::toString);
            assertFalse(directory.isCordoned());
        }
    }
}
