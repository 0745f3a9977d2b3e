package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** docs/internals/format.md is enough to read a data directory: {@link FormatReader} was written from it alone. */
class FormatDocumentTest {
    private static final List<String> STATE_KEYS = List.of(
            "version",
            "run",
            "incarnation",
            "intactSince",
            "storedSince",
            "lossPossible",
            "machineEnded",
            "bootId",
            "mountId",
            "controllerEpoch",
            "timeMs",
            "nanoTime",
            "wallClock",
            "filesPlacedMs",
            "copiedAt",
            "recordsImports");
    private static final TopicPartition ORDERS = new TopicPartition("orders", 4);
    private static final UUID TOPIC = new UUID(11, 12);
    private static final int ROUNDS = 20;

    @TempDir(factory = MemoryDisk.class)
    Path data;

    private final ProducerTable producers = new ProducerTable();
    private List<String> expected = List.of();
    private final List<String> epochs = new ArrayList<>();
    private UUID directoryId = new UUID(0, 0);
    private long end;

    @BeforeEach
    void writeDirectory() {
        final LogConfig config = Unflushed.builder()
                .segmentBytes(4096)
                .batchBytesMax(2048)
                .indexIntervalBytes(500)
                .build();
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            directoryId = store.replicas().life().identity().directoryId();
            store.replicas().life().bind("cluster-a", 3);
            store.replicas().life().beginIncarnation(6);
            store.replicas().life().recordControllerEpoch(8);
            final Log log = store.openLog(ORDERS, TOPIC, config);
            int epoch = -1;
            int number = 0;
            for (final MutableDirectBuffer batch : AllKinds.ours(ROUNDS)) {
                if (number++ % 20 == 0) {
                    epoch += 2;
                    epochs.add(epoch + " " + log.logEndOffset());
                }
                producers.append(log, batch, epoch);
                store.maintain();
            }
            end = log.logEndOffset();
            producers.leave(log, end);
            log.deleteRecordsBefore(3);
            store.replicas().checkpointHighWatermarks(() -> Map.of(ORDERS, 17L));
            expected = linesOf(log);
        }
    }

    /** Returns the records of a log in the format of {@link FormatReader}. */
    static List<String> linesOf(Log log) {
        final List<String> lines = new ArrayList<>();
        log.forEachBatch(log.logStartOffset(), Long.MAX_VALUE, batch -> addLines(batch, log.logStartOffset(), lines));
        return lines;
    }

    private static void addLines(RecordBatch batch, long start, List<String> lines) {
        batch.ensureValid();
        final RecordCursor cursor = batch.records();
        while (cursor.next()) {
            if (cursor.offset() < start) {
                continue;
            }
            final StringBuilder line = new StringBuilder();
            line.append(cursor.offset()).append('@').append(batch.leaderEpoch());
            line.append(" time=").append(cursor.timestamp());
            line.append(batch.isTransactional() ? " transactional" : "").append(batch.isControl() ? " control" : "");
            line.append(" producer=").append(batch.producerId()).append('/').append(batch.producerEpoch());
            line.append('/').append(batch.baseSequence());
            line.append(" key=").append(FormatReader.text(cursor.keyLength() < 0 ? null : cursor.key()));
            line.append(" value=").append(FormatReader.text(cursor.valueLength() < 0 ? null : cursor.value()));
            final HeaderCursor headers = cursor.headers();
            while (headers.next()) {
                line.append(" \"").append(headers.key()).append("\":").append(FormatReader.text(headers.value()));
            }
            lines.add(line.toString());
        }
    }

    private static String idText(UUID id) {
        final ByteBuffer bytes = ByteBuffer.allocate(16);
        bytes.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
    }

    private Path inLog(String name) {
        return data.resolve("orders-4").resolve(name);
    }

    // Every record of every codec, with keys, headers, times, flags and producers; and what is derived from them.
    @Test
    void shouldReadTheLogByTheDocument() throws IOException {
        final List<Path> logs;
        try (Stream<Path> files = Files.list(data.resolve("orders-4"))) {
            logs = files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .toList();
        }
        assertTrue(logs.size() > 2, () -> "segments=" + logs);
        final List<String> found = new ArrayList<>();
        final List<FormatReader.Batch> all = new ArrayList<>();
        int entries = 0;
        for (final Path log : logs) {
            final String name = log.getFileName().toString();
            assertTrue(name.matches("\\d{20}\\.log"), name);
            final String base = name.substring(0, 20);
            final List<FormatReader.Batch> batches = FormatReader.batches(log, found);
            final Path times = inLog(base + ".timeindex");
            entries += FormatReader.checkIndex(inLog(base + ".index"), Long.parseLong(base), batches);
            entries += FormatReader.checkTimeIndex(times, Long.parseLong(base), batches);
            FormatReader.checkSummary(inLog(base + ".summary"), times, batches);
            all.addAll(batches);
        }
        assertTrue(entries > 20, "entries=" + entries);
        // The records before the log start are still in the first segment.
        assertTrue(found.size() >= expected.size(), () -> "found=" + found.size() + ", expected=" + expected.size());
        assertEquals(expected, found.subList(found.size() - expected.size(), found.size()));
        assertTrue(expected.stream().anyMatch(line -> line.contains("control")));
        assertTrue(expected.stream().anyMatch(line -> line.contains("\"none\":null")));
        final Map<Long, List<String>> snapshots = new TreeMap<>();
        try (Stream<Path> files = Files.list(data.resolve("orders-4"))) {
            for (final Path file :
                    files.filter(each -> each.toString().endsWith(".snapshot")).toList()) {
                final String offset = file.getFileName().toString().substring(0, 20);
                snapshots.put(Long.parseLong(offset), FormatReader.producers(file, all));
            }
        }
        assertTrue(snapshots.size() > 3, () -> "snapshots=" + snapshots.keySet());
        assertEquals(producers.left, snapshots);
        assertEquals(
                new FormatLog(3, end, expected),
                FormatLog.read(data, "orders-4", List.of("another boot", "and mount")));
    }

    // The ids that tell whether the machine went on.
    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldKnowTheMachineByTheDocument() throws IOException {
        final Map<String, String> state = FormatReader.values(FormatReader.sealed(data.resolve("tidemark.properties")));
        assertEquals(
                Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip(), state.get("bootId"));
        final String mount = String.valueOf(state.get("mountId"));
        assertTrue(mount.matches("(dev=\\d+:\\d+,(sysfs=\\d+|tmpfs|root=\\d+,init=\\d+))?"), mount);
    }

    // The epoch history, all checkpoints, ids, the directory state and the clean shutdown marker.
    @Test
    void shouldReadTheSmallFilesByTheDocument() throws IOException {
        final List<String> history = FormatReader.entries(Files.readAllLines(inLog("leader-epoch-checkpoint")));
        // The first epoch of the log begins at or below the log start.
        assertTrue(history.get(0).matches("1 [0-3]"), history.get(0));
        assertEquals(epochs.subList(1, epochs.size()), history.subList(1, history.size()));
        assertEquals(
                List.of("version: 0", "topic_id: " + idText(TOPIC)), Files.readAllLines(inLog("partition.metadata")));
        assertEquals(
                List.of("orders 4 " + end),
                FormatReader.entries(Files.readAllLines(data.resolve("recovery-point-offset-checkpoint"))));
        assertEquals(
                List.of("orders 4 " + end),
                FormatReader.entries(FormatReader.sealed(data.resolve("tidemark.recovery-points"))));
        assertEquals(
                List.of("orders 4 17"),
                FormatReader.entries(Files.readAllLines(data.resolve("replication-offset-checkpoint"))));
        assertEquals(
                List.of("orders 4 3"),
                FormatReader.entries(Files.readAllLines(data.resolve("log-start-offset-checkpoint"))));
        assertEquals(
                List.of("orders 4 3"), FormatReader.entries(FormatReader.sealed(data.resolve("tidemark.log-starts"))));
        assertEquals(
                Map.of("version", "1", "cluster.id", "cluster-a", "node.id", "3", "directory.id", idText(directoryId)),
                FormatReader.values(Files.readAllLines(data.resolve("meta.properties"))));
        final Map<String, String> state = FormatReader.values(FormatReader.sealed(data.resolve("tidemark.properties")));
        // Only some platforms know it.
        state.remove("bornMs");
        assertEquals(new TreeSet<>(STATE_KEYS), new TreeSet<>(state.keySet()));
        assertEquals(
                List.of("1", "1", "6", "6", "6", "false", "8"),
                Stream.of(
                                "version",
                                "run",
                                "incarnation",
                                "intactSince",
                                "storedSince",
                                "lossPossible",
                                "controllerEpoch")
                        .map(state::get)
                        .toList());
        assertTrue(Long.parseLong(state.get("timeMs")) < 3_600_000, state::toString);
        assertTrue(String.valueOf(state.get("wallClock")).matches("\\d+@\\d{13}"), state::toString);
        long sizeBytes = 0;
        try (Stream<Path> files = Files.list(data.resolve("orders-4"))) {
            for (final Path log :
                    files.filter(file -> file.toString().endsWith(".log")).toList()) {
                sizeBytes += Files.size(log);
            }
        }
        assertEquals(
                List.of("version=1", "incarnation=6", "run=1", "sizeBytes.orders-4=" + sizeBytes),
                FormatReader.sealed(data.resolve("tidemark.clean-stop")));
        assertEquals(0, Files.size(data.resolve(".lock")));
        assertFalse(Files.exists(inLog("tidemark.failed")));
    }

    // Every file in the directory must be documented, or other tools could not read it.
    @Test
    void shouldFindNoFileThatTheDocumentDoesNotName() throws IOException {
        final String text = Files.readString(Path.of("../docs/internals/format.md"));
        try (Stream<Path> files = Files.walk(data)) {
            for (final Path file : files.filter(Files::isRegularFile).toList()) {
                final String name = file.getFileName().toString();
                final String shown = name.replaceFirst("^\\d{20}\\.", ".");
                assertTrue(text.contains(shown + "`"), name);
            }
        }
    }
}
