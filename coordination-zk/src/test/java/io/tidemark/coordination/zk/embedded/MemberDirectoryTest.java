package io.tidemark.coordination.zk.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.Request;
import org.apache.zookeeper.server.ZKDatabase;
import org.apache.zookeeper.txn.SetDataTxn;
import org.apache.zookeeper.txn.TxnHeader;
import org.junit.jupiter.api.Tag;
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

    // The first append makes the file 64 MiB long, which must not count as a full log.
    @Test
    @Tag("slow")
    void shouldAskForASnapshotOnlyWhenTheLogIsFull() throws IOException {
        ZKDatabase database = new MemberDirectory(root, 3).newDatabase();
        SetDataTxn mebibyte = new SetDataTxn("/key", new byte[1024 * 1024], 1);
        int appended = 0;
        while (appended < 100 && database.getTxnSize() < Long.MAX_VALUE) {
            TxnHeader header = new TxnHeader(1, 1, ++appended, 0, OpCode.setData);
            database.append(new Request(1, 1, OpCode.setData, header, mebibyte, appended));
            database.commit();
        }
        database.close();

        assertEquals(64, appended, 1);
    }

    @Test
    void shouldForgetAnEpochWhoseDataIsGone() throws IOException {
        Path epoch = new MemberDirectory(root, 3).files().getSnapDir().toPath().resolve("currentEpoch");
        Files.writeString(epoch, "7");

        new MemberDirectory(root, 3).files().close();

        assertFalse(Files.exists(epoch));
    }
}
