package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A standalone log copies a batch of many pages into its mapping. A kill or a disk error can stop that anywhere. */
@EnabledOnOs(OS.LINUX)
class LargeMappedBatchTest {
    private static final int VALUE_BYTES = 200_000;
    private static final int PAGE = 64 << 10;

    @TempDir
    Path root;

    private static LogStore openStore(Path directory) {
        return LogStore.open(directory, LogStoreConfig.defaults(), new SystemFileSystem(), () -> 0, () -> 0);
    }

    private static RandomAccessFile segment(Path directory) throws IOException {
        return new RandomAccessFile(
                directory.resolve("log-0").resolve(LogFile.SEGMENT.nameAt(0)).toFile(), "rw");
    }

    private static byte[] value(long offset) {
        final byte[] value = new byte[VALUE_BYTES];
        Arrays.fill(value, (byte) (offset % 100 + 1));
        return value;
    }

    private static void assertRecordsAndAppend(Log log) {
        log.append(value(log.logEndOffset()));
        for (long offset = 0; offset < log.logEndOffset(); offset++) {
            assertArrayEquals(value(offset), log.read(offset, 1).get(0).value());
        }
    }

    // The copy begins at the magic byte. The length and then the base offset are stored after it.
    @ParameterizedTest
    @ValueSource(ints = {BatchDescriptor.MAGIC, BatchDescriptor.HEADER_LENGTH, 5000, VALUE_BYTES, 2 * VALUE_BYTES})
    void shouldDropOnlyTheBatchThatAKillLeftIncomplete(int copiedBytes) throws IOException {
        final LogStore store = openStore(root);
        final Log killed = StandaloneLogs.open(store, Unflushed.CONFIG, false);
        killed.append(value(0));
        final long at = killed.sizeBytes();
        killed.append(value(1));
        store.abandon();
        try (RandomAccessFile file = segment(root)) {
            file.seek(at);
            file.write(new byte[BatchDescriptor.MAGIC]);
            file.seek(at + copiedBytes);
            file.write(new byte[(int) Math.max(0, at - copiedBytes)]);
        }

        try (Log log = Log.open(root)) {
            assertEquals(1, log.logEndOffset());
            assertRecordsAndAppend(log);
        }
    }

    @Test
    @Tag("slow")
    void shouldKeepEveryAppendThatReturnedBeforeAKill() throws Exception {
        final Path data = root.resolve("data");
        for (int round = 0; round < (Boolean.getBoolean("tidemark.long") ? 12 : 2); round++) {
            long returned = 0;
            try (ForkedJvm child = ForkedJvm.start(root, Appender.class, List.of(data.toString()))) {
                for (int i = 0; i < 20 + round; i++) {
                    returned = Long.parseLong(child.readLine());
                }
                child.kill();
            }
            try (Log log = Log.open(data)) {
                assertTrue(log.logEndOffset() > returned, "returned=" + returned + ", end=" + log.logEndOffset());
                assertRecordsAndAppend(log);
            }
        }
    }

    /** Prints the offset of each append. */
    static final class Appender {
        private Appender() {}

        public static void main(String[] arguments) throws IOException {
            final Log log = Unflushed.open(Path.of(arguments[0]));
            for (int i = 0; i < 300; i++) {
                System.out.println(log.append(value(log.logEndOffset())));
            }
            assertEquals(-1, System.in.read());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"-Xint", "-Xmixed"})
    @Tag("slow")
    void shouldFailTheAppendWhosePagesFault(String mode) throws Exception {
        final List<String> before = List.of("env", "JAVA_TOOL_OPTIONS=" + mode);
        final Path data = root.resolve("data");
        try (ForkedJvm child = ForkedJvm.start(before, root, Faulting.class, List.of(data.toString()))) {
            assertTrue(child.awaitSuccess().contains("end=1, failed=true"));
        }
    }

    /** Cuts the file inside the place of the next batch, which raises the signal of a disk error. */
    static final class Faulting {
        private Faulting() {}

        public static void main(String[] arguments) throws IOException {
            final Path data = Path.of(arguments[0]);
            final Log log = StandaloneLogs.open(openStore(data), Unflushed.CONFIG, false);
            log.append(value(0));
            log.maintain();
            try (RandomAccessFile file = segment(data)) {
                file.setLength((log.sizeBytes() / PAGE + 2) * PAGE);
            }
            assertThrows(StorageException.class, () -> log.append(new byte[VALUE_BYTES]));
            System.out.println("end=" + log.logEndOffset() + ", failed=" + log.isFailed());
        }
    }
}
