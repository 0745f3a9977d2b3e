package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.replica.shared.EpochEnd;
import io.tidemark.testing.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares a log with a list under random operations. To replay, add the printed seed to the test's values. */
@Tag("slow")
class LogModelTest {
    private static final LogConfig SMALL = Unflushed.builder()
            .segmentBytes(2048)
            .batchBytesMax(1024)
            .indexIntervalBytes(150)
            .indexBytes(80)
            .build();

    /** A batch of the model. */
    private record Entry(long baseOffset, int epoch, List<String> values) {
        long nextOffset() {
            return baseOffset + values.size();
        }
    }

    private final List<Entry> model = new ArrayList<>();
    private final List<LogSlice> leases = new ArrayList<>();
    private final List<List<String>> leased = new ArrayList<>();
    private int epoch;
    private long startOffset;

    @TempDir(factory = MemoryDisk.class)
    Path directory;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Boolean.getBoolean("tidemark.long") ? 16 : 3);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldDoWhatAListDoes(long seed) throws IOException {
        System.err.println("seed=" + seed + "; replay: -Dtest=LogModelTest -Dtidemark.long=true");
        final SplittableRandom random = new SplittableRandom(seed);
        Path at = directory.resolve("run-0");
        Log log = Log.openSingleWriter(at, SMALL);
        for (int step = 0; step < 600; step++) {
            final int action = random.nextInt(100);
            if (action < 55) {
                append(log, random);
            } else if (action < 65) {
                truncate(log, random);
            } else if (action < 75) {
                log.maintain();
            } else if (action < 80) {
                log.flush();
                assertEquals(end(), log.flushedOffset());
            } else if (action < 90) {
                lease(log, random);
            } else if (action < 94) {
                giveBack(random);
            } else if (action < 97) {
                log.close();
                // Leases survive a close, but not a truncation after the directory is reopened in this JVM.
                while (!leases.isEmpty()) {
                    giveBack(random);
                }
                log = Log.openSingleWriter(at, SMALL);
            } else {
                final Path next = directory.resolve("run-" + (step + 1));
                copy(at, next);
                log.close();
                at = next;
                log = Log.openSingleWriter(at, SMALL);
            }
            check(log, random, "seed=" + seed + ", step=" + step + ", action=" + action);
        }
        log.close();
        while (!leases.isEmpty()) {
            giveBack(random);
        }
    }

    private long end() {
        return model.isEmpty() ? startOffset : model.get(model.size() - 1).nextOffset();
    }

    private void append(Log log, SplittableRandom random) {
        epoch += random.nextInt(8) == 0 ? 1 : 0;
        final List<String> values = new ArrayList<>();
        final int count = 1 + random.nextInt(4);
        for (int i = 0; i < count; i++) {
            values.add("v" + random.nextInt(1000) + "x".repeat(random.nextInt(60)));
        }
        final Entry entry = new Entry(end(), epoch, values);
        final String[] texts = values.toArray(new String[0]);
        if (random.nextBoolean()) {
            assertEquals(entry.baseOffset(), TestBatches.append(log, epoch, texts));
        } else {
            final MutableDirectBuffer batch = TestBatches.replicated(entry.baseOffset(), epoch, texts);
            assertEquals(entry.nextOffset(), TestBatches.appendReplicated(log, batch));
        }
        model.add(entry);
    }

    private void truncate(Log log, SplittableRandom random) {
        if (random.nextInt(10) == 0) {
            startOffset = end() + random.nextInt(100);
            log.truncateFullyAndStartAt(startOffset);
            model.clear();
            return;
        }
        final long back = random.nextInt(4) == 0 ? random.nextInt(200) : random.nextInt(8);
        final long target = Math.max(startOffset, end() - back);
        while (!model.isEmpty() && model.get(model.size() - 1).nextOffset() > target) {
            model.remove(model.size() - 1);
        }
        assertEquals(end(), log.truncateTo(target));
    }

    private void lease(Log log, SplittableRandom random) {
        final LogSlice slice = new LogSlice();
        final long from = startOffset + (end() > startOffset ? random.nextLong(end() - startOffset) : 0);
        if (log.read(from, random.nextInt(2000), Long.MAX_VALUE, slice)) {
            leases.add(slice);
            leased.add(TestBatches.records(slice));
        } else {
            assertEquals(end(), from);
        }
    }

    private void giveBack(SplittableRandom random) {
        if (!leases.isEmpty()) {
            final int number = random.nextInt(leases.size());
            assertEquals(leased.remove(number), TestBatches.records(leases.get(number)));
            leases.remove(number).close();
        }
    }

    private void check(Log log, SplittableRandom random, String what) {
        assertEquals(end(), log.logEndOffset(), what);
        assertEquals(startOffset, log.logStartOffset(), what);
        final int first = model.isEmpty() ? 0 : random.nextInt(model.size());
        final List<String> expected = new ArrayList<>();
        for (final Entry entry : model.subList(first, model.size())) {
            for (int i = 0; i < entry.values().size(); i++) {
                expected.add(entry.baseOffset() + i + "@" + entry.epoch() + "="
                        + entry.values().get(i));
            }
        }
        final long from = model.isEmpty() ? end() : model.get(first).baseOffset();
        assertEquals(expected, TestBatches.records(log, from), what);
        final int asked = random.nextInt(epoch + 2);
        assertEquals(endOf(asked), log.replica().endOffsetForEpoch(asked), what);
        try (LogSlice slice = new LogSlice()) {
            final long limit = startOffset + random.nextLong(end() - startOffset + 1);
            final boolean isRead = log.read(startOffset, Integer.MAX_VALUE, limit, slice);
            assertTrue(!isRead || slice.nextOffset() <= limit, what);
            assertFalse(!isRead && slice.isOpen(), what);
        }
    }

    private EpochEnd endOf(int asked) {
        EpochEnd end = new EpochEnd(Log.NO_EPOCH, startOffset);
        for (final Entry entry : model) {
            if (entry.epoch() <= asked) {
                end = new EpochEnd(entry.epoch(), entry.nextOffset());
            }
        }
        return end;
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (final Path file : files.toList()) {
                final Path target = to.resolve(from.relativize(file));
                if (Files.isDirectory(file)) {
                    Files.createDirectories(target);
                } else {
                    Files.copy(file, target);
                }
            }
        }
    }
}
