package io.tidemark.log;

import static io.tidemark.log.Archives.assertFails;
import static io.tidemark.log.LogFeature.ARCHIVE;
import static io.tidemark.log.LogFeature.TRANSACTIONS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import io.tidemark.log.io.fake.MemoryObjectStore;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.replica.shared.ProducerHandler;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A data directory lists its features before it uses them, so that a release without one rejects the directory. */
class LogFeatureTest {
    private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
    private static final UUID TOPIC = new UUID(1, 2);
    private static final long PRODUCER = 1L << 62;
    private static final long EVICTED = Long.MAX_VALUE;

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private final FaultyFileSystem disk = new FaultyFileSystem();
    private final TestTime time = new TestTime();
    private final MemoryObjectStore objects = new MemoryObjectStore();
    private Path data;

    @BeforeEach
    void choose() {
        data = root.resolve("data");
    }

    private LogStore openStore() {
        return LogStore.open(data, LogStoreConfig.defaults(), disk, time.epochClock(), time.nanoClock());
    }

    private static Log openLog(LogStore store) {
        return store.openLog(PARTITION, TOPIC, Unflushed.CONFIG);
    }

    private static MutableDirectBuffer records(long producerId, boolean isTransactional) {
        final BatchBuilder batch = new BatchBuilder(256).transactional(isTransactional);
        batch.append(1, null, new byte[6]);
        batch.build(producerId, (short) 0, 0);
        return copyOf(batch);
    }

    private static MutableDirectBuffer marker(long producerId) {
        final BatchBuilder batch = new BatchBuilder(TransactionMarker.BATCH_BYTES_MAX);
        new TransactionMarker(producerId, (short) 0, false, 1, 0).build(batch, 1);
        return copyOf(batch);
    }

    private static MutableDirectBuffer copyOf(BatchBuilder batch) {
        final byte[] bytes = new byte[batch.length()];
        batch.buffer().getBytes(0, bytes);
        return Buffers.wrap(bytes);
    }

    private static long append(Log log, MutableDirectBuffer batch) {
        return log.replica().append(batch, 0, batch.capacity(), 0);
    }

    /** Checks the list, and the result of the call with which releases 0.2 to 0.4 read the file. */
    private static void assertListed(Path directory, String features) throws IOException {
        final Path file = LogFile.STORE_STATE.in(directory);
        if (features.isEmpty()) {
            assertTrue(SmallFile.readSealed(new SystemFileSystem(), file).startsWith("version=1\nrun="));
        } else {
            assertEquals(
                    List.of("version=2", "features=" + features),
                    Files.readAllLines(file).subList(0, 2));
            assertThrows(UnsupportedFormatException.class, () -> SmallFile.readSealed(new SystemFileSystem(), file));
        }
    }

    private void editState(UnaryOperator<String> edit) throws IOException {
        final Path file = LogFile.STORE_STATE.in(data);
        final String text = Files.readString(file);
        Files.writeString(file, SmallFile.sealed(edit.apply(text.substring(0, text.lastIndexOf("crc32c=")))));
    }

    /** Leaves the state as release 0.4 writes it. */
    private void dropList() throws IOException {
        editState(
                text -> text.replaceFirst("version=.\nfeatures=.*", "version=1").replaceAll("manifests.*\n", ""));
    }

    private Map<Path, String> contents() throws IOException {
        final Map<Path, String> contents = new TreeMap<>();
        try (Stream<Path> files = Files.walk(data)) {
            for (final Path file : files.filter(Files::isRegularFile).toList()) {
                contents.put(file, Arrays.toString(Files.readAllBytes(file)));
            }
        }
        return contents;
    }

    private void writeTransaction() {
        try (LogStore store = openStore()) {
            append(openLog(store), records(PRODUCER, true));
        }
    }

    private void writeArchivedLog(LogStore store, String name) throws InterruptedException {
        try (Log log = store.openShared(name, Archives.small(objects).build())) {
            Archives.append(log, 1);
            log.upload(Archives.WAIT);
        }
    }

    @Test
    void shouldListNothingForIdempotentProducersAndTransactionsOfKafka() throws IOException {
        try (LogStore store = openStore()) {
            final Log log = openLog(store);
            append(log, records(7, false));
            append(log, records(8, true));
            append(log, marker(8));
            log.replica().producers().replay(new Table());
        }
        assertListed(data, "");
        assertEquals(Set.of(), StoreLife.prepareDowngrade(data, "0.9"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"leader", "follower", "marker"})
    void shouldListTransactionsDurablyBeforeTheFirstBatchAndOnlyOnce(String kind) throws IOException {
        final MutableDirectBuffer batch = kind.equals("marker") ? marker(PRODUCER) : records(PRODUCER, true);
        final Consumer<Log> append = kind.equals("follower")
                ? log -> TestBatches.appendReplicated(log, TestBatches.replicated(log.logEndOffset(), 0, batch))
                : log -> append(log, batch);
        try (LogStore store = openStore()) {
            final Log log = openLog(store);
            append(log, records(7, false));
            disk.failAll(Call.WRITE, file -> file.toString().contains("tidemark.properties"), noSpace());
            assertThrows(DiskFullException.class, () -> append.accept(log));
            assertEquals(1, log.logEndOffset());
            assertEquals(Set.of(), store.replicas().life().features());

            disk.heal();
            append.accept(log);
            PowerFailures.writeDurableImage(disk, data, root.resolve("image"));
            assertListed(root.resolve("image"), "transactions");
            final long fsyncs = disk.calls(Call.FORCE);
            append.accept(log);
            assertEquals(fsyncs, disk.calls(Call.FORCE));
        }
        try (LogStore store = openStore()) {
            store.replicas().life().beginIncarnation(1);
            store.replicas().life().recordControllerEpoch(1);
            store.replicas().life().recordLoss(PARTITION);
        }
        assertListed(data, "transactions");
    }

    private static NoSpaceException noSpace() {
        return new NoSpaceException("No space left on device");
    }

    @Test
    void shouldListTheTransactionsOfAnEarlierReleaseAndOpenIfThatFails() throws IOException {
        writeTransaction();
        dropList();
        try (LogStore store = openStore();
                Warnings warnings = new Warnings()) {
            final Log log = openLog(store);
            disk.failAll(Call.WRITE, file -> file.toString().contains("tidemark.properties"), noSpace());
            log.replica().producers().replay(new Table());
            assertEquals(1, warnings.count("not yet protected", "restart"));
            disk.heal();
        }
        try (LogStore store = openStore()) {
            openLog(store).replica().producers().replay(new Table());
            assertListed(data, "transactions");
        }
    }

    @Test
    void shouldRejectAnUnknownFeatureAndChangeNothing() throws IOException {
        Log.open(data).close();
        editState(text -> text.replace("version=1", "version=2\nfeatures=transactions,encryption"));
        final Map<Path, String> before = contents();
        final LogConfig salvaging =
                Unflushed.builder().onCorruption(OnCorruption.SALVAGE).build();
        for (final Runnable use : List.<Runnable>of(
                () -> Log.openShared(data, salvaging).close(),
                () -> Log.openReadOnly(data).tail(0).close(),
                () -> Log.salvage(data),
                () -> Log.backup(data, root.resolve("backup")),
                () -> StoreLife.prepareDowngrade(data, "0.9"))) {
            assertFails(UnsupportedFormatException.class, "feature=encryption; nothing was changed", use::run);
            assertEquals(before, contents());
        }
    }

    @Test
    void shouldAdmitOnlyThePreviousReleaseAndChangeNothing() throws IOException {
        writeTransaction();
        final Map<Path, String> before = contents();
        for (final String release : List.of("0.8", "v0.4.0", "9", "0.90", "0.9.0-SNAPSHOT")) {
            assertFails(
                    IllegalArgumentException.class,
                    "release=" + release + "; for an earlier one, first start and stop 0.9",
                    () -> StoreLife.prepareDowngrade(data, release));
        }
        for (final String release : List.of("0.9", "0.9.0", "v0.9.1")) {
            assertEquals(Set.of(TRANSACTIONS), StoreLife.prepareDowngrade(data, release));
        }
        assertFails(StorageException.class, "not a data directory", () -> StoreLife.prepareDowngrade(root, "0.9"));
        assertEquals(before, contents());

        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            assertTrue(store.wasCleanlyStopped());
            assertFails(StorageException.class, "in use", () -> StoreLife.prepareDowngrade(data, "0.9"));
        }
    }

    @Test
    void shouldHaveNoFeatureThatADowngradeMustReject() {
        for (final LogFeature feature : EnumSet.complementOf(EnumSet.of(LogFeature.POSITION_SLOTS))) {
            assertTrue(feature.since().matches("0\\.[1-9]"), "prepareDowngrade must now reject " + feature);
        }
    }

    @Test
    void shouldListAnArchiveInTheLogItsBackupAndItsRestoreUntilItIsDetached() throws Exception {
        try (Log log = Log.openShared(data, Archives.tiered(objects).build())) {
            assertListed(data, "archive");
            Archives.append(log, 2);
            log.upload(Archives.WAIT);
            log.backup(root.resolve("backup"));
        }
        assertListed(data, "archive");
        assertListed(root.resolve("backup"), "archive");
        assertEquals(Set.of(LogFeature.ARCHIVE), StoreLife.prepareDowngrade(data, "0.9"));

        ArchiveAdmin.of(data).remote(objects).detach();
        assertListed(data, "");
        assertEquals(Set.of(), StoreLife.prepareDowngrade(data, "0.9"));
        try (Log log = Log.open(data)) {
            Archives.assertRecords(log, 0, 10);
        }
        try (RemoteLog archive = RemoteLog.open(objects)) {
            archive.copyTo(root.resolve("copy"), Long.MAX_VALUE);
            archive.restore(root.resolve("restored"));
        }
        assertListed(root.resolve("copy"), "");
        assertListed(root.resolve("restored"), "archive");
    }

    @Test
    void shouldListTheArchiveOfANamedLogThatStaysClosedUntilThatLogIsDeleted() throws Exception {
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            store.openShared("plain", Unflushed.CONFIG).close();
            writeArchivedLog(store, "orders");
        }
        dropList();
        Log.backup(data.resolve("orders-0"), root.resolve("both"));
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            final Log plain = store.openShared("plain", Unflushed.CONFIG);
            assertEquals(Set.of(ARCHIVE), store.replicas().life().features());
            plain.backup(root.resolve("plain"));
            plain.backup(root.resolve("both"));
        }
        assertListed(data, "archive");
        assertListed(root.resolve("plain"), "");
        assertListed(root.resolve("both"), "archive");
        try (LogStore store = LogStore.open(data, LogStoreConfig.defaults())) {
            store.delete(PARTITION, store.topicIdOf(PARTITION).orElseThrow());
        }
        assertListed(data, "");
    }

    /**
     * Release 0.3 has dropped an open transaction from a snapshot, and may have evicted its producer. Or 0.4 has read
     * that snapshot, and has taken a later batch for the start of the transaction.
     */
    @ParameterizedTest
    @ValueSource(strings = {"dropped", "evicted", "late"})
    void shouldRebuildTransactionsOnceIfAnEarlierReleaseWroteTheSnapshot(String kind) throws IOException {
        final long remembered = kind.equals("evicted") ? EVICTED : PRODUCER;
        try (LogStore store = openStore()) {
            final Log log = openLog(store);
            append(log, records(7, false));
            append(log, records(PRODUCER + 1, true));
            append(log, records(PRODUCER, true));
            append(log, marker(PRODUCER + 1));
            append(log, records(PRODUCER, true));
            log.deleteRecordsBefore(1);
            log.replica().producers().scheduleSnapshot(5, into -> {
                into.onBatch(7, (short) 0, 0, 0, 1, 1);
                into.onBatch(remembered, (short) 0, 0, 4, 5, 1);
                if (kind.equals("late")) {
                    into.onTransactionalBatch(PRODUCER, (short) 0, 4, 1);
                }
            });
        }
        rewriteAsEarlierRelease(data.resolve("orders-0/00000000000000000005.snapshot"));
        for (final long expectedFrom : new long[] {1, 5}) {
            try (LogStore store = openStore()) {
                final Log log = openLog(store);
                final Table table = new Table();
                assertEquals(expectedFrom, log.replica().producers().replay(table));
                assertEquals(2, table.open.remove(PRODUCER));
                assertNull(table.open.get(PRODUCER + 1));
                assertEquals(List.of(7L, remembered), table.batches);
                log.replica().producers().scheduleSnapshot(5, into -> {
                    into.onTransactionalBatch(PRODUCER, (short) 0, 2, 1);
                    table.batches.forEach(id -> into.onBatch(id, (short) 0, 0, 0, 1, 1));
                });
            }
        }
    }

    /** Sets the coordinator epoch of each entry to -1. */
    private static void rewriteAsEarlierRelease(Path snapshot) throws IOException {
        final ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(snapshot));
        for (int i = 0; i < bytes.getInt(6); i++) {
            bytes.putInt(10 + 46 * i + 34, -1);
        }
        final CRC32C crc = new CRC32C();
        crc.update(bytes.array(), 6, bytes.limit() - 6);
        Files.write(snapshot, bytes.putInt(2, (int) crc.getValue()).array());
    }

    private static final class Table implements ProducerHandler {
        final Map<Long, Long> open = new TreeMap<>();
        final List<Long> batches = new ArrayList<>();

        @Override
        public void onBatch(long id, short epoch, int baseSequence, long baseOffset, long nextOffset, long time) {
            batches.add(id);
        }

        @Override
        public void onTransactionalBatch(long producerId, short epoch, long baseOffset, long timestamp) {
            open.putIfAbsent(producerId, baseOffset);
        }

        @Override
        public void onMarker(long producerId, short epoch, int number) {
            open.remove(producerId);
        }
    }
}
