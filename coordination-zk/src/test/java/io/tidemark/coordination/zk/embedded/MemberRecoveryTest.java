package io.tidemark.coordination.zk.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.URI;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.server.Request;
import org.apache.zookeeper.server.ZKDatabase;
import org.apache.zookeeper.txn.CreateTxn;
import org.apache.zookeeper.txn.TxnDigest;
import org.apache.zookeeper.txn.TxnHeader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Directories as a power failure, a full disk or a bad disk leaves them. Each starts with three transactions. */
class MemberRecoveryTest {
    private static final long EPOCH = 1L << 32;
    private static final int VALUE_BYTES = 2000;

    /** A position in the value of the third transaction, at the start of a sector. */
    private static final int IN_THIRD = 5120;

    @TempDir
    Path root;

    private MemberFiles files;
    private ZKDatabase database;

    @BeforeEach
    void writeThreeTransactions() throws IOException {
        var unused = reopen();
        for (int count = 1; count <= 3; count++) {
            write(EPOCH + count, true);
        }
    }

    @AfterEach
    void close() throws IOException {
        if (files != null) {
            files.close();
        }
    }

    private long reopen() throws IOException {
        close();
        MemberDirectory directory = new MemberDirectory(root, 3);
        files = directory.files();
        database = directory.newDatabase();
        return database.loadDataBase();
    }

    private void write(long zxid, boolean isLogged) throws IOException {
        byte[] value = new byte[VALUE_BYTES];
        Arrays.fill(value, (byte) 'v');
        TxnHeader header = new TxnHeader(1, 1, zxid, 0, OpCode.create);
        CreateTxn create = new CreateTxn("/" + zxid, value, Ids.OPEN_ACL_UNSAFE, false, -1);
        database.getDataTree().processTxn(header, create);
        if (isLogged) {
            Request request = new Request(1, 1, OpCode.create, header, create, zxid);
            request.setTxnDigest(new TxnDigest(2, database.getDataTree().getTreeDigest()));
            database.append(request);
            database.commit();
        }
    }

    private void snapshot() throws IOException {
        files.save(database.getDataTree(), database.getSessionWithTimeOuts(), false);
    }

    private Path file(String name) {
        return root.resolve("version-2").resolve(name);
    }

    private void overwrite(String name, long position, byte[] bytes) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(file(name).toFile(), "rw")) {
            file.seek(position);
            file.write(bytes);
        }
    }

    private void assertCorrupt() {
        String advice = MemberFailure.explain(assertThrows(IOException.class, this::reopen), root);
        assertTrue(advice.contains("If a majority of the members runs without this one"), advice);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 7, 16, 4096})
    void shouldDropANewLogThatNeverReachedTheDisk(int zeros) throws IOException {
        Files.write(file("log.100000004"), new byte[zeros]);

        assertEquals(EPOCH + 3, reopen());
        assertFalse(Files.exists(file("log.100000004")));
    }

    @Test
    void shouldDropARecordWithAnUnwrittenSectorAndContinueBehindIt() throws IOException {
        overwrite("log.100000001", IN_THIRD, new byte[512]);

        assertEquals(EPOCH + 2, reopen());
        write(2 * EPOCH + 1, true);
        assertEquals(2 * EPOCH + 1, reopen());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, IN_THIRD})
    void shouldKeepAndReportALogWithAChangedByte(int position) throws IOException {
        overwrite("log.100000001", position, new byte[1]);
        long size = Files.size(file("log.100000001"));

        assertCorrupt();
        assertEquals(size, Files.size(file("log.100000001")));
    }

    // The first start cuts off the zeros at the end, so only a write can change the file's time at the second.
    @Test
    void shouldWriteTheNewestLogAgainAtEveryStart() throws IOException {
        var unused = reopen();
        Path log = file("log.100000001");
        byte[] before = Files.readAllBytes(log);
        Files.setLastModifiedTime(log, FileTime.fromMillis(0));

        assertEquals(EPOCH + 3, reopen());
        assertTrue(Files.getLastModifiedTime(log).toMillis() > 0, "the log was written");
        assertTrue(Arrays.equals(before, Files.readAllBytes(log)));
    }

    @Test
    void shouldReplayAWholeLogWhoseFirstSnapshotIsEmpty() throws IOException {
        Files.write(file("snapshot.0"), new byte[0]);
        Files.writeString(file("currentEpoch"), "4");

        assertEquals(EPOCH + 3, reopen());
        assertEquals("4", Files.readString(file("currentEpoch")));
    }

    @Test
    void shouldNotReplayALogThatLacksItsBeginning() throws IOException {
        files.rollLog();
        write(EPOCH + 4, true);
        Files.delete(file("snapshot.0"));
        Files.delete(file("log.100000001"));

        assertCorrupt();
    }

    @Test
    void shouldCompleteAChangeOfEpoch() throws IOException {
        write(3 * EPOCH + 1, true);
        Files.writeString(file("currentEpoch"), "1");
        Files.writeString(file("currentEpoch.tmp"), "");
        Files.writeString(file("acceptedEpoch"), "2");

        assertEquals(3 * EPOCH + 1, reopen());
        assertEquals("3", Files.readString(file("currentEpoch")));
        assertEquals("3", Files.readString(file("acceptedEpoch")));
    }

    // A transaction that is not logged came with a leader's snapshot.
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldFallBackFromABadSnapshotOnlyIfTheLogHasNoGap(boolean isLogged) throws IOException {
        write(EPOCH + 4, isLogged);
        snapshot();
        write(2 * EPOCH + 1, true);
        overwrite("snapshot.100000004", 1000, new byte[] {1});

        if (isLogged) {
            assertEquals(2 * EPOCH + 1, reopen());
        } else {
            assertCorrupt();
        }
    }

    @Test
    void shouldKeepASnapshotWhoseReplacementFailsAndThenWriteNothing() throws IOException {
        snapshot();
        byte[] before = Files.readAllBytes(file("snapshot.100000003"));
        List<IOException> reported = new ArrayList<>();
        files.onFailure(reported::add);
        Files.createDirectory(file("snapshot.100000003.tmp"));

        assertThrows(IOException.class, this::snapshot);
        assertThrows(IOException.class, () -> write(EPOCH + 4, true));
        assertEquals(1, reported.size());
        assertTrue(Arrays.equals(before, Files.readAllBytes(file("snapshot.100000003"))));
        assertEquals(EPOCH + 3, reopen());
    }

    @Test
    void shouldStayDurableAfterATruncation() throws IOException {
        assertTrue(database.truncateLog(EPOCH + 2));
        var unused = files.takeSlowestFsyncNs();
        write(2 * EPOCH + 1, true);

        assertTrue(files.takeSlowestFsyncNs() > 0, "the log was fsynced");
        assertEquals(2 * EPOCH + 1, reopen());
        assertEquals(null, database.getNode("/" + (EPOCH + 3)));
    }

    // A new member has stored its leader's snapshot, and has stopped before it stored the epoch.
    @Test
    void shouldKeepTheIdentityOfAMemberThatHasOnlyASnapshot() throws IOException {
        MemberList uri = MemberList.parse(URI.create("zk+embedded://h1,h2,h4/t?ids=1,2,4"));
        Roster grown = Roster.first(uri.all().subList(0, 2)).adding(uri.withId(4), "token");
        Identity added = Identity.initial(grown.withId(4).orElseThrow(), grown, "token");
        try (IdentityFile file = IdentityFile.lock(root)) {
            file.writeThrough(files);
            file.write(added);
            Files.writeString(files.getSnapDir().toPath().resolve("currentEpoch"), "0");
            assertEquals(0, file.epoch());
            snapshot();
            assertEquals(1, file.epoch());
            assertEquals(added, file.resolve(uri, 4));
        }
    }

    @Test
    void shouldSuspectACopyWithTheSameInodeOnlyByAnotherKnownBirthTime() throws IOException {
        MemberList uri = MemberList.parse(URI.create("zk+embedded://h1,h2,h3/t"));
        Roster roster = Roster.first(uri.all());
        Identity identity = Identity.initial(roster.withId(1).orElseThrow(), roster, "token");
        Path path = root.resolve("version-2/member.properties");
        try (IdentityFile file = IdentityFile.lock(root)) {
            file.writeThrough(files);
            file.write(identity);
            Files.setLastModifiedTime(path, FileTime.fromMillis(1000));
            assertEquals(identity, file.read());

            Fields stored = Fields.parse(Files.readAllBytes(path));
            long bornMs = stored.number("bornMs");
            Files.write(path, stored.put("bornMs", 0).toBytes());
            assertEquals(identity, file.read());
            Files.write(path, stored.put("bornMs", bornMs + 1).toBytes());
            assertEquals(bornMs == 0 ? identity : identity.with(Identity.Copy.SUSPECTED), file.read());
        }
    }

    @Test
    void shouldWaitForTheDiskOnlyIfTheDirectoryCanBeWritten() {
        IOException failed = new MemberFiles.WriteFailure(new IOException("Input/output error"));

        assertTrue(MemberFailure.isDiskFault(failed, root));
        assertFalse(MemberFailure.isDiskFault(failed, root.resolve("gone")));
        assertFalse(MemberFailure.isDiskFault(new MemberFiles.Corrupt(new IOException("CRC check failed")), root));
    }

    @Test
    void shouldWaitForTheDiskAlsoIfTheRepairFails() throws IOException {
        Files.createDirectories(file("undeletable.tmp").resolve("content"));

        assertTrue(MemberFailure.isDiskFault(assertThrows(IOException.class, this::reopen), root));
    }

    @Test
    void shouldAdviseMovingTheDirectoryForNoOtherCause() {
        Map.of(
                        new MemberFiles.WriteFailure(new IOException("No space left on device")), "the disk is full",
                        new MemberFiles.WriteFailure(new IOException("Input/output error")), "check the disk",
                        new MemberFiles.Corrupt(new AccessDeniedException("log.1")), "the permissions",
                        new OutOfMemoryError("Java heap space"), "ran out of memory",
                        new NoClassDefFoundError("Snappy"), "on the class path",
                        new MemberThreads.ExitRequest(14), "the election port",
                        new MemberThreads.ExitRequest(12), "restart the broker")
                .forEach((cause, expected) -> {
                    String advice = MemberFailure.explain(cause, root);
                    assertTrue(advice.contains(expected) && !advice.contains("move the"), advice);
                });
    }
}
