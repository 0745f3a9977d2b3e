package io.tidemark.remote.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogRecord;
import io.tidemark.log.RemoteLog;
import io.tidemark.log.RemoteStoreException;
import io.tidemark.log.WriterFencedException;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.remote.s3.host.Zeros;
import io.tidemark.testing.TestDeadline;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A log whose archive is in a real S3 server. */
@Tag("slow")
class ServerArchiveTest {
    private static final Duration WAIT = TestDeadline.DEADLINE;
    private static final int RECORDS = 3_000;

    @TempDir
    Path directory;

    private static byte[] value(long offset) {
        final byte[] value = new byte[1_000];
        new SplittableRandom(offset).nextBytes(value);
        return value;
    }

    @Test
    @Tag("long")
    void shouldArchiveInSeaweedFs() throws Exception {
        uploadRestoreAndFence(SeaweedFs.shared().newLocation().toString());
    }

    @Test
    void shouldArchiveInMinIo() throws Exception {
        uploadRestoreAndFence(MinIo.shared().newLocation().toString());
    }

    @Test
    void shouldArchiveAndRestoreWhileTheClockIsWrongAndSteps() throws Exception {
        try (OtherClock clock = new OtherClock(MinIo.shared().port())) {
            final String location = "s3://" + S3Server.BUCKET + "/skewed?endpoint=" + clock.endpoint();
            clock.minutesAhead = 10;
            try (Log log = Log.openShared(
                    directory.resolve("log"),
                    LogConfig.builder().remote(location).build())) {
                for (int offset = 0; offset < 2; offset++) {
                    clock.minutesAhead = offset == 0 ? -10 : 10;
                    log.append(value(offset));
                    assertEquals(offset + 1, log.upload(WAIT));
                }
            }
            clock.minutesAhead = -10;
            Log.restore(location, directory.resolve("restored"));
            try (Log restored = Log.openShared(
                    directory.resolve("restored"), LogConfig.builder().build())) {
                assertEquals(2, restored.append(value(2)));
            }
            assertTrue(clock.rejected.get() >= 4, () -> "rejected=" + clock.rejected);
        }
    }

    @Test
    void shouldArchiveInABucketWithObjectLock() throws Exception {
        uploadRestoreAndFence(MinIo.shared().newLockedBucket("locked"));
    }

    @Test
    void shouldArchiveOverHttpsOnceTheCertificateIsTrusted() throws Exception {
        final MinIo server = MinIo.startWithTls();
        final String location = server.newLocation().toString();
        try (RemoteLog remote = RemoteLog.open(location)) {
            final Exception thrown = assertThrows(RemoteStoreException.class, remote::describe);
            assertTrue(thrown.getMessage().contains("-Djavax.net.ssl.trustStore"), thrown::getMessage);

            // The open archive keeps the client that does not trust the server.
            server.trust();
            uploadRestoreAndFence(location);
        } finally {
            MinIo.distrust();
        }
    }

    @Test
    void shouldReportAQuotaAndContinueOnceItIsRaised() throws Exception {
        final MinIo server = MinIo.shared();
        final String location = server.newBucket("limited");
        server.setQuota("limited", 500);
        try (ObjectStore store = S3ObjectStore.open(URI.create(location))) {
            assertThrows(NoSpaceException.class, () -> store.put("key", 1 << 20, Zeros::new));
        }
        server.setQuota("limited", 1 << 30);
        try (Log log = Log.openShared(
                directory.resolve("log"), LogConfig.builder().remote(location).build())) {
            server.setQuota("limited", 900);
            log.append(value(0));
            assertThrows(RemoteStoreException.class, () -> log.upload(Duration.ZERO));
            TestDeadline.await("the upload fails", () -> log.remoteStatus().error() != null);
            final String message = log.remoteStatus().error().getMessage();
            assertTrue(message.contains("raise the quota"), message);

            server.setQuota("limited", 1 << 30);

            assertEquals(1, log.upload(WAIT));
        }
    }

    /** Also checks that no file has the credentials. */
    private void uploadRestoreAndFence(String location) throws Exception {
        try (Log old = Log.openShared(
                directory.resolve("old"), LogConfig.builder().remote(location).build())) {
            for (int i = 0; i < RECORDS; i++) {
                old.append(value(i));
            }
            assertEquals(RECORDS, old.upload(WAIT));
            assertEquals(
                    RECORDS, Log.restore(location, directory.resolve("new")).endOffset());
            old.append(value(0));
            assertThrows(WriterFencedException.class, () -> old.upload(WAIT));
        }
        try (Log log = Log.open(directory.resolve("new"));
                RemoteLog remote = RemoteLog.open(location)) {
            log.append(value(RECORDS));
            assertEquals(RECORDS + 1, log.upload(WAIT));
            final List<LogRecord> records = log.read(0, 2 * RECORDS);
            assertEquals(RECORDS + 1, records.size());
            records.forEach(record -> assertArrayEquals(value(record.offset()), record.value()));
            assertTrue(remote.verify().isIntact());
        }
        try (Stream<Path> files = Files.walk(directory)) {
            for (final Path file : files.filter(Files::isRegularFile).toList()) {
                final String text = Files.readString(file, ISO_8859_1);
                assertFalse(text.contains(S3Server.ACCESS_KEY) || text.contains(S3Server.SECRET_KEY), file::toString);
            }
        }
    }
}
