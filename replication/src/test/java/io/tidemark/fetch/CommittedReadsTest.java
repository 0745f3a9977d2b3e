package io.tidemark.fetch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogSlice;
import io.tidemark.log.TransactionMarker;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.ProducerMemory;
import io.tidemark.partition.ProducerTable;
import io.tidemark.testing.Sampled;
import io.tidemark.testing.TestSeed;
import io.tidemark.wire.AbortedRanges;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The outcomes and the work of committed reads, on real logs of one lane. */
class CommittedReadsTest {
    private static final int MIB = 1 << 20;

    /** The budget {@code producers} in a heap of 128 MiB. */
    private static final int DEFAULT_BUDGET = 3 * MIB;

    @TempDir
    Path directory;

    private final CommittedReads reads = new CommittedReads();
    private final LoadScheduler loads = new LoadScheduler(Runnable::run, () -> {}, () -> 0, warning -> {});
    private final BatchBuilder builder = new BatchBuilder(1024);
    private final List<Partition> partitions = new ArrayList<>();

    @AfterEach
    void closeLogs() {
        partitions.forEach(partition -> partition.log.close());
    }

    /** A log, and the offsets that a committed read must return. */
    private final class Partition {
        final Log log = Log.openSingleWriter(directory.resolve("t-" + partitions.size()), LogConfig.defaults());
        final ServedPartition served;
        final BitSet committed = new BitSet();
        final Map<Long, List<Integer>> open = new HashMap<>();

        Partition(int budget) {
            ProducerTable table = new ProducerTable(new ProducerMemory(budget, 1));
            served = new ServedPartition(
                    new PartitionId(new UUID(1, 2), partitions.size()), log, table.transactions(), this);
            partitions.add(this);
        }

        void write(long producerId) {
            builder.transactional(true).control(false).reset();
            builder.append(0, null, new byte[20]);
            open.computeIfAbsent(producerId, id -> new ArrayList<>()).add((int) log.logEndOffset());
            log.replica().append(builder.buffer(), 0, builder.build(producerId, (short) 0, 0), 0);
        }

        void end(long producerId, boolean commits) {
            List<Integer> offsets = open.getOrDefault(producerId, List.of());
            long first = offsets.isEmpty() ? log.logEndOffset() : offsets.get(0);
            new TransactionMarker(producerId, (short) 0, commits, 1, first).build(builder, 0);
            log.replica().append(builder.buffer(), 0, builder.length(), 0);
            offsets.forEach(offset -> committed.set(offset, commits));
            open.remove(producerId);
        }

        /** The producers take turns. Each ends its transaction after some batches, and every third one aborts. */
        Partition interleave(int producers, int rounds, int batches, boolean isStaggered) {
            for (int round = 1; round <= rounds; round++) {
                for (int id = 0; id < producers; id++) {
                    write(id);
                }
                for (int id = 0; id < producers; id++) {
                    if ((round + (isStaggered ? id : 0)) % batches == 0 || round == rounds) {
                        end(id, (id + round) % 3 > 0);
                    }
                }
            }
            return this;
        }
    }

    /** Applies the aborted ranges both as a native client and as a Kafka client does. */
    private final class Reader {
        final Partition partition;
        final int maxBytes;
        long offset;
        int fetches;
        int searches;
        long scannedBytes;

        Reader(Partition partition, int maxBytes, long offset) {
            this.partition = partition;
            this.maxBytes = maxBytes;
            this.offset = offset;
        }

        /** Does one fetch or search, and returns false at the log end. */
        boolean step() {
            try (LogSlice slice = new LogSlice()) {
                if (!partition.log.read(offset, maxBytes, Long.MAX_VALUE, slice)) {
                    return false;
                }
                if (reads.select(partition.served, slice, partition.log.logEndOffset(), 0)) {
                    check(slice, reads.aborted());
                    offset = slice.nextOffset();
                    fetches++;
                } else {
                    MarkerSearch search = reads.search(partition.served, loads, done -> searches++);
                    search.execute();
                    assertNull(search.failure());
                    search.complete();
                    scannedBytes += search.scannedBytes();
                    assertTrue(searches <= 3 * fetches + 3, "the searches make no progress");
                }
                return true;
            }
        }

        void check(LogSlice slice, AbortedRanges ranges) {
            Map<Long, Long> ends = new HashMap<>();
            Set<Long> aborting = new HashSet<>();
            int[] next = {0};
            partition.log.forEachBatch(slice.baseOffset(), slice.nextOffset(), batch -> {
                long at = batch.baseOffset();
                for (; next[0] < ranges.size() && ranges.firstOffset(next[0]) <= at; next[0]++) {
                    ends.put(ranges.producerId(next[0]), ranges.endOffset(next[0]));
                    assertTrue(aborting.add(ranges.producerId(next[0])), "two entries for one abort");
                }
                TransactionMarker marker = TransactionMarker.of(batch);
                if (marker == null) {
                    boolean isAborted = !partition.committed.get((int) at);
                    assertEquals(isAborted, at < ends.getOrDefault(batch.producerId(), 0L), () -> "offset " + at);
                    assertEquals(isAborted, aborting.contains(batch.producerId()), () -> "offset " + at);
                } else {
                    assertEquals(!marker.commits(), aborting.remove(batch.producerId()), () -> "marker " + at);
                }
            });
            assertEquals(ranges.size(), next[0]);
        }

        void assertWork(int searchesMax, double scansMax) {
            long bytes = partition.log.sizeBytes();
            long plainFetches = bytes / maxBytes + 1;
            assertTrue(
                    fetches <= plainFetches * 4 / 3 + 1 && searches <= searchesMax && scannedBytes <= scansMax * bytes,
                    "fetches=" + fetches + ", uncommitted=" + plainFetches + ", searches=" + searches + ", scans="
                            + (double) scannedBytes / bytes);
        }
    }

    private static void readInTurns(List<Reader> readers) {
        List<Reader> unfinished = new ArrayList<>(readers);
        while (!unfinished.isEmpty()) {
            unfinished.removeIf(reader -> !reader.step());
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({
        // Open throughout; ending at different times; almost as long as a read; short; more than a lane may have open.
        "5000, 12, 12, false",
        "5000, 60, 10, true",
        "5000, 12, 2, false",
        "50, 600, 1, false",
        "15000, 4, 4, false"
    })
    @Sampled(every = 2)
    void shouldNeedAboutAsManyFetchesAsAnUncommittedRead(int producers, int rounds, int batches, boolean isStaggered) {
        Partition partition = new Partition(DEFAULT_BUDGET).interleave(producers, rounds, batches, isStaggered);
        for (int maxBytes : List.of(MIB, 16 << 10)) {
            Reader reader = new Reader(partition, maxBytes, 0);
            readInTurns(List.of(reader));
            reader.assertWork(5, 1.5);
        }
    }

    @Test
    @Tag("slow")
    @Tag("long")
    void shouldFollowALongTransactionAcrossManyAbortedOnesOnce() {
        Partition partition = new Partition(DEFAULT_BUDGET);
        for (int i = 1; i <= 150_000; i++) {
            if (i % 1000 == 1) {
                partition.write(0);
            }
            partition.write(i);
            partition.end(i, false);
        }
        partition.end(0, true);

        Reader reader = new Reader(partition, MIB, 0);
        readInTurns(List.of(reader));

        reader.assertWork(1, 1);
    }

    @Test
    @Tag("slow")
    @Tag("long")
    void shouldShareTheCacheAmongPartitionsAndReaders() {
        Partition large = new Partition(DEFAULT_BUDGET).interleave(5000, 12, 4, true);
        List<Reader> readers = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            readers.add(new Reader(new Partition(DEFAULT_BUDGET).interleave(100, 20, 20, false), 8 << 10, 0));
        }
        IntStream.range(0, 3).forEach(i -> readers.add(new Reader(large, 128 << 10, i * 20_000L)));

        readInTurns(readers);

        readers.forEach(reader -> reader.assertWork(10, 2));
    }

    // The smallest cache, with transactions that have lost their marker or have no records.
    @Test
    @Tag("slow")
    void shouldReturnTheCommittedRecordsOfRandomLogs() {
        Random random = new Random(TestSeed.get());
        for (int round = 0; round < (Boolean.getBoolean("tidemark.long") ? 20 : 4); round++) {
            Partition partition = new Partition(1);
            int producers = 1 << random.nextInt(13);
            int length = 1 + random.nextInt(30);
            // With few aborts, most reads need no walk.
            int abortsOneIn = round % 2 == 0 ? 2 : 20 << random.nextInt(5);
            for (int i = 0; i < 12_000; i++) {
                long id = random.nextInt(1 + random.nextInt(producers));
                if (random.nextInt(length + 1) > 0) {
                    partition.write(id);
                } else if (random.nextInt(25 * abortsOneIn) > 0) {
                    partition.end(id, random.nextInt(abortsOneIn) > 0);
                } else {
                    partition.open.remove(id);
                }
            }
            readInTurns(IntStream.range(0, 4)
                    .mapToObj(i -> new Reader(partition, 64 << random.nextInt(14), random.nextInt(1 + 3000 * i)))
                    .toList());
        }
    }
}
