package io.tidemark.log;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.MemoryFileSystem;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.store.StoreSalvage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The files of a small standalone log whose records are all flushed: several segments, batches of one and several
 * records, compressed batches, a batch inside a value, two epochs, deleted records, positions and changed settings.
 */
final class SampleLog {
    static final Path DIRECTORY = Path.of("/data");
    static final String LOG = "log-0/";
    static final LogConfig CONFIG = Unflushed.builder()
            .segmentBytes(1024)
            .batchBytesMax(512)
            .indexIntervalBytes(200)
            .build();

    private static final LogStoreConfig STORE_CONFIG = LogStoreConfig.defaults();

    enum Stop {
        CLOSE,
        KILL,
        POWER_FAILURE
    }

    /** A stored batch. */
    record Batch(String file, int position, int size, long baseOffset, long nextOffset) {}

    final Stop stop;
    final boolean isCompacted;
    final Map<String, byte[]> files;
    /** The files at earlier times. */
    final List<Map<String, byte[]>> older = new ArrayList<>();

    final NavigableMap<Long, String> records = new TreeMap<>();
    final Map<String, Long> positions;
    final long startOffset;
    final long endOffset;
    /** The end of what a power failure leaves evidence of. */
    final long checkpointedOffset;

    private final boolean hasInnerBatches;
    private int count;
    private long nanos;

    SampleLog(Stop stop, boolean isCompacted) throws IOException {
        this(stop, isCompacted, true);
    }

    SampleLog(Stop stop, boolean isCompacted, boolean hasInnerBatches) throws IOException {
        this.hasInnerBatches = hasInnerBatches;
        this.stop = stop;
        this.isCompacted = isCompacted;
        final FaultyFileSystem disk = newDisk();
        final LogConfig first = CONFIG.toBuilder()
                .cleanupPolicy(isCompacted ? CleanupPolicy.COMPACT : CleanupPolicy.DELETE)
                .retentionBytes(1 << 20)
                .build();
        try (Log log = open(store(disk), first)) {
            fill(log, 8, 0);
            log.positions().commit("slow", 2);
            log.deleteRecordsBefore(1);
        }
        older.add(read(disk, DIRECTORY));
        final LogStore store = store(disk);
        final Log log = open(
                store, CONFIG.toBuilder().retentionBytes(LogConfig.UNLIMITED).build());
        fill(log, 12, 0);
        log.positions().commit("slow", 9);
        log.positions().commit("fast", 20);
        older.add(read(disk, DIRECTORY));
        if (isCompacted) {
            log.compact();
        }
        fill(log, 9, 3);
        log.deleteRecordsBefore(5);
        log.positions().commit("fast", 30);
        log.flush();
        nanos += 60_000_000_000L;
        if (!isCompacted || stop == Stop.POWER_FAILURE) {
            log.maintain();
        }
        checkpointedOffset = log.logEndOffset();
        fill(log, 3, 3);
        log.flush();
        log.read(log.logStartOffset(), 1000).forEach(record -> records.put(record.offset(), textOf(record)));
        positions = log.positions().all();
        startOffset = log.logStartOffset();
        endOffset = log.logEndOffset();
        if (stop == Stop.CLOSE) {
            log.close();
        }
        final Path image = stop == Stop.POWER_FAILURE ? Path.of("/image") : DIRECTORY;
        if (stop == Stop.POWER_FAILURE) {
            disk.writeDurableImage(DIRECTORY, image);
        }
        files = read(disk, image);
        store.abandon();
    }

    private void fill(Log log, int batches, int epoch) {
        for (int i = 0; i < batches; i++, count++) {
            final BatchBuilder builder = new BatchBuilder(512);
            builder.compression(count % 7 == 5 ? Compression.GZIP : Compression.NONE);
            for (int n = count % 3 == 2 ? 3 : 1; n > 0; n--) {
                final String key = count % 4 == 0 ? "once " + count + n : "key " + (count + n) % 5;
                byte[] value =
                        ("value " + count + "." + n + (count % 7 == 5 ? "x".repeat(60) : "")).getBytes(ISO_8859_1);
                if (hasInnerBatches && count % 10 == 6 && n == 1) {
                    // Looks like the batch that follows this one.
                    value = TestBatches.replicated(log.logEndOffset() + builder.recordCount() + 1, epoch, "inner")
                            .byteArray();
                }
                builder.append(1000 + count, key.getBytes(ISO_8859_1), value);
            }
            final int length = builder.build(-1, (short) -1, -1);
            log.replica().append(Buffers.wrap(builder.buffer(), 0, length), 0, length, epoch);
        }
    }

    static String textOf(LogRecord record) {
        return new String(record.key().orElseThrow(), ISO_8859_1) + "=" + new String(record.value(), ISO_8859_1);
    }

    private static FaultyFileSystem newDisk() {
        return new FaultyFileSystem(new MemoryFileSystem(1024), 0);
    }

    /** Returns a disk with these files, as the next process sees it. */
    FaultyFileSystem diskWith(Map<String, byte[]> content) {
        final MemoryFileSystem memory = new MemoryFileSystem(1024);
        try {
            for (final Map.Entry<String, byte[]> file : content.entrySet()) {
                final Path path = DIRECTORY.resolve(file.getKey());
                memory.createDirectories(path.getParent());
                try (FileHandle handle = memory.open(path, OpenMode.CREATE_NEW)) {
                    handle.write(ByteBuffer.wrap(file.getValue()), 0);
                }
            }
        } catch (final IOException e) {
            throw new UncheckedIOException(e);
        }
        final FaultyFileSystem disk = new FaultyFileSystem(memory, 1);
        if (stop == Stop.POWER_FAILURE) {
            disk.reboot("boot-2");
        }
        return disk;
    }

    /** Returns a disk with what a power failure leaves of another one. */
    FaultyFileSystem diskAfterPowerFailure(FaultyFileSystem disk, long seed) throws IOException {
        final Path image = Path.of("/image");
        disk.writePowerFailureImage(DIRECTORY, image, seed);
        final FaultyFileSystem next = diskWith(read(disk, image));
        next.reboot("boot-3");
        return next;
    }

    LogStore store(FileSystem disk) {
        return LogStore.open(DIRECTORY, STORE_CONFIG, disk, () -> 5000L, () -> nanos);
    }

    static Log open(LogStore store, LogConfig config) {
        return StandaloneLogs.open(store, config, false);
    }

    static SalvageReport salvage(FileSystem disk, boolean isDryRun) {
        return StoreSalvage.run(disk, DIRECTORY, isDryRun, (checked, total) -> {});
    }

    static Map<String, byte[]> read(FileSystem disk, Path root) throws IOException {
        final Map<String, byte[]> content = new TreeMap<>();
        for (final Path path : disk.list(root)) {
            final String name = path.getFileName().toString();
            if (disk.isDirectory(path)) {
                read(disk, path).forEach((inner, bytes) -> content.put(name + "/" + inner, bytes));
            } else if (!name.equals(".lock")) {
                try (FileHandle file = disk.open(path, OpenMode.READ)) {
                    final ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
                    file.read(bytes, 0);
                    content.put(name, bytes.array());
                }
            }
        }
        return content;
    }

    List<Batch> batches() {
        final List<Batch> batches = new ArrayList<>();
        files.forEach((name, content) -> {
            final ByteBuffer bytes = ByteBuffer.wrap(content);
            for (int at = 0; name.endsWith(".log") && at + 61 <= content.length && bytes.getInt(at + 8) > 0; ) {
                final long base = bytes.getLong(at);
                batches.add(new Batch(name, at, bytes.getInt(at + 8) + 12, base, base + bytes.getInt(at + 23) + 1));
                at += bytes.getInt(at + 8) + 12;
            }
        });
        return batches;
    }

    @Override
    public String toString() {
        return (isCompacted ? "compacted" : "plain") + " log after " + stop;
    }
}
