package io.tidemark.log.upload;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.CorruptLogException;
import io.tidemark.log.WriterFencedException;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.fake.MemoryObjectStore;
import io.tidemark.log.retention.RetentionRules;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Runs the real {@link Claim} and {@link Uploader} of several logs on one store, with crashes, restores, backups that
 * are opened by mistake, and requests that fail, lose their reply or arrive late. Other logs take their steps inside a
 * request, so one thread covers the interleavings. Depends only on the seed.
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
        RESTORE_KEEPS_THE_GENERATION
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
    private final Map<Long, byte[]> uploaded = new HashMap<>();
    private final Set<String> replacedLogIds = new HashSet<>();
    private Manifest last;
    private long deletedBelowMax;
    private long ids;
    private long nowMs;
    private int depth;
    private boolean hasFaults;

    ArchiveModel(long seed, Mutant mutant) {
        random = new SplittableRandom(seed);
        this.mutant = mutant;
        rules = random.nextBoolean() ? RetentionRules.KEEP_ALL : new RetentionRules(Long.MAX_VALUE, 1_500);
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
        log.restart(newId());
        logs.add(log);
    }

    private LocalState stateOf(ModelLog log) {
        return log.state(mutant == Mutant.UPLOAD_TO_THE_LOG_END ? log.end : log.flushed, rules, ++nowMs);
    }

    private void act() throws IOException {
        final ModelLog log = logs.get(Math.max(0, logs.size() - 1 - random.nextInt(3)));
        final int dice = random.nextInt(100);
        if (dice < 4 && !late.isEmpty()) {
            late.remove(random.nextInt(late.size())).run();
            checkStore();
        } else if (log.isBusy) {
            log.append(++ids);
        } else if (dice < 35) {
            log.append(++ids);
            log.flushed = random.nextInt(4) > 0 ? log.end : log.flushed;
        } else if (dice < 85) {
            step(log);
        } else if (dice < 92) {
            log.batches.headMap(log.safeBelow).forEach((offset, batch) -> assertArchived(log, offset, batch));
            log.deleteBelow(log.safeBelow);
        } else if (dice < 94) {
            deleteRecords(log);
        } else if (dice < 97) {
            log.restart(newId());
        } else if (dice < 98) {
            open(log.copy());
        } else {
            restore();
        }
    }

    private void assertArchived(ModelLog log, long offset, byte[] batch) {
        assertTrue(
                Arrays.equals(batch, uploaded.get(offset)) || offset < deletedBelowMax,
                () -> "a log has a record below its remote end that was never uploaded: " + log.logId + "@" + offset);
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
                            .takeOver(nowMs, nowMs)
                            .manifest();
            logs.stream()
                    .filter(log -> log.known.sequence() <= found.sequence())
                    .forEach(log -> replacedLogIds.add(log.logId));
            open(new ModelLog(logId, found));
        } catch (final IOException | Crash failed) {
            // The operator may try again.
        }
    }

    private void step(ModelLog log) throws IOException {
        log.isBusy = true;
        try {
            if (log.uploader == null && !log.isFenced) {
                final ObjectStore client = clientOf(log);
                log.uploader = new Uploader(client, new EntryTree(client, PAGE_ENTRIES), () -> log, claim(log, client));
            } else if (!log.isFenced) {
                write(log);
            }
            if (!log.isFenced) {
                log.known = log.uploader.manifest();
                log.safeBelow = log.known.endOffset();
                log.batches.headMap(log.safeBelow).forEach((offset, batch) -> assertArchived(log, offset, batch));
            }
        } catch (final WriterFencedException e) {
            assertNotEquals(log.run, last.writer().run(), () -> "the writer is fenced by itself: " + e);
            log.isFenced = true;
            log.safeBelow = 0;
        } catch (final IOException e) {
            if (mutant == Mutant.TIMEOUT_TAKEN_FOR_FAILURE) {
                store.objects()
                        .subMap(Entry.keysFrom(log.known.endOffset() + 1), "p")
                        .clear();
            }
        } catch (final Crash e) {
            log.restart(newId());
        } finally {
            log.isBusy = false;
        }
        checkStore();
    }

    private Manifest.Stored claim(ModelLog log, ObjectStore client) throws IOException {
        final Claim claim = new Claim(client, log.logId, log.run);
        return switch (mutant) {
            case CLAIM_WITHOUT_CHECKS -> claim.takeOver(nowMs, nowMs);
            case CLAIM_BY_READING -> Manifest.read(client);
            default -> claim.resume(log.known, log.inheritedEnd, stateOf(log), () -> log);
        };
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
        if (dice < 3) {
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
        if (hasFaults && depth < 2 && random.nextInt(40) == 0) {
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
                        if (mutant == Mutant.SWEEP_OF_LATER_GENERATIONS && name.equals("list")) {
                            final long own = log.uploader.manifest().writer().generation();
                            store.objects()
                                    .subMap(Entry.PREFIX, "p")
                                    .keySet()
                                    .removeIf(key -> Entry.Key.parse(key).generation() > own);
                        }
                        return result;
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
                assertFalse(replacedLogIds.contains(now.writer().logId()), "a log writes after its restore");
                assertTrue(now.writer().equals(last.writer())
                        || now.writer().generation() > last.writer().generation());
                assertTrue(now.endOffset() >= last.endOffset() && now.startOffset() >= last.startOffset());
                assertTrue(
                        now.startOffset() <= Math.max(last.startOffset(), deletedBelowMax)
                                || now.contents().bytes() >= rules.bytesMax(),
                        "retention has deleted too much");
                assertTrue(now.positions().values().stream().allMatch(offset -> offset <= now.endOffset()));
                last = now;
            }
            checkObjects(now);
        } catch (final IOException | CorruptLogException e) {
            throw new AssertionError("the archive is damaged", e);
        }
    }

    private void checkObjects(Manifest manifest) throws IOException {
        final ObjectStore reader = mutant == Mutant.OBJECT_NAMED_BY_OFFSET ? mutated(store, null) : store;
        final EntryTree tree = new EntryTree(reader);
        long next = manifest.startOffset();
        while (next < manifest.endOffset()) {
            final Entry entry = tree.find(manifest.contents().entries(), next);
            assertTrue(entry.baseOffset() == next || (entry.baseOffset() < next && next == manifest.startOffset()));
            final BlockIndex index = new BlockIndex(EntryTree.readIndex(reader, entry));
            final byte[] bytes = EntryTree.readVerified(reader, entry, 0, index.length(0), index.crc(0));
            final DirectBuffer buffer = new UnsafeBuffer(bytes);
            next = entry.baseOffset();
            for (int at = 0; at < bytes.length; at += (int) BatchDescriptor.sizeInBytes(buffer, at)) {
                final byte[] batch = Arrays.copyOfRange(bytes, at, at + (int) BatchDescriptor.sizeInBytes(buffer, at));
                assertEquals(next, BatchDescriptor.baseOffset(buffer, at));
                assertArrayEquals(
                        uploaded.computeIfAbsent(next++, offset -> batch), batch, "an uploaded record changed");
            }
            assertEquals(entry.endOffset(), next);
        }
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
        writer.restart(newId());
        writer.append(++ids);
        writer.flushed = writer.end;
        step(writer);
        step(writer);
        assertFalse(writer.isFenced, "the last writer is fenced");
        assertEquals(writer.end, last.endOffset());
        if (mutant != Mutant.OBJECT_NAMED_BY_OFFSET) {
            nowMs += 100_000_000;
            while (writer.uploader.maintain(stateOf(writer))) {
                checkStore();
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
