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
import io.tidemark.log.WriterFencedException;
import io.tidemark.watchdog.TestDeadline;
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
@Tag("sample-s3")
class SeaweedFsArchiveTest {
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
    void shouldUploadRestoreAndFenceWithoutStoringCredentials() throws Exception {
        final String location = SeaweedFs.shared().newLocation().toString();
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
                assertFalse(text.contains(SeaweedFs.ACCESS_KEY) || text.contains(SeaweedFs.SECRET_KEY), file::toString);
            }
        }
    }
}
