package io.tidemark.log.archive.upload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.WriterFencedException;
import io.tidemark.log.checkpoint.SettingsFile;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.fake.MemoryObjectStore;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.retention.RetentionRules;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.agrona.DirectBuffer;

/**
 * Runs the real {@link Claim}, {@link Reclaim} and {@link Uploader} of several logs on one store, with crashes,
 * restores, clones, backups that are put back, snapshots that look like the original, compaction, and requests that
 * fail, lose their reply or arrive late. Other logs take their steps inside a request, so one thread covers the
 * interleavings. Depends only on the seed.
 */
final class ArchiveModel {
    /** Wrong designs, which the invariants must detect. */
    enum Mutant {
        NONE,
        MANIFEST_WRITTEN_WITHOUT_CONDITION,
        CLAIM_WITHOUT_CHECKS,
        CLAIM_BY_READING,
        UPLOAD_TO_THE_LOG_END,
        OBJECT_NAMED_BY_OFFSET,
        LOCAL_DELETE_BEFORE_THE_MANIFEST,
        TIMEOUT_TAKEN_FOR_FAILURE,
        OBJECTS_DELETED_BEFORE_THE_START,
        SWEEP_OF_LATER_GENERATIONS,
        RESTORE_KEEPS_THE_GENERATION,
        CLONE_CLAIMS,
        FENCE_FORGOTTEN_AT_A_RESTART,
        BACKUP_APPENDS_BEFORE_THE_REPLY,
        CATCH_UP_PAST_REMOVED_TOMBSTONES,
        COMPACTION_BEFORE_THE_UPLOAD,
        SWEEP_IGNORES_SAVED_MANIFESTS
    }

    private static final int STEPS = 400;
    private static final int PAGE_ENTRIES = 2;

    private static final class Crash extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    private final SplittableRandom random;
    private final Mutant mutant;
    private final RetentionRules rules;
    private final MemoryObjectStore store = new MemoryObjectStore();
    private final List<ModelLog> logs = new ArrayList<>();
    private final List<MemoryObjectStore.Request> late = new ArrayList<>();
    private final List<ModelLog> backups = new ArrayList<>();
    private final NavigableMap<Long, byte[]> uploaded = new TreeMap<>();
    private final Set<Long> everUploaded = new HashSet<>();
    private final boolean compacts;

    /** Whether one log writes for long enough to leave its backups far behind. */
    private final boolean hasOneWriter;

    private final Map<String, String> settings;
    private final Set<String> replacedLogIds = new HashSet<>();
    private final GraceCheck grace;
    private ModelLog reclaiming;
    private Manifest last;
    private long deletedBelowMax;
    private long ids;
    private long nowMs;
    private int depth;
    private boolean hasFaults;

    ArchiveModel(long seed, Mutant mutant) {
        random = new SplittableRandom(seed);
        this.mutant = mutant;
        compacts = seed % 3 == 2 || mutant == Mutant.CATCH_UP_PAST_REMOVED_TOMBSTONES;
        hasOneWriter = seed % 5 == 2 || mutant == Mutant.CATCH_UP_PAST_REMOVED_TOMBSTONES;
        rules = !compacts && seed % 3 == 0 ? new RetentionRules(Long.MAX_VALUE, 1_500) : RetentionRules.KEEP_ALL;
        settings = Map.of(
                "cleanupPolicy",
                compacts ? "compact" : "delete",
                "remoteGracePeriod",
                seed % 2 == 0 ? "PT0S" : "PT24H");
        grace = new GraceCheck(store, SettingsFile.gracePeriodMs(settings));
    }

    void run() throws IOException {
        final ModelLog first = new ModelLog("log", null);
        first.known =
                new Claim(store, first.logId, newId()).create(stateOf(first)).manifest();
        last = first.known;
        open(first);
        hasFaults = true;
        for (int i = 0; i < STEPS; i++) {
            act();
        }
        settle();
    }

    private String newId() {
        return Long.toHexString(++ids);
    }

    private void open(ModelLog log) {
        restart(log);
        logs.add(log);
    }

    private void restart(ModelLog log) {
        if (mutant == Mutant.FENCE_FORGOTTEN_AT_A_RESTART) {
            log.standing = Standing.OWNER;
        }
        // No token begins with another. Only the runs that create or restore a log look like those of release 0.4.
        log.restart(String.format("f%016x", ++ids), newId());
        log.archivedAtOpen = log.origin == Origin.ORIGINAL ? 0 : last.endOffset();
        if (mutant == Mutant.BACKUP_APPENDS_BEFORE_THE_REPLY) {
            log.appendsFrom = 0;
        }
    }

    private LocalState stateOf(ModelLog log) {
        return log.state(mutant == Mutant.UPLOAD_TO_THE_LOG_END ? log.end : log.flushed, rules, settings, ++nowMs);
    }

    private void act() throws IOException {
        final ModelLog log = logs.get(Math.max(0, logs.size() - 1 - random.nextInt(3)));
        final int dice = random.nextInt(100);
        if (dice < 4 && !late.isEmpty()) {
            late.remove(random.nextInt(late.size())).run();
            checkStore();
        } else if (log.isBusy) {
            append(log);
        } else if (dice < 35) {
            append(log);
            log.flushed = random.nextInt(4) > 0 ? log.end : log.flushed;
        } else if (dice < 80) {
            step(log);
        } else if (dice < 87) {
            freeDisk(log);
        } else if (dice < 89 && !compacts) {
            deleteRecords(log);
        } else if (dice < 93) {
            restart(log);
        } else if (dice < 97) {
            copy(log);
        } else if (dice < 99 || hasOneWriter) {
            reclaim(log);
        } else {
            restore();
        }
    }

    private void append(ModelLog log) {
        if (log.end >= log.appendsFrom) {
            assertTrue(log.end >= log.archivedAtOpen, "a new record has an offset that the archive has for another");
            log.append(++ids);
        }
    }

    private void freeDisk(ModelLog log) {
        log.batches.headMap(log.safeBelow).forEach((offset, batch) -> assertArchived(log, offset, batch));
        if (compacts) {
            log.compactBelow(mutant == Mutant.COMPACTION_BEFORE_THE_UPLOAD ? log.flushed : log.safeBelow);
        } else {
            log.deleteBelow(log.safeBelow);
        }
    }

    private void assertArchived(ModelLog log, long offset, byte[] batch) {
        assertTrue(
                everUploaded.contains(identityOf(batch)) || offset < deletedBelowMax,
                () -> "a log has a record below its remote end that was never uploaded: " + log.logId + "@" + offset);
    }

    private static long identityOf(byte[] batch) {
        return BatchDescriptor.maxTimestamp(Buffers.wrap(batch), 0);
    }

    /** Opens a clone or a snapshot, makes a backup, or puts one in the place of the log. */
    private void copy(ModelLog log) {
        final int dice = random.nextInt(6);
        if (dice < 2 && !hasOneWriter) {
            open(log.copy(dice == 0 ? Origin.CLONE : Origin.ORIGINAL));
        } else if (dice < 5 || backups.isEmpty()) {
            backups.add(log.copy(Origin.COPY));
        } else {
            logs.remove(log);
            open(backups.remove(random.nextInt(backups.size())));
        }
    }

    /** An operator does this while the other logs are between their steps. */
    private void reclaim(ModelLog log) {
        if (!log.isFenced || log.origin == Origin.CLONE || depth > 0 || !late.isEmpty()) {
            return;
        }
        restart(log);
        reclaiming = log;
        try {
            final Reclaim.Others others = List.of(Reclaim.Others.values()).get(random.nextInt(3));
            final ObjectStore client = clientOf(log);
            log.confirm(new Reclaim(claimOf(log, client), new Directory(log))
                    .run(others)
                    .manifest());
        } catch (final IOException | Crash | WriterFencedException | CorruptLogException failed) {
            // The operator may try again.
        } finally {
            reclaiming = null;
        }
        restart(log);
    }

    private Claim claimOf(ModelLog log, ObjectStore client) {
        final boolean isMistaken = mutant == Mutant.CLONE_CLAIMS && log.origin == Origin.CLONE;
        return new Claim(client, log.logId, log.run, isMistaken ? Origin.ORIGINAL : log.origin, log.standing);
    }

    /** A log as a {@link Reclaim} sees it. */
    private final class Directory implements Reclaim.Directory {
        private final ModelLog log;

        Directory(ModelLog log) {
            this.log = log;
        }

        @Override
        public Manifest known() {
            return log.known;
        }

        @Override
        public LocalState state() {
            return stateOf(log);
        }

        @Override
        public BatchInput get() {
            return log;
        }

        /** Like the real reader, it uses the archive's objects only for the records that it had before. */
        @Override
        public BatchInput archived() {
            return new BatchInput() {
                @Override
                public DirectBuffer read(long offset) {
                    if (offset < last.startOffset()) {
                        throw new OffsetOutOfRangeException("archive", offset, last.startOffset(), last.endOffset());
                    }
                    if (offset >= last.endOffset() || !Arrays.equals(log.history.get(offset), uploaded.get(offset))) {
                        throw new CorruptLogException("the object is missing");
                    }
                    return Buffers.wrap(uploaded.get(offset));
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public void adopt(Manifest found) {
            log.known = found;
        }

        @Override
        public void catchUp(Manifest found) throws IOException {
            try {
                log.batches.putAll(batchesOf(found).tailMap(log.end));
            } catch (final CorruptLogException swept) {
                throw new IOException(swept);
            }
            log.history.putAll(uploaded.subMap(log.end, found.endOffset()));
            log.end = found.endOffset();
            log.flushed = log.end;
            log.inheritedEnd = log.end;
            assertTable(log.history, log.batches, "a log that has caught up");
        }
    }

    private void assertTable(Map<Long, byte[]> all, Map<Long, byte[]> compacted, String holder) {
        if (compacts) {
            assertEquals(ModelLog.tableOf(all), ModelLog.tableOf(compacted), holder + " has wrong values");
        }
    }

    private void deleteRecords(ModelLog log) {
        log.deletedBelow = Math.max(log.deletedBelow, log.flushed - random.nextInt(30));
        deletedBelowMax = Math.max(deletedBelowMax, log.deletedBelow);
        log.deleteBelow(log.deletedBelow);
        if (mutant == Mutant.OBJECTS_DELETED_BEFORE_THE_START) {
            store.objects()
                    .subMap(Entry.PREFIX, Entry.keysFrom(log.deletedBelow))
                    .clear();
            checkStore();
        }
    }

    private void restore() throws IOException {
        final String logId = newId();
        try {
            final Manifest found = mutant == Mutant.RESTORE_KEEPS_THE_GENERATION
                    ? last
                    : new Claim(clientOf(null), logId, newId())
                            .takeOver(() -> nowMs, () -> nowMs)
                            .manifest();
            logs.stream()
                    .filter(log -> log.known.sequence() <= found.sequence())
                    .forEach(log -> replacedLogIds.add(log.logId));
            final ModelLog restored = new ModelLog(logId, found);
            restored.history.putAll(uploaded.headMap(found.endOffset()));
            if (compacts) {
                restored.start = found.startOffset();
                restored.batches.putAll(batchesOf(found));
                final long removedBelow = found.contents().compaction().removedBelow();
                restored.compaction = new Manifest.Compaction(0, removedBelow, removedBelow);
            }
            open(restored);
        } catch (final IOException | Crash | CorruptLogException failed) {
            // The operator may try again.
        }
    }

    private void step(ModelLog log) throws IOException {
        log.isBusy = true;
        try {
            if (log.uploader == null && !log.isFenced) {
                final ObjectStore client = clientOf(log);
                log.uploader = new Uploader(client, new EntryTree(client, PAGE_ENTRIES), () -> log, claim(log, client));
                log.appendsFrom = 0;
            } else if (!log.isFenced) {
                write(log);
            }
            if (!log.isFenced) {
                log.confirm(log.uploader.manifest());
                log.batches.headMap(log.safeBelow).forEach((offset, batch) -> assertArchived(log, offset, batch));
            }
        } catch (final FencedException e) {
            assertNotEquals(log.run, last.writer().run(), () -> "the writer is fenced by itself: " + e);
            log.standing = log.standing.fenced(e);
            log.isDisowned |= !log.standing.fence().isEmpty();
            log.appendsFrom = Math.max(e.archivedEnd(), log.known.endOffset());
            log.isFenced = true;
            log.safeBelow = 0;
        } catch (final IOException | CorruptLogException e) {
            // A log that has lost its archive may look for objects that the owner has swept.
            assertTrue(e instanceof IOException || !log.run.equals(last.writer().run()), e::toString);
            if (mutant == Mutant.TIMEOUT_TAKEN_FOR_FAILURE) {
                store.objects()
                        .subMap(Entry.keysFrom(log.known.endOffset() + 1), "p")
                        .clear();
            }
        } catch (final Crash e) {
            restart(log);
        } finally {
            log.isBusy = false;
        }
        checkStore();
    }

    private Manifest.Stored claim(ModelLog log, ObjectStore client) throws IOException {
        final Claim claim = claimOf(log, client);
        if (mutant == Mutant.CATCH_UP_PAST_REMOVED_TOMBSTONES && log.origin == Origin.COPY) {
            catchUpWithoutChecks(log);
        }
        return switch (mutant) {
            case CLAIM_WITHOUT_CHECKS -> claim.takeOver(() -> nowMs, () -> nowMs);
            case CLAIM_BY_READING -> Manifest.read(client);
            default ->
                log.appendsFrom == Long.MAX_VALUE
                        ? new Reclaim(claim, new Directory(log)).resume()
                        : claim.resume(log.known, log.inheritedEnd, () -> stateOf(log), () -> log);
        };
    }

    private void catchUpWithoutChecks(ModelLog log) throws IOException {
        final boolean isPrefix = log.history.entrySet().stream()
                .allMatch(batch -> Arrays.equals(batch.getValue(), uploaded.get(batch.getKey())));
        if (compacts && isPrefix && log.end < last.endOffset()) {
            new Directory(log).catchUp(last);
        }
    }

    private void write(ModelLog log) throws IOException {
        if (mutant == Mutant.LOCAL_DELETE_BEFORE_THE_MANIFEST) {
            log.safeBelow = log.flushed;
        }
        if (!hasFaults || random.nextInt(3) > 0) {
            final boolean unused = log.uploader.upload(stateOf(log)) || log.uploader.refresh(stateOf(log));
        }
        if (mutant != Mutant.OBJECT_NAMED_BY_OFFSET) {
            // Sometimes a day passes, which makes the sweep cover everything.
            nowMs += random.nextInt(4) == 0 ? 100_000_000 : 0;
            log.uploader.maintain(stateOf(log));
        }
    }

    private ObjectStore clientOf(ModelLog log) {
        final MemoryObjectStore client = store.newClient();
        client.use((operation, key, request) -> send(request));
        return mutated(client, log);
    }

    private void send(MemoryObjectStore.Request request) throws IOException {
        interleave();
        final int dice = hasFaults ? random.nextInt(100) : 99;
        if (dice < 3 && reclaiming == null) {
            late.add(request);
        } else if (dice >= 5) {
            request.run();
            if (dice >= 90 && dice < 93) {
                request.run();
            }
            checkStore();
        }
        if (dice < 8) {
            if (random.nextInt(4) == 0) {
                throw new Crash();
            }
            throw new IOException("timeout");
        }
        interleave();
    }

    private void interleave() throws IOException {
        if (hasFaults && reclaiming == null && depth < 2 && random.nextInt(40) == 0) {
            depth++;
            for (int i = random.nextInt(30); i > 0; i--) {
                act();
            }
            depth--;
        }
    }

    /** Applies the mutants that are faults in how a writer uses the store. */
    private ObjectStore mutated(ObjectStore client, ModelLog log) {
        return (ObjectStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ObjectStore.class}, (proxy, method, arguments) -> {
                    final String name = method.getName();
                    if (mutant == Mutant.MANIFEST_WRITTEN_WITHOUT_CONDITION && name.equals("replace")) {
                        arguments[1] = Manifest.read(store).version();
                    } else if (mutant == Mutant.OBJECT_NAMED_BY_OFFSET && (name.equals("put") || name.equals("read"))) {
                        arguments[0] = ((String) arguments[0]).replaceFirst("-.*\\.data", ".data");
                    }
                    try {
                        final Object result = method.invoke(client, arguments);
                        if (mutant == Mutant.SWEEP_OF_LATER_GENERATIONS
                                && name.equals("list")
                                && log.uploader != null) {
                            final long own = log.uploader.manifest().writer().generation();
                            store.objects()
                                    .subMap(Entry.PREFIX, "p")
                                    .keySet()
                                    .removeIf(key -> Entry.Key.parse(key).generation() > own);
                        }
                        return mutant == Mutant.SWEEP_IGNORES_SAVED_MANIFESTS
                                        && SavedManifest.PREFIX.equals(arguments == null ? null : arguments[0])
                                ? List.of()
                                : result;
                    } catch (final InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    /** The archive is whole at every moment, and a record that it once had never changes. */
    private void checkStore() {
        try {
            final Manifest now = Manifest.read(store).manifest();
            if (!now.equals(last)) {
                assertEquals(last.sequence() + 1, now.sequence(), "a write of the manifest was overwritten");
                assertTrue(now.writer().equals(last.writer())
                        || now.writer().generation() > last.writer().generation());
                assertTrue(now.positions().values().stream().allMatch(offset -> offset <= now.endOffset()));
                if (reclaiming != null) {
                    handOver(now);
                } else {
                    checkSuccessor(now);
                }
                last = now;
            }
            final NavigableMap<Long, byte[]> batches = batchesOf(now);
            if (mutant != Mutant.OBJECT_NAMED_BY_OFFSET) {
                grace.check(now, nowMs);
            }
            batches.forEach((offset, batch) -> {
                everUploaded.add(identityOf(batch));
                assertArrayEquals(uploaded.computeIfAbsent(offset, key -> batch), batch, "an uploaded record changed");
            });
            assertTable(uploaded.headMap(now.endOffset()), batches, "the archive");
        } catch (final IOException | CorruptLogException e) {
            throw new AssertionError("the archive is damaged", e);
        }
    }

    private void checkSuccessor(Manifest now) {
        assertFalse(replacedLogIds.contains(now.writer().logId()), "a log writes after its restore");
        assertTrue(now.endOffset() >= last.endOffset() && now.startOffset() >= last.startOffset());
        assertTrue(
                now.startOffset() <= Math.max(last.startOffset(), deletedBelowMax)
                        || now.contents().bytes() >= rules.bytesMax(),
                "retention has deleted too much");
        for (final ModelLog log : logs) {
            if (log.run.equals(now.writer().run())) {
                assertNotEquals(Origin.CLONE, log.origin, "a clone writes");
                assertFalse(log.isDisowned, "a fenced log writes after a restart");
                log.history.subMap(last.endOffset(), now.endOffset()).forEach(uploaded::putIfAbsent);
            }
        }
    }

    /** From now on, the archive has the records of the log that has reclaimed it. */
    private void handOver(Manifest now) {
        uploaded.clear();
        uploaded.putAll(reclaiming.history.headMap(now.endOffset()));
        replacedLogIds.remove(reclaiming.logId);
        reclaiming.isDisowned = false;
        logs.forEach(log -> log.archivedAtOpen = Math.min(log.archivedAtOpen, now.endOffset()));
    }

    private NavigableMap<Long, byte[]> batchesOf(Manifest manifest) throws IOException {
        final ObjectStore reader = mutant == Mutant.OBJECT_NAMED_BY_OFFSET ? mutated(store, null) : store;
        final EntryTree tree = new EntryTree(reader);
        final NavigableMap<Long, byte[]> batches = new TreeMap<>();
        long next = manifest.startOffset();
        while (next < manifest.endOffset()) {
            final Entry entry = tree.find(manifest.contents().entries(), next);
            assertTrue(entry.baseOffset() == next || (entry.baseOffset() < next && next == manifest.startOffset()));
            final BlockIndex index = new BlockIndex(EntryTree.readIndex(reader, entry));
            final byte[] bytes = index.blocks() == 0
                    ? new byte[0]
                    : EntryTree.readVerified(reader, entry, 0, index.length(0), index.crc(0));
            final DirectBuffer buffer = Buffers.wrap(bytes);
            for (int at = 0; at < bytes.length; at += (int) BatchDescriptor.sizeInBytes(buffer, at)) {
                final int end = at + (int) BatchDescriptor.sizeInBytes(buffer, at);
                batches.put(BatchDescriptor.baseOffset(buffer, at), Arrays.copyOfRange(bytes, at, end));
            }
            next = entry.endOffset();
        }
        batches.headMap(manifest.startOffset()).clear();
        assertTrue(compacts || batches.size() == manifest.endOffset() - manifest.startOffset(), "a record is missing");
        return batches;
    }

    /** Without faults, the last writer is not fenced after a crash, uploads everything, and leaves no garbage. */
    private void settle() throws IOException {
        hasFaults = false;
        for (final MemoryObjectStore.Request request : late) {
            request.run();
            checkStore();
        }
        ModelLog writer = logs.stream()
                .filter(log -> log.run.equals(last.writer().run()))
                .findAny()
                .orElse(null);
        if (writer == null) {
            restore();
            writer = logs.get(logs.size() - 1);
        }
        restart(writer);
        step(writer);
        writer.append(++ids);
        writer.flushed = writer.end;
        step(writer);
        step(writer);
        assertFalse(writer.isFenced, "the last writer is fenced");
        assertEquals(writer.end, last.endOffset());
        if (mutant != Mutant.OBJECT_NAMED_BY_OFFSET) {
            for (int day = 0; day < 5; day++) {
                nowMs += 100_000_000;
                while (writer.uploader.maintain(stateOf(writer))) {
                    checkStore();
                }
            }
            final EntryTree tree = new EntryTree(store);
            for (final String key : store.list(Entry.PREFIX, "", Integer.MAX_VALUE)) {
                final long end = Entry.Key.parse(key).endOffset();
                assertTrue(
                        end > last.startOffset()
                                && tree.contains(last.contents().entries(), key, end),
                        key);
            }
        }
    }
}
