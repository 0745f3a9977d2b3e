package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.layout.SegmentFileName;
import io.tidemark.log.memory.Buffers;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.UUID;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Data from Kafka or a later release is read, or rejected and left in place. */
@SuppressWarnings("ByteBufferBackingArray") // Every buffer here wraps a whole array.
class ForeignDataTest {
    @TempDir(factory = MemoryDisk.class)
    Path root;

    private static ByteBuffer batch(long offset) {
        return ByteBuffer.wrap(TestBatches.replicated(offset, 0, "v").byteArray());
    }

    private static ByteBuffer checksummed(ByteBuffer batch) {
        final CRC32C crc = new CRC32C();
        crc.update(batch.array(), 21, batch.capacity() - 21);
        return batch.putInt(17, (int) crc.getValue());
    }

    private static ByteBuffer transactional(long offset, long producer) {
        return checksummed(
                batch(offset).put(22, (byte) 0x10).putLong(43, producer).putShort(51, (short) 0));
    }

    private static ByteBuffer marker(long offset, long producer, int type) {
        final BatchBuilder builder = new BatchBuilder(256);
        builder.append(1000, new byte[] {0, 0, 0, (byte) type}, new byte[6]);
        final byte[] bytes = new byte[builder.build(producer, (short) 0, 0)];
        builder.buffer().getBytes(0, bytes);
        return checksummed(
                ByteBuffer.wrap(bytes).putLong(0, offset).putInt(12, 0).put(22, (byte) 0x30));
    }

    private Path segment(long base, ByteBuffer... batches) throws IOException {
        final Path file = Files.createDirectories(root.resolve("log-0")).resolve(SegmentFileName.of(base, ".log"));
        for (final ByteBuffer batch : batches) {
            Files.write(file, batch.array(), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        }
        return file;
    }

    private static List<Long> offsets(Log log, long from) {
        return log.read(from, 100).stream().map(LogRecord::offset).toList();
    }

    private static void assertRejected(Path directory, Path file, String cause) throws IOException {
        final byte[] before = Files.readAllBytes(file);
        for (int attempt = 0; attempt < 2; attempt++) {
            final String message = assertThrows(
                            UnsupportedFormatException.class,
                            () -> Log.open(directory).close())
                    .toString();
            assertTrue(message.contains(cause), message);
            assertArrayEquals(before, Files.readAllBytes(file));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "16,3,magic",
        "22,7,attributes",
        "60,9,recordCount",
        "50,0,producerId",
        "12,-1,leaderEpoch",
        "7,0,baseOffset"
    })
    void shouldKeepAnUnsupportedBatch(int index, byte value, String field) throws IOException {
        assertRejected(root, segment(0, batch(0), checksummed(batch(1).put(index, value))), "field=" + field);
    }

    @ParameterizedTest
    @CsvSource({"0,26,0", "1,34,0", "1,20000,0", "1,34,2"})
    void shouldKeepLegacyMessages(byte magic, int size, long recoveryPoint) throws IOException {
        final ByteBuffer message =
                ByteBuffer.allocate(size).putInt(8, size - 12).put(16, magic);
        final CRC32 crc = new CRC32();
        crc.update(message.array(), 16, size - 16);
        segment(1, batch(1));
        Files.writeString(root.resolve("recovery-point-offset-checkpoint"), "0\n1\nlog 0 " + recoveryPoint + "\n");
        assertRejected(root, segment(0, message.putInt(12, (int) crc.getValue())), "field=magic");
    }

    @Test
    void shouldReadACompactedZooKeeperEraLogAndTruncateOnlyItsTornTail() throws IOException {
        Files.writeString(root.resolve("meta.properties"), "version=0\nbroker.id=0\ncluster.id=c\n");
        segment(
                0,
                checksummed(batch(2).putInt(53, 0)),
                checksummed(batch(4).putShort(51, (short) 0).putInt(53, 0)));
        segment(
                10,
                ByteBuffer.wrap(TestBatches.replicated(12, 0, "v".repeat(9000)).byteArray()),
                batch(13).put(22, (byte) 7));
        try (Log log = Log.openSingleWriter(
                root, Unflushed.builder().segmentBytes(4096).batchBytesMax(1024).build())) {
            assertEquals(13, log.append(new byte[1]));
        }
        try (Log log = Log.open(root)) {
            assertEquals(List.of(2L, 4L, 12L, 13L), offsets(log, 0));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "meta.properties,version=2",
        "tidemark.properties,version=2",
        "tidemark.clean-stop,version=2",
        "tidemark.log-starts,2",
        "tidemark.recovery-points,2",
        "log-0/partition.metadata,version: 2",
        "log-0/00000000000000000000.truncated,version=2"
    })
    void shouldKeepAFileOfALaterVersion(String name, String firstLine) throws IOException {
        Log.open(root).close();
        Files.delete(root.resolve("tidemark.clean-stop"));
        SmallFile.replaceSealed(new SystemFileSystem(), root.resolve(name), firstLine + "\n");
        assertRejected(root, root.resolve(name), "version=2");
    }

    @Test
    void shouldRejectLayoutsThatWouldLookEmpty() throws IOException {
        final Path file = segment(0, batch(0));
        assertRejected(root.resolve("log-0"), file, "partition directory");
        final Path orders = Files.move(root.resolve("log-0"), root.resolve("orders-0"));
        assertRejected(root, orders.resolve(file.getFileName()), "found=orders-0");
        try (LogStore store = LogStore.open(root, LogStoreConfig.defaults())) {
            assertThrows(
                    UnsupportedFormatException.class,
                    () -> store.openLog(new TopicPartition("orders", 0), new UUID(1, 1), Unflushed.CONFIG));
        }
        assertRejected(root, Files.move(segment(0, batch(0)), Path.of(file + ".swap")), "compaction");
    }

    @Test
    void shouldSkipAbortedTransactionsFromAnyOffset() throws IOException {
        segment(0, transactional(0, 1), transactional(1, 2), batch(2), marker(3, 2, 1), transactional(4, 2));
        segment(5, marker(5, 1, 0), transactional(6, 1), marker(7, 2, 0), marker(8, 1, 1), transactional(9, 2));
        try (Log log = Unflushed.open(root)) {
            final List<Long> visible = List.of(1L, 2L, 6L, 9L);
            for (final long from : new long[] {4, 0, 9, 1, 6, 0}) {
                assertEquals(visible.stream().filter(offset -> offset >= from).toList(), offsets(log, from));
                try (ReadOnlyLog reader = Log.openReadOnly(root)) {
                    assertEquals(
                            log.read(from, 10).toString(), reader.read(from, 10).toString());
                }
            }
            TestBatches.appendReplicated(log, Buffers.wrap(marker(10, 2, 0).array()));
            assertEquals(List.of(), offsets(log, 9));
            log.truncateTo(10);
            assertEquals(List.of(9L), offsets(log, 9));
        }
    }
}
