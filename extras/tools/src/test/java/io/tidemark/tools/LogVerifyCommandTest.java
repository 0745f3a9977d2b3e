package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Compression;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.checkpoint.PositionsFile;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.memory.Buffers;
import io.tidemark.tools.verify.TestSegment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code log verify} reports each kind of injected corruption, and nothing in a healthy directory. */
class LogVerifyCommandTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final TopicPartition MORE_ORDERS = new TopicPartition("orders", 1);
    private static final TopicPartition USERS = new TopicPartition("users", 0);
    private static final LogConfig SMALL = LogConfig.builder()
            .segmentBytes(4096)
            .batchBytesMax(1024)
            .indexIntervalBytes(300)
            .build();
    private static final int RECORDS = 120;

    @TempDir
    Path root = Path.of("");

    private Path data = Path.of("");
    private Path orders = Path.of("");

    @FunctionalInterface
    private interface Corruption {
        void to(Path file) throws IOException;
    }

    @BeforeEach
    void writeDirectory() {
        data = root.resolve("data");
        orders = data.resolve("orders-0");
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            store.replicas().life().bind("cluster-a", 1);
            store.replicas().life().beginIncarnation(3);
            Log log = store.openLog(ORDERS, new UUID(1, 1), SMALL);
            for (int i = 0; i < RECORDS; i++) {
                append(log, i / 50, i);
            }
            append(store.openLog(MORE_ORDERS, new UUID(1, 1), SMALL), 4, 0);
            store.openLog(USERS, new UUID(2, 2), SMALL);
            store.replicas().checkpointHighWatermarks(() -> Map.of(ORDERS, 100L, MORE_ORDERS, 1L, USERS, 0L));
        }
    }

    private static void append(Log log, int epoch, int number) {
        BatchBuilder builder = new BatchBuilder(1024);
        String value = "value-" + number + "-" + "v".repeat(number % 90);
        builder.append(1_000_000 + number * 10L, null, value.getBytes(StandardCharsets.UTF_8));
        log.replica().append(builder.buffer(), 0, builder.build(-1, (short) -1, -1), epoch);
    }

    private static CommandRun verify(Path directory, String... more) {
        String[] args = Stream.concat(Stream.of("log", "verify", directory.toString()), Stream.of(more))
                .toArray(String[]::new);
        return CommandRun.of(args);
    }

    private static void assertSilent(Path directory) {
        CommandRun run = verify(directory);
        assertEquals(0, run.exitCode(), run.describe());
        assertEquals("", run.out(), run.describe());
        assertEquals("", run.err(), run.describe());
    }

    private void assertFound(String file, String what, Corruption corruption) throws IOException {
        assertReported(false, file, what, corruption);
    }

    private void assertNoted(String file, String what, Corruption corruption) throws IOException {
        assertReported(true, file, what, corruption);
    }

    private void assertReported(boolean isNote, String file, String what, Corruption corruption) throws IOException {
        Path copy = root.resolve("corrupt");
        copy(data, copy);
        Path corrupt = copy.resolve(file);
        corruption.to(corrupt);
        CommandRun run = verify(copy);
        String start = (isNote ? "note: " : "") + "file=" + corrupt;
        assertEquals(isNote ? 0 : 1, run.exitCode(), what + "\n" + run.describe());
        assertTrue(
                run.outLines().stream().anyMatch(line -> line.startsWith(start) && line.contains(what)),
                what + "\n" + run.describe());
        assertEquals(
                !isNote, run.err().startsWith("tidemark log verify: verification failed: findings="), run.describe());
        assertTrue(run.outLines().stream().allMatch(line -> line.contains("; ") && line.contains(" position=")));
        deleteAll(copy);
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Path target = to.resolve(from.relativize(file));
                if (Files.isDirectory(file)) {
                    Files.createDirectories(target);
                } else {
                    Files.copy(file, target);
                }
            }
        }
    }

    private static void deleteAll(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(java.util.Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    private String segment(int number, String suffix) throws IOException {
        try (Stream<Path> files = Files.list(orders)) {
            List<Path> logs =
                    files.filter(f -> f.toString().endsWith(".log")).sorted().toList();
            int index = number < 0 ? logs.size() + number : number;
            String name = String.valueOf(logs.get(index).getFileName());
            return "orders-0/" + name.replace(".log", suffix);
        }
    }

    private static Corruption change(int position, int... bytes) {
        return file -> {
            byte[] content = Files.readAllBytes(file);
            int at = position < 0 ? content.length + position : position;
            for (int i = 0; i < bytes.length; i++) {
                content[at + i] = (byte) bytes[i];
            }
            Files.write(file, content);
        };
    }

    private static Corruption flip(int position) {
        return file -> {
            byte[] content = Files.readAllBytes(file);
            content[position] ^= 4;
            Files.write(file, content);
        };
    }

    private static Corruption replace(String from, String to) {
        return file -> {
            String text = Files.readString(file);
            assertTrue(text.contains(from), text);
            Files.writeString(file, text.replace(from, to));
        };
    }

    private static Corruption cutBy(int bytes) {
        return file -> {
            byte[] content = Files.readAllBytes(file);
            Files.write(file, Arrays.copyOf(content, content.length - bytes));
        };
    }

    private static Corruption state(String from, String to) {
        return file -> {
            String text = Files.readString(file);
            assertTrue(text.contains(from), text);
            seal(file, text.substring(0, text.lastIndexOf("crc32c=")).replace(from, to));
        };
    }

    private static void seal(Path file, String text) throws IOException {
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(StandardCharsets.UTF_8));
        Files.writeString(file, text + String.format("crc32c=%08x\n", crc.getValue()));
    }

    /** Changes a field of the header of the second batch; only base offset and epoch are outside of the checksum. */
    private static Corruption inSecondBatch(int field, byte[] bytes) {
        return file -> {
            ByteBuffer content = ByteBuffer.wrap(Files.readAllBytes(file));
            int second = 12 + content.getInt(8);
            content.position(second + field).put(bytes);
            Files.write(file, content.array());
        };
    }

    private static byte[] bytes(long value) {
        return ByteBuffer.allocate(8).putLong(value).array();
    }

    @Test
    void shouldBeSilentAboutHealthyDirectories() throws IOException {
        assertSilent(data);
        assertSilent(orders);
        Files.move(orders, root.resolve("orders-0"));
        assertSilent(root.resolve("orders-0"));
    }

    // After truncations, restarts, gaps that a truncation leaves to a new segment, and an emptied log.
    @Test
    void shouldBeSilentAboutALogWithAHistory() {
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            Log log = store.openLog(ORDERS, new UUID(1, 1), SMALL);
            log.truncateTo(90);
            append(log, 5, 1);
            log.truncateTo(40);
            log.replica().startEpoch(7);
            append(log, 8, 2);
            store.openLog(USERS, new UUID(2, 2), SMALL).truncateFullyAndStartAt(777);
            store.replicas().checkpointHighWatermarks(() -> Map.of(ORDERS, 41L));
        }
        assertSilent(data);
    }

    // Trailing zeros and stale indexes are normal after a crash.
    @Test
    void shouldBeSilentAboutAKilledProcess() throws IOException {
        Path killed = root.resolve("killed");
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            Log log = store.openLog(ORDERS, new UUID(1, 1), SMALL);
            for (int i = 0; i < 60; i++) {
                append(log, 9, i);
            }
            copy(data, killed);
        }
        assertSilent(killed);
    }

    @Test
    void shouldFindCorruptBatches() throws IOException {
        assertFound(segment(1, ".log"), "batch checksum mismatch", flip(100));
        assertFound(segment(-1, ".log"), "corruption: invalid batch header", cutBy(5));
        assertFound(segment(-1, ".log"), "corruption: invalid batch header", inSecondBatch(8, new byte[] {9}));
        assertFound(segment(0, ".log"), "unused zeros after the last batch", file -> {
            byte[] content = Files.readAllBytes(file);
            Files.write(file, Arrays.copyOf(content, content.length + 500));
        });
    }

    // The checksum is valid, but the timestamp, record count, record or compressed data is not.
    @ParameterizedTest
    @EnumSource(Compression.class)
    @Tag("slow")
    void shouldFindWrongRecordsOfEveryCodec(Compression compression) {
        BatchBuilder builder = new BatchBuilder(4096).compression(compression);
        for (int i = 0; i < 3; i++) {
            builder.append(1000 + i, null, "value ".repeat(50).getBytes(StandardCharsets.UTF_8));
        }
        byte[] good = new byte[builder.build(-1, (short) -1, -1)];
        builder.buffer().getBytes(0, good);
        assertEquals(compression.id(), good[22]);
        Path packed = root.resolve("packed");
        List<Long> positions = new ArrayList<>();
        try (Log log = Log.openSingleWriter(packed, LogConfig.defaults())) {
            // Append as a follower, which does not validate records.
            for (byte[] batch : List.of(
                    good,
                    changed(good, 42, 9),
                    changed(changed(good, 26, 3), 60, 4),
                    changed(good, 61, 0xfe, 0xff, 0xff, 0xff, 0x0f),
                    good.clone())) {
                ByteBuffer.wrap(batch).putLong(0, log.logEndOffset()).putInt(12, 0);
                positions.add(log.sizeBytes());
                log.replica().appendReplicated(Buffers.wrap(batch), 0, batch.length, 0);
            }
        }
        CommandRun run = verify(packed);
        assertEquals(3, run.outLines().size(), run.describe());
        List<String> problems = List.of(
                "batch maximum timestamp does not match its records: baseOffset=3, maxTimestamp=",
                "a record extends past its batch: record=3",
                compression == Compression.NONE
                        ? "a record extends past its batch: record=0, length=2147483647"
                        : "cannot decode the records: records cannot be decompressed: field=records, codec="
                                + compression.label());
        for (int i = 0; i < 3; i++) {
            String line = run.outLines().get(i);
            assertTrue(line.contains(".log position=" + positions.get(i + 1) + ": " + problems.get(i)), run.describe());
        }
    }

    /** Returns a modified copy of a batch with a recomputed checksum. */
    private static byte[] changed(byte[] batch, int position, int... bytes) {
        byte[] copy = batch.clone();
        for (int i = 0; i < bytes.length; i++) {
            copy[position + i] = (byte) bytes[i];
        }
        CRC32C crc = new CRC32C();
        crc.update(copy, 21, copy.length - 21);
        ByteBuffer.wrap(copy).putInt(17, (int) crc.getValue());
        return copy;
    }

    @Test
    void shouldNotLoadABatchWhoseLengthIsCorrupt() throws IOException {
        assertFound(segment(-1, ".log"), "invalid batch header: batch checksum mismatch", file -> {
            change(9, 0x30).to(file);
            Files.write(file, Arrays.copyOf(Files.readAllBytes(file), 4 << 20));
        });
    }

    @Test
    void shouldCheckALogThatWasRenamed() throws IOException {
        try (Log log = Log.open(root.resolve("own"))) {
            log.append(new byte[100]);
        }
        Path renamed = Files.move(root.resolve("own/log-0"), root.resolve("log-0.old"));
        assertSilent(renamed);
        Files.write(renamed.resolve("00000000000000000000.log"), new byte[170]);
        assertTrue(verify(renamed).out().contains("expectedEnd=1"));
    }

    @Test
    void shouldLetSalvageCountTheMissingFirstSegmentOfAReplica() throws IOException {
        Files.delete(data.resolve(segment(0, ".log")));
        long firstBase = Long.parseLong(segment(0, "").replace("orders-0/", ""));
        assertEquals(1, verify(data).exitCode());
        assertEquals(firstBase, Log.salvage(orders).lostOffsets());
    }

    @Test
    void shouldContinueAfterACorruptBatch() throws IOException {
        change(80, 1, 2, 3).to(data.resolve(segment(0, ".log")));
        flip(100).to(data.resolve(segment(2, ".log")));
        flip(8).to(data.resolve(segment(2, ".index")));
        CommandRun run = verify(data);
        assertTrue(run.outLines().size() >= 3, run.describe());
    }

    @Test
    void shouldFindATornTail() throws IOException {
        Files.delete(data.resolve("tidemark.clean-stop"));
        assertSilent(data);
        seal(data.resolve("tidemark.recovery-points"), "0\n1\norders 0 50\n");
        assertNoted(segment(-1, ".log"), "torn tail: ", cutBy(5));
        assertNoted(segment(-1, ".log"), "the next start ends the log at offset 119", cutBy(5));
        assertFound(segment(0, ".log"), "fetch the log again", flip(100));
    }

    @Test
    void shouldFindWrongOffsets() throws IOException {
        assertFound(segment(1, ".log"), "offsets overlap", inSecondBatch(0, bytes(0)));
        assertFound(segment(0, ".log"), "offsets are missing before the batch", inSecondBatch(0, bytes(9)));
        assertFound(segment(0, ".log"), "reaches into the next segment", inSecondBatch(0, bytes(1L << 40)));
        assertFound(segment(2, ".log"), "offsets are missing before the segment", file -> {
            String before = segment(1, ".log");
            Files.delete(file.resolveSibling(Path.of("..", before)));
        });
    }

    @Test
    void shouldFindWrongEpochs() throws IOException {
        assertFound(segment(2, ".log"), "leader epochs decrease", inSecondBatch(12, new byte[4]));
        assertNoted("orders-0/leader-epoch-checkpoint", "epoch start offset mismatch", replace("1 50", "1 51"));
        assertNoted(
                "orders-0/leader-epoch-checkpoint",
                "an epoch of the batches has no entry",
                file -> Files.writeString(file, "0\n2\n0 0\n2 100\n"));
        assertNoted(
                "orders-0/leader-epoch-checkpoint",
                "no batch has the epoch",
                file -> Files.writeString(file, "0\n4\n0 0\n1 50\n2 100\n3 110\n"));
        assertNoted("orders-0/leader-epoch-checkpoint", "epochs are not increasing", replace("1 50", "3 50"));
        assertNoted("orders-0/leader-epoch-checkpoint", "cannot be read", replace("3\n", "4\n"));
        assertNoted("orders-0/leader-epoch-checkpoint", "is missing", Files::delete);
    }

    @Test
    void shouldFindWrongIndexes() throws IOException {
        assertNoted(segment(1, ".index"), "no batch ends with the offset of the entry", change(3, 0));
        assertNoted(segment(1, ".index"), "no batch starts at the entry's position", flip(7));
        assertNoted(segment(1, ".index"), "index ends within an entry", cutBy(3));
        assertNoted(segment(1, ".index"), "are not increasing", file -> {
            byte[] content = Files.readAllBytes(file);
            Files.write(file, Arrays.copyOf(content, content.length + 8));
        });
        assertNoted(segment(1, ".index"), "entry points past the last batch", file -> {
            byte[] content = Files.readAllBytes(file);
            byte[] more = Arrays.copyOf(content, content.length + 8);
            ByteBuffer.wrap(more).putInt(content.length, 5000).putInt(content.length + 4, 1 << 20);
            Files.write(file, more);
        });
        assertNoted(segment(1, ".index"), "is missing", Files::delete);
    }

    @Test
    void shouldFindFilesThatDoNotBelong() throws IOException {
        assertNoted("orders-0/00000000000000000000.log.deleted", "left-over", Files::createFile);
        assertNoted("orders-0/leader-epoch-checkpoint.tmp", "left-over", Files::createFile);
        assertNoted("orders-0/00000000000000000777.index", "index without a segment", Files::createFile);
        assertNoted("orders-0/notes.txt", "foreign file", Files::createFile);
        assertNoted("orders-0/folder", "foreign directory", Files::createDirectory);
        assertNoted("notes.txt", "foreign file", Files::createFile);
        assertNoted("some directory", "foreign directory", Files::createDirectory);
        assertNoted("meta.properties.tmp", "left-over", Files::createFile);
    }

    @Test
    void shouldFindWrongCheckpoints() throws IOException {
        assertFound(
                "orders-0",
                "flushed records are missing",
                beside("tidemark.recovery-points", state("orders 0 120", "orders 0 121")));
        assertNoted("tidemark.recovery-points", "checkpoint is corrupt", replace("orders 0 120", "orders 0 9"));
        assertFound(
                "orders-0",
                "expectedEnd=121",
                beside("replication-offset-checkpoint", replace("orders 0 100", "orders 0 121")));
        assertNoted("replication-offset-checkpoint", "checkpoint is corrupt", replace("orders 0", "orders x"));
        assertNoted(
                "replication-offset-checkpoint",
                "position=4: checkpoint is corrupt: invalid checkpoint entry: field=offset",
                replace("orders 1 1", "orders 1 -1"));
        assertNoted("replication-offset-checkpoint", "field=entries", replace("3\n", "4\n"));
        assertNoted("replication-offset-checkpoint", "field=version", replace("0\n3", "1\n3"));
    }

    @Test
    void shouldIgnoreOffsetsThatTheOpenIgnores() throws IOException {
        replace("orders 0 120", "orders 0 121").to(data.resolve("recovery-point-offset-checkpoint"));
        assertSilent(data);
    }

    private static Corruption beside(String name, Corruption corruption) {
        return file -> corruption.to(file.resolveSibling(name));
    }

    private void deleteRecords() {
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            Log log = store.openLog(ORDERS, new UUID(1, 1), SMALL);
            assertEquals(7, log.deleteRecordsBefore(7));
        }
        assertSilent(data);
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "needs ctimes")
    void shouldAcceptALogThatWasRestoredAlone(@TempDir Path standalone) throws IOException {
        Path log = standalone.resolve("log-0");
        for (int run = 0; run < 2; run++) {
            try (Log open = Log.open(standalone)) {
                open.append(new byte[1]);
                open.deleteRecordsBefore(open.append(new byte[1]));
            }
            if (run == 0) {
                copy(log, root.resolve("older"));
            }
        }
        FileTime closed = Files.getLastModifiedTime(standalone.resolve("tidemark.clean-stop"));
        // The clock of the files is coarse.
        do {
            deleteAll(log);
            copy(root.resolve("older"), log);
        } while (Files.getLastModifiedTime(log).toMillis() <= closed.toMillis());
        assertSilent(standalone);
    }

    @Test
    void shouldCheckReaderPositions(@TempDir Path standalone) throws IOException {
        try (Log log = Log.open(standalone)) {
            log.positions().commit("mailer", log.append(new byte[1]) + 1);
            log.positions().commit("crc32c", 0);
        }
        assertSilent(standalone);
        data = standalone;
        Files.delete(data.resolve("log-0/tidemark.positions"));
        assertFound("tidemark.positions", "positions file is missing", Files::delete);
        assertFound("tidemark.positions", "checksum mismatch", replace("mailer=1", "mailer=2"));
        assertFound(
                "tidemark.positions", "positions file is corrupt", file -> seal(file, "version=1\nposition.a=-1\n"));
    }

    @Test
    void shouldCheckAndDowngradePositionsInSlots(@TempDir Path standalone) throws IOException {
        try (Log log = Log.open(standalone)) {
            log.positions().commit("mailer", log.append(new byte[1]) + 1);
        }
        PositionsFile positions = new PositionsFile(new SystemFileSystem(), standalone);
        positions.advance(Map.of("mailer", 1L));
        assertSilent(standalone);
        data = standalone;
        assertFound("tidemark.positions", "positions file is corrupt", replace("mailer=1", "mailer=2"));

        positions.advance(Map.of("mailer", 1L));
        assertEquals(
                0,
                CommandRun.of("log", "downgrade", standalone.toString(), "--to", "0.9")
                        .exitCode());
        assertTrue(Files.readString(positions.path()).startsWith("version=1\nposition.mailer=1\n"));
    }

    @Test
    void shouldFindLostSettingsOfAStandaloneLog(@TempDir Path standalone) throws IOException {
        Path settings = standalone.resolve("log-0/tidemark.settings");
        Log.openShared(standalone, LogConfig.builder().retentionBytes(1 << 20).build())
                .close();
        byte[] older = Files.readAllBytes(settings);
        try (Log log = Log.openShared(
                standalone, LogConfig.builder().retentionBytes(1 << 30).build())) {
            log.append(new byte[1]);
            log.deleteRecordsBefore(log.append(new byte[1]));
        }
        data = standalone;
        assertFound("log-0/tidemark.settings", "missing or an older copy", Files::delete);
        assertFound("log-0/tidemark.settings", "missing or an older copy", file -> Files.write(file, older));
        assertNoted("log-0/partition.metadata", "is missing", Files::delete);
        assertNoted("meta.properties", "is missing", Files::delete);
    }

    @Test
    void shouldFindWrongLogStarts() throws IOException {
        deleteRecords();
        assertFound("orders-0", "the log start is lost", beside("tidemark.log-starts", Files::delete));
        assertFound("tidemark.log-starts", "restore it", file -> {
            flip(3).to(file);
            Files.delete(file.resolveSibling("log-start-offset-checkpoint"));
        });
        assertNoted(
                "tidemark.log-starts",
                "position=15: checkpoint is corrupt: checksum mismatch: field=crc32c",
                replace("orders 0 7", "orders 0 8"));
        assertNoted("tidemark.log-starts", "field=crc32c", replace("crc32c", "crc"));
        assertFound("orders-0", "logStartOffset=121", beside("tidemark.log-starts", state("0 7", "0 121")));
        assertNoted("log-start-offset-checkpoint", "field=partition", replace("orders 0", "orders x"));
    }

    @Test
    void shouldFindTheLostLogStartsOfAKilledBroker() throws IOException {
        deleteRecords();
        Files.delete(data.resolve("tidemark.clean-stop"));
        assertFound("orders-0", "the log start is lost", beside("tidemark.log-starts", Files::delete));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, -1})
    void shouldFindALostSegmentAtEitherEndOfAReplicaAlone(int number) throws IOException {
        Path lost = Path.of(segment(number, ".log")).getFileName();
        Path alone = root.resolve("orders-0");
        copy(orders, alone);
        assertSilent(alone);
        Files.delete(alone.resolve(lost));
        CommandRun run = verify(alone);
        assertEquals(1, run.exitCode(), run.describe());
        assertTrue(run.out().contains("index without a segment"), run.describe());
    }

    @Test
    void shouldFindACorruptCompactionCheckpoint() throws IOException {
        assertFound(
                "orders-0/tidemark.cleaner",
                "compaction checkpoint is corrupt",
                file -> Files.writeString(file, "version=1\ncleanedOffset=7\ncrc32c=00000000\n"));
    }

    // Kafka's checkpoint is authoritative if Tidemark has never used the directory.
    @Test
    void shouldFindAWrongLogStartOfKafka() throws IOException {
        assertNoted("orders-0", "logStartOffset=121", file -> {
            Files.delete(file.resolveSibling("tidemark.properties"));
            Files.writeString(file.resolveSibling("log-start-offset-checkpoint"), "0\n1\norders 0 121\n");
        });
    }

    // The summary validates the time index, so each field is compared with the batches.
    @Test
    void shouldFindWrongSummaries() throws IOException {
        assertNoted(segment(1, ".summary"), "the wrong size", cutBy(1));
        assertNoted(segment(1, ".summary"), "position=36: summary checksum mismatch: field=crc", flip(20));
        assertNoted(segment(1, ".summary"), "position=0: summary has an unknown version: field=version", summary(3, 2));
        assertNoted(
                segment(1, ".summary"),
                "position=4: summary does not match the segment: field=sizeBytes",
                summary(7, 1));
        assertNoted(
                segment(1, ".summary"),
                "position=8: summary does not match the segment: field=lastPosition",
                summary(11, 1));
        assertNoted(
                segment(1, ".summary"),
                "position=12: summary does not match the segment: field=lastCrc",
                summary(15, 1));
        assertNoted(
                segment(1, ".summary"),
                "position=16: summary does not match the segment: field=lastOffset",
                summary(23, 0));
        assertNoted(
                segment(1, ".summary"),
                "position=24: summary does not match the segment: field=maxTimestamp",
                summary(31, 1));
        assertNoted(
                segment(1, ".summary"),
                "position=32: summary does not match the segment: field=timeIndexCrc",
                summary(35, 1));
        assertNoted("orders-0/00000000000000000777.summary", "summary without a segment", Files::createFile);
    }

    /** Changes one byte of a summary and recomputes its checksum. */
    private static Corruption summary(int position, int value) {
        return file -> {
            byte[] content = Files.readAllBytes(file);
            assertTrue(content[position] != value, "the byte is so already");
            content[position] = (byte) value;
            CRC32C crc = new CRC32C();
            crc.update(content, 0, 36);
            Files.write(
                    file,
                    ByteBuffer.wrap(content).putInt(36, (int) crc.getValue()).array());
        };
    }

    @Test
    void shouldFindWrongTimeIndexes() throws IOException {
        assertNoted(segment(1, ".timeindex"), "time index ends within an entry", cutBy(3));
        assertNoted(segment(1, ".timeindex"), "the maximum timestamp has no entry", cutBy(12));
        assertNoted(segment(1, ".timeindex"), "entry timestamp does not match", flip(7));
        assertNoted(segment(1, ".timeindex"), "is missing", Files::delete);
    }

    @Test
    void shouldFindWrongMarks() throws IOException {
        assertNoted(
                "orders-0/tidemark.failed", "a write or fsync of the log failed, yet it was closed", Files::createFile);
        assertFound(
                "orders-0", "missing-files marker is corrupt", beside("orders-0/tidemark.missing", Files::createFile));
        String first = Path.of(segment(0, ".log")).getFileName().toString();
        assertFound("orders-0", "log is smaller than when it was closed", log -> Files.delete(log.resolve(first)));
        assertFound(
                "orders-0",
                "truncation marker is corrupt",
                beside(segment(-1, ".truncated"), file -> seal(file, "version=1\nendOffset=120\n")));
    }

    // The marker is not fsynced, so a power failure can lose its content.
    @Test
    void shouldAcceptAZeroedRecoveryMarker() throws IOException {
        Path mark = orders.resolve("tidemark.recovered");
        Files.writeString(mark, "");
        assertSilent(data);
        Files.write(mark, new byte[100]);
        assertSilent(data);
    }

    // The recovery point reveals a missing last segment, and the log start offset a missing first one.
    @Test
    void shouldFindMissingSegments() throws IOException {
        assertNoted("users-0", "holds no segment", file -> Files.delete(file.resolve("00000000000000000000.log")));
        assertFound("users-0", "a log directory is missing", LogVerifyCommandTest::deleteUnchecked);
        deleteRecords();
        Files.delete(data.resolve("tidemark.clean-stop"));
        assertFound("orders-0", "flushed records are missing", beside(segment(-1, ".log"), Files::delete));
        assertFound("orders-0", "the first segments are missing", beside(segment(0, ".log"), Files::delete));
    }

    @Test
    void shouldAcceptALogStartThatOnlyTheBoundsFileHas() {
        Path many = root.resolve("many");
        LogStore killed = LogStore.open(many, LogStoreConfig.defaults());
        Log log = killed.openLog(ORDERS, new UUID(1, 1), SMALL);
        for (int i = 0; i < RECORDS; i++) {
            append(log, i / 50, i);
        }
        log.deleteRecordsBefore(1);
        for (int i = 0; i < 15; i++) {
            Log other = killed.openLog(new TopicPartition("others", i), new UUID(2, 2), SMALL);
            append(other, 0, 0);
            other.deleteRecordsBefore(1);
            other.close();
        }
        log.deleteRecordsBefore(RECORDS - 1);
        log.close();
        killed.abandon();
        CommandRun run = verify(many);
        assertEquals(0, run.exitCode(), run.describe());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldAcceptALogThatWasRestoredAloneFromABackup(boolean isKilled) throws IOException {
        Path data = root.resolve("restored");
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            Log log = store.openShared("orders", SMALL);
            append(log, 0, 0);
            log.backup(root.resolve("backup"));
            append(log, 0, 1);
        }
        if (isKilled) {
            LogStore killed = LogStore.open(data, LogStoreConfig.defaults());
            killed.openShared("orders", SMALL);
            killed.abandon();
        }
        deleteAll(data.resolve("orders-0"));
        Files.move(root.resolve("backup/orders-0"), data.resolve("orders-0"));
        CommandRun run = verify(data);
        assertEquals(0, run.exitCode(), run.describe());
    }

    private static void deleteUnchecked(Path directory) {
        try {
            deleteAll(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void shouldFindWrongIdentities() throws IOException {
        assertFound("meta.properties", "is missing", Files::delete);
        assertFound("meta.properties", "is corrupt", replace("directory.id=", "directory.id=x"));
        assertFound("meta.properties", "node.id=-1", replace("node.id=1", "node.id=-1"));
        assertFound("meta.properties", "unsupported file version", replace("version=1", "version=7"));
        assertFound("meta.properties", "must be set together", replace("cluster.id=", "cluster="));
        assertFound("tidemark.properties", "is corrupt", replace("incarnation=3", "incarnation=4"));
        assertNoted("tidemark.clean-stop", "clean shutdown marker is corrupt", flip(3));

        assertFound("orders-1/partition.metadata", "contains no topic id", replace("topic_id", "topic"));
        assertFound("orders-1/partition.metadata", "is missing", Files::delete);
        assertFound(
                "orders-1/partition.metadata",
                "different topic ids",
                file -> Files.copy(
                        file.resolveSibling("../users-0/partition.metadata"),
                        file,
                        java.nio.file.StandardCopyOption.REPLACE_EXISTING));
    }

    @ParameterizedTest
    @ValueSource(strings = {"run=", "timeMs=", "nanoTime=", "wallClock=", "controllerEpoch="})
    void shouldFindAStateThatTheOpenRejects(String field) throws IOException {
        assertFound("tidemark.properties", "is corrupt", state(field, field + "x"));
    }

    @Test
    void shouldAllowGapsWhenAsked() throws IOException {
        TestSegment.at(0).batch(0, "a").skipTo(7).batch(0, "b").write(root.resolve("copied-0"), 0);
        CommandRun strict = verify(root.resolve("copied-0"));
        assertTrue(strict.out().contains("offsets are missing before the batch: from=1, to=7"), strict.describe());
        CommandRun lenient = verify(root.resolve("copied-0"), "--allow-gaps");
        assertTrue(!lenient.out().contains("offsets are missing"), lenient.describe());
    }

    @Test
    void shouldRejectADirectoryInUse() throws IOException {
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            assertEquals(3, store.existing().size());
            CommandRun run = verify(data);
            assertEquals(1, run.exitCode(), run.describe());
            assertTrue(run.err().contains("data directory is in use"), run.describe());
            Object inode = Files.getAttribute(data.resolve(".lock"), "unix:ino");
            assertTrue(Files.readString(Path.of("/proc/locks")).contains(":" + inode + " "), "the lock was released");
        }
    }

    @Test
    void shouldRequireALogDirectory() throws IOException {
        CommandRun absent = verify(root.resolve("absent"));
        assertEquals(1, absent.exitCode());
        assertTrue(absent.err().contains("no such directory"), absent.describe());
        CommandRun file = verify(data.resolve(segment(0, ".log")));
        assertEquals(1, file.exitCode());
        assertTrue(file.err().contains("a file, not a directory"), file.describe());
        CommandRun other = verify(Files.createDirectory(root.resolve("empty")));
        assertEquals(1, other.exitCode());
        assertTrue(other.err().contains("neither a data directory nor a partition directory"), other.describe());
    }
}
