package io.tidemark.log.archive.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.fake.MemoryObjectStore;
import io.tidemark.log.retention.RetentionRules;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The pace and the verdicts of an audit and of a restore's check, in virtual time. The disk has no record. */
class AuditorTest {
    private static final long DAY_MS = 86_400_000;

    private final MemoryObjectStore memory = new MemoryObjectStore();
    private final List<Entry> entries = new ArrayList<>();
    private final Set<Object> readFromStart = new HashSet<>();
    private long downloadedBytes;
    private long nowMs;

    private final ObjectStore store = (ObjectStore) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {ObjectStore.class}, (proxy, method, arguments) -> {
                if (method.getName().equals("read")) {
                    downloadedBytes += (long) arguments[2];
                    if (arguments[1].equals(0L)) {
                        readFromStart.add(arguments[0]);
                    }
                }
                final Object result = method.invoke(memory, arguments);
                downloadedBytes += result instanceof List<?> keys ? 270L * keys.size() : 0;
                return result;
            });

    /** Stores objects of one block and ten offsets each. */
    private void storeObjects(int count, int bytes) {
        final byte[] zeros = new byte[bytes];
        for (int i = 0; i < count; i++) {
            final BlockIndex.Builder builder = new BlockIndex.Builder();
            builder.begin(bytes, 10L * i + 10, 0);
            builder.update(zeros, 0, bytes);
            final byte[] index = builder.build();
            final int crc = Entry.crcOf(index, 0, index.length);
            entries.add(new Entry(0, 10L * i, 10L * i + 10, bytes, 0, 0, index.length, crc, "1-a-" + i));
            final byte[] object = Arrays.copyOf(zeros, bytes + index.length);
            System.arraycopy(index, 0, object, bytes, index.length);
            memory.objects().put(entries.get(i).key(), object);
        }
    }

    private Manifest publish(long generation, int firstObject, long bytes) throws IOException {
        final Manifest manifest = new Manifest(
                generation,
                new Manifest.Writer(generation, "log", "a"),
                new Manifest.Clock(0, 0, 0),
                new Manifest.Contents(
                        10L * firstObject,
                        10L * entries.size(),
                        bytes,
                        Manifest.LastBatch.NONE,
                        Manifest.Compaction.NONE,
                        List.copyOf(entries.subList(firstObject, entries.size())),
                        Manifest.Drops.NONE),
                Map.of(),
                Map.of());
        memory.objects().remove(Manifest.KEY);
        manifest.replace(store, null);
        return manifest;
    }

    private Auditor newAuditor() {
        return new Auditor(
                store,
                () -> {
                    throw new AssertionError("the disk has no record");
                },
                entry -> {
                    throw new AssertionError(entry);
                });
    }

    private void runFor(Auditor auditor, Manifest manifest, long durationMs) throws IOException {
        final long end = manifest.endOffset();
        for (final long endMs = nowMs + durationMs; nowMs < endMs; ) {
            final LocalState local = new LocalState(
                    end, 0, end, 0, RetentionRules.KEEP_ALL, Manifest.Compaction.NONE, Map.of(), null, nowMs, 0);
            nowMs = Math.min(endMs, nowMs + auditor.step(manifest, local));
            assertNull(auditor.takeReplacement());
        }
    }

    @Test
    @Tag("slow")
    void shouldDownloadAFewMegabytesADayAfterTheFirstBurst() throws IOException {
        storeObjects(400, 60 << 10);
        final Manifest manifest = publish(1, 0, 24 << 20);
        final Auditor auditor = newAuditor();
        runFor(auditor, manifest, 60_000);
        assertTrue(downloadedBytes < 18 << 20, () -> "bytes=" + downloadedBytes);
        downloadedBytes = 0;
        runFor(auditor, manifest, 10 * DAY_MS);
        assertTrue(downloadedBytes < 10 * (9 << 19), () -> "bytes=" + downloadedBytes);
        assertEquals(400, readFromStart.size());
    }

    @Test
    void shouldReachEveryObjectIfEachRunTakesOnlyOneStep() throws IOException {
        storeObjects(200, 100);
        for (int generation = 1; generation <= 60; generation++) {
            runFor(newAuditor(), publish(generation, 0, 20_000), 1);
        }
        assertEquals(200, readFromStart.size());
    }

    @Test
    void shouldReportNeitherDroppedObjectsNorAnUnmountedStore() throws IOException {
        storeObjects(20, 100);
        final Manifest outdated = publish(1, 0, 2_000);
        publish(1, 5, 1_500);
        entries.subList(0, 5).forEach(entry -> memory.objects().remove(entry.key()));
        final Auditor auditor = newAuditor();
        runFor(auditor, outdated, DAY_MS);
        memory.objects().clear();
        assertThrows(IOException.class, () -> runFor(auditor, outdated, DAY_MS));
        assertEquals(OffsetRanges.NONE, auditor.lost());
    }

    @Test
    @Tag("slow")
    void shouldRememberACorruptBlockForTheNextRunAndForARestore() throws IOException {
        storeObjects(1_500, 100);
        memory.objects().get(entries.get(1_400).key())[50] ^= 1;
        final Manifest manifest = publish(1, 0, 1L << 30);
        final OffsetRanges corrupt = OffsetRanges.NONE.with(14_000, 14_010);
        assertEquals(
                OffsetRanges.NONE,
                RestoreCheck.run(store, manifest, bytes -> {}).lost());
        runFor(newAuditor(), manifest, 60_000);

        final Auditor next = newAuditor();
        final Manifest reopened = publish(2, 0, 1L << 30);
        runFor(next, reopened, 1);
        assertEquals(corrupt, next.lost());
        memory.objects().remove(entries.get(1_200).key());
        final RestoreCheck check = RestoreCheck.run(store, reopened, bytes -> {});
        assertEquals(corrupt.with(12_000, 12_010), check.lost());
        assertEquals(0, check.verifiedBytes());
    }
}
