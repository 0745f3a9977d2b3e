package io.tidemark.coordination.zk.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.zookeeper.server.DataTree;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files that a member keeps. */
class MemberDirectoryTest {
    @TempDir
    Path root;

    @Test
    void shouldKeepThreeCompleteSnapshotsAndTheirLogs() throws IOException {
        MemberDirectory directory = new MemberDirectory(root, 3);
        Path files = directory.files().getSnapDir().toPath();
        for (int zxid = 2; zxid <= 8; zxid += 2) {
            DataTree tree = new DataTree();
            tree.lastProcessedZxid = zxid;
            directory.files().save(tree, new ConcurrentHashMap<>(), false);
            Files.createFile(files.resolve("log." + (zxid - 1)));
        }
        // One that is being written.
        Files.createFile(files.resolve("snapshot.9"));

        directory.purge();

        try (Stream<Path> left = Files.list(files)) {
            assertEquals(
                    List.of("log.3", "log.5", "log.7", "snapshot.4", "snapshot.6", "snapshot.8", "snapshot.9"),
                    left.map(file -> file.getFileName().toString()).sorted().toList());
        }
    }

    @Test
    void shouldForgetAnEpochWhoseDataIsGone() throws IOException {
        Path epoch = new MemberDirectory(root, 3).files().getSnapDir().toPath().resolve("currentEpoch");
        Files.writeString(epoch, "7");

        new MemberDirectory(root, 3).files().close();

        assertFalse(Files.exists(epoch));
    }
}
