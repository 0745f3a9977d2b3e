package io.tidemark.log;

import static io.tidemark.log.Archives.DOWN;
import static io.tidemark.log.Archives.EAGER;
import static io.tidemark.log.Archives.WAIT;
import static io.tidemark.log.Archives.append;
import static io.tidemark.log.Archives.assertFails;
import static io.tidemark.log.Archives.assertRecord;
import static io.tidemark.log.Archives.assertRecords;
import static io.tidemark.log.Archives.await;
import static io.tidemark.log.Archives.dataKeys;
import static io.tidemark.log.Archives.small;
import static io.tidemark.log.Archives.spill;
import static io.tidemark.log.Archives.tiered;
import static io.tidemark.log.Archives.timeOf;
import static io.tidemark.log.Archives.value;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.DirectoryObjectStore;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.MemoryObjectStore;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A log with an archive, while the store fails, lies or is shared by mistake. */
@Tag("slow")
class ArchiveFaultTest {
    @TempDir
    Path directory;

    private final MemoryObjectStore store = new MemoryObjectStore();

    private Log open(String name, LogConfig.Builder config) {
        return Log.openShared(directory.resolve(name), config.build(), EAGER);
    }

    private void write(int batches) throws InterruptedException {
        try (Log log = open("log", tiered(store))) {
            for (int i = 0; i < batches; i += 20) {
                spill(log, 20);
            }
        }
    }

    private static void awaitState(Log log, RemoteStatus.State state) {
        await(() -> log.remoteStatus().state() == state);
    }

    @Test
    void shouldOpenAndAppendDuringAnOutageAndDeleteNothingThatIsNotUploaded() throws Exception {
        write(40);
        store.use(DOWN);
        try (Warnings warnings = new Warnings();
                Log log = open("log", tiered(store))) {
            append(log, 100);
            awaitState(log, RemoteStatus.State.RETRYING);
            assertFails(RemoteStoreException.class, "connection refused", () -> log.upload(Duration.ofMillis(20)));
            assertFails(RemoteStoreException.class, "connection refused", () -> log.read(0, 1));
            assertFails(
                    RemoteStoreException.class,
                    "connection refused",
                    () -> log.cursorBefore(9).previous());
            assertFails(RemoteStoreException.class, "connection refused", () -> log.offsetForTimestamp(0));
            log.maintain();
            assertEquals(500, log.remoteStatus().lagOffsets());
            assertEquals(500, log.read(200, 1_000).size());
            await(() -> warnings.count("connection refused", "upload is repeated") == 1);
            assertFalse(log.isFailed());
            store.use(MemoryObjectStore.HEALTHY);
            spill(log, 0);
            await(() -> log.remoteStatus().error() == null);
            assertRecords(log, 0, 700);
        }
    }

    @Test
    void shouldRejectAppendsAtTheSizeLimitUntilTheStoreIsBack() throws Exception {
        final LogStoreConfig limited =
                LogStoreConfig.builder().bytesMax(1 << 20).build();
        try (Log log =
                Log.openShared(directory, Unflushed.builder().remote(store).build(), limited)) {
            store.use(DOWN);
            assertThrows(SizeLimitException.class, () -> append(log, 2_000));
            assertEquals(0, log.remoteStatus().localStartOffset());
            store.use(MemoryObjectStore.HEALTHY);
            log.upload(WAIT);
            while (log.logEndOffset() < 10_000) {
                log.appendWaiting(null, value(log.logEndOffset()), WAIT);
            }
            assertRecords(log, 0, 10_000);
        }
    }

    @Test
    void shouldGiveUpRequestsThatHangEvenIfTheyIgnoreInterrupts() throws Exception {
        write(40);
        final Semaphore hung = new Semaphore(0);
        try (Warnings warnings = new Warnings()) {
            try (Log log = open("log", tiered(store).remoteTimeout(Duration.ofMillis(100)))) {
                store.use((operation, key, request) -> hung.acquireUninterruptibly());
                append(log, 20);
                awaitState(log, RemoteStatus.State.RETRYING);
                assertFails(RemoteStoreException.class, "no progress", () -> log.read(0, 1));
                store.use(MemoryObjectStore.HEALTHY);
                assertEquals(300, log.upload(WAIT));
                store.use((operation, key, request) -> hung.acquireUninterruptibly());
                append(log, 1);
            }
            assertEquals(1, warnings.count("closes before its upload has finished", "remoteEndOffset=300"));
        } finally {
            hung.release(100);
        }
    }

    @Test
    void shouldUploadAllLogsOfAStoreTogetherWhenItCloses() {
        final CountDownLatch puts = new CountDownLatch(3);
        final List<MemoryObjectStore> stores =
                Stream.generate(MemoryObjectStore::new).limit(3).toList();
        try (LogStore logs = LogStore.open(directory, EAGER)) {
            for (final MemoryObjectStore own : stores) {
                append(logs.openShared("log" + stores.indexOf(own), small(own).build()), 1);
                own.use((operation, key, request) -> {
                    if (operation.equals("put")) {
                        puts.countDown();
                        await(() -> puts.getCount() == 0);
                    }
                    request.run();
                });
            }
        }
        stores.forEach(own -> assertEquals(1, dataKeys(own).size()));
    }

    @Test
    void shouldTakeALostReplyAndARepeatedRequestForSuccess() throws Exception {
        try (Log log = open("log", tiered(store))) {
            final AtomicInteger calls = new AtomicInteger();
            store.use((operation, key, request) -> {
                request.run();
                request.run();
                if (operation.equals("replace") && calls.incrementAndGet() % 3 == 0) {
                    throw new IOException("reply lost");
                }
            });
            for (int i = 0; i < 5; i++) {
                spill(log, 20);
            }
            assertRecords(log, 0, 500);
        }
    }

    @Test
    void shouldSweepWhatAFailedUploadLeft() throws Exception {
        try (Log log = open("log", Unflushed.builder().remote(store))) {
            final AtomicInteger puts = new AtomicInteger();
            store.objects().put("objects/notes.txt", new byte[1]);
            store.use((operation, key, request) -> {
                request.run();
                if (operation.equals("put") && puts.incrementAndGet() <= 2) {
                    throw new IOException("reply lost");
                }
            });
            append(log, 1);
            log.upload(WAIT);
            await(() -> dataKeys(store).size() == 1);
            assertTrue(store.objects().containsKey("objects/notes.txt"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"delete", "list"})
    void shouldUploadAndReadIfTheStoreRefusesACleanupRequest(String refused) throws Exception {
        try (Log log = open("log", tiered(store).remoteGracePeriod(Duration.ZERO))) {
            store.use((operation, key, request) ->
                    (operation.equals(refused) ? DOWN : MemoryObjectStore.HEALTHY).send(operation, key, request));
            spill(log, 40);
            log.deleteRecordsBefore(200);
            log.upload(WAIT);
            await(() -> log.remoteStatus().error() != null);
            spill(log, 40);
            assertEquals(RemoteStatus.State.ACTIVE, log.remoteStatus().state());
            assertRecords(log, 200, 400);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"missing", "short", "batch", "header", "index", "swapped"})
    void shouldReportADamagedObjectAndNeverSkipIt(String damage) throws Exception {
        write(100);
        final String key = dataKeys(store).get(1);
        final long from = Long.parseLong(dataKeys(store).get(0).substring(8, 28));
        final long next = Long.parseLong(key.substring(8, 28));
        final byte[] bytes = store.objects().get(key);
        switch (damage) {
            case "missing" -> store.objects().remove(key);
            case "short" -> store.objects().put(key, Arrays.copyOf(bytes, 100));
            case "batch" -> bytes[100] ^= 1;
            case "header" -> bytes[7] ^= 1;
            case "index" -> bytes[bytes.length - 20] ^= 1;
            default ->
                store.objects().put(key, store.objects().get(dataKeys(store).get(2)));
        }
        try (Log log = open("log", tiered(store));
                LogTail tail = log.tail(0);
                RemoteLog remote = RemoteLog.open(store)) {
            for (long offset = 0; offset < from; offset++) {
                assertRecord(offset, tail.next(WAIT).orElseThrow());
            }
            assertFails(CorruptLogException.class, key, () -> tail.next(WAIT));
            assertFails(
                    CorruptLogException.class, key, () -> log.cursorBefore(next).previous());
            assertFails(CorruptLogException.class, key, () -> log.offsetForTimestamp(timeOf(from)));
            assertFails(CorruptLogException.class, key, () -> remote.copyTo(directory.resolve("copy"), Long.MAX_VALUE));
            assertRecord(next, log.read(next, 1).get(0));
            final SalvageReport report = remote.verify();
            assertEquals(1, report.problems().size());
            assertEquals(next - from, report.lostOffsets());
        }
    }

    @Test
    void shouldDownloadAgainWhatTheCacheHasLostOrDamaged() throws Exception {
        write(100);
        try (Log log = open("log", tiered(store))) {
            assertRecords(log, 0, 500);
            try (Stream<Path> files = Files.list(directory.resolve("log/log-0/tidemark.cache"))) {
                for (final Path file : files.toList()) {
                    Files.write(file, new byte[20_000]);
                }
            }
            assertRecords(log, 0, 500);
            Directories.deleteAll(directory.resolve("log/log-0/tidemark.cache"));
            assertRecords(log, 0, 500);
        }
    }

    @Test
    void shouldLeaveTheFreeSpaceToAppends() throws Exception {
        write(100);
        final FaultyFileSystem disk = new FaultyFileSystem();
        final LogStoreConfig config =
                LogStoreConfig.builder().reserveBytes(1 << 20).build();
        final Path cache = directory.resolve("log/log-0/tidemark.cache");
        try (LogStore logs = LogStore.open(
                directory.resolve("log"), config, disk, SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE)) {
            final Log log = logs.openShared("log", tiered(store).build());
            disk.usableBytes(1_000);
            assertRecords(log, 0, 500);
            assertEquals("", Files.exists(cache) ? Directories.describe(cache) : "");
            disk.usableBytes(1 << 30);
            assertRecords(log, 0, 500);
            assertNotEquals("", Directories.describe(cache));
            disk.usableBytes(1_000);
            assertThrows(DiskFullException.class, () -> append(log, 1_000));
            await(() -> Directories.describe(cache).isEmpty());
        }
    }

    @Test
    void shouldUploadAgainWhatWentBelowAnEmptyMountPoint() throws Exception {
        final Path archive = directory.resolve("archive");
        try (Log log = open("log", tiered(new DirectoryObjectStore(archive)))) {
            spill(log, 20);
            Files.move(archive, directory.resolve("disk"));
            Files.createDirectory(archive);
            append(log, 5);
            assertFails(
                    RemoteStoreException.class,
                    "mounted",
                    () -> log.core().archive().upload(WAIT, true));
            Files.move(archive, directory.resolve("hidden"));
            Files.move(directory.resolve("disk"), archive);
            assertEquals(125, log.upload(WAIT));
            try (RemoteLog remote = RemoteLog.open(archive.toString())) {
                assertEquals(List.of(), remote.verify().problems());
            }
        }
    }

    @Test
    void shouldNotBelieveAStoreThatDropsAnObject() throws Exception {
        try (Log log = open("log", small(store));
                RemoteLog remote = RemoteLog.open(store)) {
            final AtomicBoolean hasDropped = new AtomicBoolean();
            store.use((operation, key, request) -> {
                if (!operation.equals("put") || hasDropped.getAndSet(true)) {
                    request.run();
                }
            });
            append(log, 1);
            log.upload(WAIT);
            assertEquals(List.of(), remote.verify().problems());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldNotDeleteTheLastCopyOfRecordsWhoseObjectIsGone(boolean isWhollyLocal) throws Exception {
        try (Log log = open("log", small(store))) {
            store.use(DOWN);
            append(log, 100);
            log.deleteRecordsBefore(isWhollyLocal ? 0 : 1);
            store.use(MemoryObjectStore.HEALTHY);
            log.upload(WAIT);
            log.deleteRecordsBefore(isWhollyLocal ? 0 : 2);
        }
        final String key = dataKeys(store).get(0);
        final byte[] object = store.objects().remove(key);
        try (Log log = open("log", tiered(store))) {
            if (!isWhollyLocal) {
                await(() -> log.remoteStatus().error() instanceof CorruptLogException);
                log.maintain();
                assertEquals(2, log.remoteStatus().localStartOffset());
                store.objects().put(key, object);
            }
            spill(log, 0);
            assertArrayEquals(object, store.objects().get(key));
            assertRecords(log, isWhollyLocal ? 0 : 2, 500);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldNotDeleteTheLastCopyOfRecordsWhoseArchiveIsGone(boolean isReachable) throws Exception {
        try (Log log = open("log", tiered(store).localRetentionBytes(200_000))) {
            append(log, 100);
            log.upload(WAIT);
            store.objects().clear();
            final AtomicInteger requests = new AtomicInteger();
            store.use((operation, key, request) -> {
                requests.incrementAndGet();
                if (!isReachable) {
                    throw new IOException("connection refused");
                }
                request.run();
            });
            append(log, 200);
            awaitState(log, RemoteStatus.State.RETRYING);
            for (int attempt = 0; attempt < 3; attempt++) {
                log.maintain();
                final int before = requests.get();
                await(() -> requests.get() > before);
                assertThrows(
                        RemoteStoreException.class, () -> log.core().archive().upload(WAIT, true));
            }
            log.maintain();
            assertEquals(0, log.remoteStatus().localStartOffset());
            assertRecords(log, 0, 1_500);
        }
    }

    @Test
    void shouldNotStartANewArchiveWhereTheSettingsKnowOfOne() throws Exception {
        write(40);
        Files.delete(directory.resolve("log/log-0/tidemark.remote"));
        store.objects().clear();
        assertFails(RemoteStoreException.class, "has no manifest", () -> open("log", tiered(store)));
        assertEquals(Map.of(), store.objects());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldSalvagePositionsFromTheLastUpload(boolean isMissing) throws Exception {
        try (Log log = open("log", small(store))) {
            append(log, 2);
            log.positions().commit("mail", 7);
        }
        final Path file = directory.resolve("log/tidemark.positions");
        Files.writeString(file, "position.mail=9");
        if (isMissing) {
            Files.delete(file);
        }
        try (Log log = open("log", small(store).onCorruption(OnCorruption.SALVAGE))) {
            assertEquals(
                    Map.of("mail", 7L, LogPositions.FORGOTTEN_READERS, 0L),
                    log.positions().all());
        }
    }

    @Test
    void shouldNotStartAnotherLogOnAUsedLocation() throws Exception {
        write(20);
        final Map<String, byte[]> before = new TreeMap<>(store.objects());
        assertFails(WriterFencedException.class, "Log.restore", () -> open("empty", tiered(store)));
        assertEquals(before, store.objects());
        store.objects().remove("manifest");
        assertFails(RemoteStoreException.class, "has no manifest", () -> open("empty", tiered(store)));
        try (Log log = Log.open(directory.resolve("empty"))) {
            assertFalse(log.config().remote().isEnabled());
        }
    }

    @Test
    void shouldFenceTheOlderWriterAfterARestore() throws Exception {
        try (Warnings warnings = new Warnings();
                Log old = open("log", tiered(store));
                RemoteLog remote = RemoteLog.open(store)) {
            spill(old, 40);
            remote.restore(directory.resolve("new"));
            for (int i = 0; i < 200; i++) {
                old.append(value(-1));
            }
            assertFails(WriterFencedException.class, "taken over", () -> old.upload(WAIT));
            await(() -> warnings.count("taken over") == 1);
            old.maintain();
            assertEquals(200, old.read(200, 1_000).size());
        }
        try (Log old = open("log", tiered(store));
                Log log = open("new", tiered(store))) {
            awaitState(old, RemoteStatus.State.FENCED);
            spill(log, 40);
            assertRecords(log, 0, 400);
        }
    }

    @Test
    void shouldStopIfTheArchiveIsRolledBack() throws Exception {
        write(20);
        final byte[] older = store.objects().get("manifest");
        write(40);
        store.objects().put("manifest", older);
        try (Log log = open("log", tiered(store))) {
            assertFails(WriterFencedException.class, "older copy", () -> log.upload(WAIT));
            assertRecords(log, 0, 300);
        }
    }

    @Test
    void shouldContinueWhenACorruptManifestIsReplacedByTheLocalFile() throws Exception {
        try (Log log = open("log", tiered(store))) {
            spill(log, 40);
            store.objects().compute("manifest", (key, bytes) -> Arrays.copyOf(bytes, 50));
            append(log, 20);
            awaitState(log, RemoteStatus.State.RETRYING);
            assertTrue(log.remoteStatus().error().getMessage().contains("tidemark.remote"));
            store.objects().put("manifest", Files.readAllBytes(directory.resolve("log/log-0/tidemark.remote")));
            spill(log, 0);
            assertRecords(log, 0, 300);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"tidemark.remote", "tidemark.settings", "partition.metadata"})
    void shouldKeepItsArchiveWhenASmallFileIsCorrupt(String name) throws Exception {
        final Path archive = directory.resolve("archive");
        try (Log log = open("log", tiered(new DirectoryObjectStore(archive)))) {
            spill(log, 40);
        }
        Files.writeString(directory.resolve("log/log-0").resolve(name), "garbage");
        try (Log log = Unflushed.open(directory.resolve("log"))) {
            append(log, 1);
            assertEquals(205, log.upload(WAIT));
            assertRecords(log, 0, 205);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldRejectAStoreThatIgnoresConditions(boolean isOnlyInARace) {
        final CyclicBarrier race = new CyclicBarrier(2);
        final AtomicInteger calls = new AtomicInteger();
        final ObjectStore careless = (ObjectStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ObjectStore.class}, (proxy, method, arguments) -> {
                    if (!method.getName().equals("replace")) {
                        return method.invoke(store, arguments);
                    }
                    final ObjectStore.Versioned found = store.get((String) arguments[0], 100);
                    if (isOnlyInARace && !Objects.equals(arguments[1], found == null ? null : found.version())) {
                        return null;
                    }
                    if (calls.incrementAndGet() <= 2) {
                        race.await();
                    }
                    store.objects().put((String) arguments[0], (byte[]) arguments[2]);
                    return store.get((String) arguments[0], 100).version();
                });
        assertFails(RemoteStoreException.class, "ignores the conditions", () -> open("log", tiered(careless)));
        assertEquals(Map.of(), store.objects());
    }

    @Test
    void shouldNotUploadACorruptBatchUntilItIsSalvaged() throws Exception {
        try (Log log = open("log", Unflushed.builder().remote(store))) {
            append(log, 2);
            log.upload(WAIT);
            store.use(DOWN);
            append(log, 2);
        }
        store.use(MemoryObjectStore.HEALTHY);
        final Path segment = directory.resolve("log/log-0/00000000000000000000.log");
        final String bytes = Files.readString(segment, StandardCharsets.ISO_8859_1);
        Files.writeString(
                segment,
                bytes.replace("record 7 ", "record ? ").replace("record 12", "record ??"),
                StandardCharsets.ISO_8859_1);
        try (Log log = open("log", Unflushed.builder().remote(store))) {
            assertFails(
                    RemoteStoreException.class,
                    "batch is corrupt",
                    () -> log.core().archive().upload(WAIT, true));
        }
        final LogConfig.Builder salvaging = Unflushed.builder().remote(store).onCorruption(OnCorruption.SALVAGE);
        store.use(DOWN);
        try (Warnings warnings = new Warnings();
                Log log = open("log", salvaging)) {
            assertEquals(1, warnings.count("salvage of the log has not finished", "may have the records"));
            assertRecord(0, log.read(0, 1).get(0));
            assertThrows(CorruptLogException.class, () -> log.read(7, 1));
        }
        store.use(MemoryObjectStore.HEALTHY);
        try (Log log = open("log", salvaging);
                RemoteLog remote = RemoteLog.open(store)) {
            assertRecord(7, log.read(7, 1).get(0));
            assertRecord(15, log.read(10, 1).get(0));
            assertEquals(20, log.upload(WAIT));
            assertEquals(5, remote.verify().lostOffsets());
        }
    }

    @Test
    void shouldSalvageDeletedSegmentsFromTheArchive() throws Exception {
        final Path archive = directory.resolve("archive");
        try (Log log = open("log", small(new DirectoryObjectStore(archive)))) {
            append(log, 100);
        }
        try (Stream<Path> files = Files.list(directory.resolve("log/log-0"))) {
            final List<Path> segments = files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .toList();
            for (final int number : new int[] {0, 3, 4, segments.size() - 1}) {
                Files.delete(segments.get(number));
            }
        }
        assertFalse(Log.verify(directory.resolve("log")).isIntact());
        assertEquals(0, Log.salvage(directory.resolve("log")).lostOffsets());
        try (Log log = Log.open(directory.resolve("log"))) {
            assertRecords(log, 0, 500);
            assertEquals(500, log.upload(WAIT));
        }
    }
}
