package io.tidemark.log;

import static io.tidemark.testing.TestDeadline.await;

import io.tidemark.log.io.SystemFileSystem;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.agrona.concurrent.SystemEpochClock;

/** The child process of {@link RealDiskTest}. Prints its observations, then "done" on success. */
final class RealDiskMain {
    private static final int VALUE_BYTES = 900;
    private static final UUID TOPIC = new UUID(5, 5);
    /** How many logs are appended to at the same time, and by how many threads all are read. */
    private static final int OWNERS = 4;

    private RealDiskMain() {}

    public static void main(String[] arguments) throws Exception {
        final Path directory = Path.of(arguments[1]);
        switch (arguments[0]) {
            case "full" -> fillDisk(directory);
            case "limit" -> limitFiles(directory);
            case "cut" -> cutFiles(directory);
            case "unmap" -> unmapUnderReaders(directory, Long.parseLong(arguments[2]), Integer.parseInt(arguments[3]));
            case "leak" -> leak(directory, Integer.parseInt(arguments[2]));
            case "close" -> closeUnderAppenders(directory, Integer.parseInt(arguments[2]));
            case "load" -> load(directory, Long.parseLong(arguments[2]));
            default -> throw new IllegalArgumentException(arguments[0]);
        }
        System.out.println("done");
    }

    private static void require(boolean isTrue, String what) {
        if (!isTrue) {
            throw new IllegalStateException(what);
        }
    }

    /** The value of the record at an offset. */
    static String value(long offset) {
        return "record-" + offset + "-" + "r".repeat(VALUE_BYTES);
    }

    private static void append(Log log) {
        TestBatches.append(log, 0, value(log.logEndOffset()));
    }

    /** Reads everything and checks each record. */
    static void verify(Log log) {
        final List<String> lines = new ArrayList<>();
        final long[] next = {log.logStartOffset()};
        log.forEachBatch(log.logStartOffset(), Long.MAX_VALUE, batch -> {
            lines.clear();
            TestBatches.addRecords(batch, lines);
            for (final String line : lines) {
                require(line.equals(next[0] + "@0=" + value(next[0])), "offset=" + next[0] + ", found=" + line);
                next[0]++;
            }
        });
        require(next[0] == log.logEndOffset(), "end=" + log.logEndOffset() + ", read to=" + next[0]);
    }

    // ST-16: appends until the disk is full, reads, frees some space and appends again.
    private static void fillDisk(Path directory) throws IOException {
        final LogConfig config = Unflushed.builder()
                .segmentBytes(1 << 20)
                .batchBytesMax(1 << 16)
                .extentBytes(1 << 18)
                .build();
        final Path ballast = directory.resolve("ballast");
        Files.write(ballast, new byte[2 << 20]);
        final Path data = directory.resolve("data");
        Log log = Log.openSingleWriter(data, config);
        StorageException rejected = null;
        while (rejected == null) {
            try {
                append(log);
                if (log.logEndOffset() % 100 == 0) {
                    log.maintain();
                }
            } catch (final StorageException e) {
                rejected = e;
            }
        }
        final long end = log.logEndOffset();
        System.out.println("rejected at offset=" + end + ": " + rejected);
        require(end > 1000, "end=" + end);
        verify(log);
        Files.delete(ballast);
        try {
            append(log);
            System.out.println("went on by itself");
        } catch (final StorageException e) {
            System.out.println("opens again after: " + e);
            try {
                log.close();
            } catch (final StorageException closing) {
                System.out.println("closed with: " + closing);
            }
            log = Log.openSingleWriter(data, config);
            require(log.logEndOffset() == end, "end after opening=" + log.logEndOffset() + ", before=" + end);
            append(log);
        }
        require(log.logEndOffset() == end + 1, "end=" + log.logEndOffset());
        log.flush();
        verify(log);
        log.close();
    }

    // ST-16: the file size limit is below the segment size; logs with smaller segments keep working.
    private static void limitFiles(Path directory) {
        final LogConfig small =
                Unflushed.builder().segmentBytes(1 << 18).batchBytesMax(1 << 16).build();
        final LogConfig large = Unflushed.builder().segmentBytes(1 << 20).build();
        try (LogStore store = LogStore.open(directory.resolve("data"), LogStoreConfig.defaults())) {
            final Log log = store.openLog(new TopicPartition("small", 0), TOPIC, small);
            final Log rejected = store.openLog(new TopicPartition("large", 0), TOPIC, large);
            for (int i = 0; i < 500; i++) {
                append(log);
            }
            try {
                while (rejected.sizeBytes() < large.segmentBytes()) {
                    append(rejected);
                }
                throw new IllegalStateException("the file was not limited");
            } catch (final StorageException e) {
                System.out.println("rejected at offset=" + rejected.logEndOffset() + ": " + e);
            }
            for (int i = 0; i < 500; i++) {
                append(log);
            }
            verify(log);
            rejected.close();
        }
    }

    // Truncates a file externally while in use by a reader, a summing reader, the scrubber and the appender.
    private static void cutFiles(Path directory) throws Exception {
        final LogConfig config = Unflushed.builder()
                .segmentBytes(1 << 20)
                .batchBytesMax(1 << 16)
                .retentionAge(LogConfig.FOREVER)
                .build();
        cutUnderThreads(directory.resolve("running"), config);
        cutBetweenCalls(directory.resolve("new"), config, false);
        cutBetweenCalls(directory.resolve("old"), config, true);
        cutWithinABatch(directory.resolve("large"), config);
    }

    private static void cutUnderThreads(Path data, LogConfig config) throws Exception {
        try (LogStore store = fastClockStore(data, 1024)) {
            store.onCorruption((log, corruption) -> true);
            final Log log = store.openLog(new TopicPartition("log", 0), TOPIC, config);
            for (int i = 0; i < 2500; i++) {
                append(log);
            }
            // Listed before the maintenance starts to rename files.
            final Path first = segments(data).get(0);
            final AtomicInteger rounds = new AtomicInteger();
            final List<Thread> threads = new ArrayList<>();
            threads.add(startUntilRejected("running reader", rounds, () -> scan(log)));
            threads.add(startUntilRejected("running summing reader", rounds, () -> verify(log)));
            threads.add(startUntilRejected("scrubber", new AtomicInteger(), () -> {
                store.maintain();
                log.flush();
            }));
            await("every reader to finish a pass", () -> rounds.get() > 20 && store.scrubbedBytes() > log.sizeBytes());
            cut(first);
            for (final Thread thread : threads) {
                thread.join();
            }
            final StorageException rejected = rejectionOf("owner", () -> append(log));
            require(rejected.getCause() instanceof CorruptLogException, "cause=" + rejected.getCause());
        }
    }

    /** Repeats an action until it is rejected, and reports the error. */
    private static Thread startUntilRejected(String who, AtomicInteger rounds, Runnable action) {
        final Thread thread = new Thread(() -> rejectionOf(who, () -> {
            while (rounds.incrementAndGet() > 0) {
                action.run();
            }
        }));
        thread.start();
        return thread;
    }

    /** A store for which a minute is over in a millisecond, so that it checks its closed segments all the time. */
    private static LogStore fastClockStore(Path data, int mappingsMax) {
        final long startNs = System.nanoTime();
        return LogStore.open(
                data,
                LogStoreConfig.builder()
                        .mappingsMax(mappingsMax)
                        .scrubInterval(Duration.ofHours(1))
                        .build(),
                new SystemFileSystem(),
                SystemEpochClock.INSTANCE,
                () -> (System.nanoTime() - startNs) * 60_000);
    }

    /** Recovery detects missing flushed data, and gaps before later records of a killed process. */
    private static void cutBetweenCalls(Path data, LogConfig config, boolean isFlushed) throws IOException {
        try (Log first = Log.openSingleWriter(data, config)) {
            for (int i = 0; isFlushed && i < 2500; i++) {
                append(first);
            }
        }
        final Log log = Log.openSingleWriter(data, config);
        while (log.logEndOffset() < 2500) {
            append(log);
        }
        for (int i = 0; i < 10; i++) {
            // So often that the compiler has been here.
            verify(log);
            scan(log);
        }
        final List<Path> segments = segments(data);
        cut(segments.get(0));
        cut(segments.get(segments.size() - 1));
        rejectionOf("reader", () -> scan(log));
        rejectionOf("summing reader", () -> verify(log));
        rejectionOf("appender", () -> {
            try {
                for (int i = 0; i < 20_000; i++) {
                    append(log);
                }
            } catch (final InternalError late) {
                log.replica().suspect(late);
                append(log);
            }
        });
        log.close();
        final StorageException rejected = rejectionOf("opening", () -> Log.openSingleWriter(data, config));
        require(rejected instanceof CorruptLogException, "rejected=" + rejected);
    }

    /** The header of the batch can still be had, but not its record. */
    private static void cutWithinABatch(Path directory, LogConfig config) throws IOException {
        final Log log = Log.openSingleWriter(directory, config);
        TestBatches.append(log, 0, "l".repeat(60_000));
        cut(segments(directory).get(0));
        rejectionOf("reader of copies", () -> log.read(0, 1));
        rejectionOf("handler", () -> scan(log));
        try {
            log.close();
        } catch (final StorageException e) {
            System.out.println("closed with: " + e.getMessage());
        }
    }

    /** Threads append to a shared log until another thread closes it; each is told that it is closed. */
    private static void closeUnderAppenders(Path directory, int rounds) throws Exception {
        final LogConfig config = Unflushed.builder().build();
        for (int round = 0; round < rounds; round++) {
            closeUnder(3, Log.open(directory.resolve("shared-" + round % 5)));
            closeUnder(1, Log.openSingleWriter(directory.resolve("owned-" + round % 5), config));
        }
    }

    private static void closeUnder(int appenders, Log log) throws InterruptedException {
        final byte[] value = new byte[20_000];
        final long before = log.logEndOffset();
        final AtomicInteger rejected = new AtomicInteger();
        final List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < appenders; i++) {
            final Thread thread = new Thread(() -> {
                try {
                    while (log.append(value) >= 0) {
                        Thread.onSpinWait();
                    }
                } catch (final IllegalStateException e) {
                    rejected.incrementAndGet();
                }
            });
            threads.add(thread);
            thread.start();
        }
        while (log.logEndOffset() < before + 20) {
            Thread.onSpinWait();
        }
        log.close();
        for (final Thread thread : threads) {
            thread.join();
        }
        require(rejected.get() == appenders, "appenders=" + appenders + ", rejected=" + rejected);
    }

    private static long scan(Log log) {
        final long[] sum = {0};
        log.forEachBatch(log.logStartOffset(), Long.MAX_VALUE, batch -> {
            final RecordCursor cursor = batch.records();
            while (cursor.next()) {
                sum[0] += cursor.value().length;
            }
        });
        return sum[0];
    }

    private static void cut(Path file) throws IOException {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            open.setLength(4096);
        }
    }

    private static List<Path> segments(Path data) throws IOException {
        try (Stream<Path> files = Files.walk(data)) {
            return files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .toList();
        }
    }

    private static StorageException rejectionOf(String who, Runnable action) {
        for (int i = 0; i < 10; i++) {
            try {
                action.run();
                throw new IllegalStateException(who + " saw nothing");
            } catch (final StorageException e) {
                System.out.println(who + " got: " + e.getMessage());
                return e;
            } catch (final InternalError late) {
                // The JVM may report a fault after the call that caused it has returned; the next call faults too.
                System.out.println(who + " got late: " + late);
            }
        }
        throw new IllegalStateException(who + " was never told by the log");
    }

    // ST-17: leases are held while each log's owner truncates, deletes and closes it, with concurrent readers and
    // maintenance.
    private static void unmapUnderReaders(Path directory, long seed, int rounds) throws Exception {
        try (LogStore store = fastClockStore(directory.resolve("data"), 3)) {
            final AtomicReferenceArray<Log> logs = new AtomicReferenceArray<>(OWNERS);
            final AtomicReference<Throwable> failure = new AtomicReference<>();
            final AtomicBoolean isOver = new AtomicBoolean();
            final List<Thread> owners = new ArrayList<>();
            final List<Thread> readers = new ArrayList<>();
            for (int i = 0; i < OWNERS; i++) {
                final int number = i;
                owners.add(start(failure, () -> own(store, logs, number, new SplittableRandom(seed + number), rounds)));
                final SplittableRandom random = new SplittableRandom(-seed - i);
                readers.add(start(failure, () -> readUntil(isOver, logs, random)));
            }
            while (owners.stream().anyMatch(Thread::isAlive)) {
                store.maintain();
            }
            isOver.set(true);
            for (final Thread reader : readers) {
                reader.join();
            }
            if (failure.get() != null) {
                throw new IllegalStateException(failure.get());
            }
            store.maintain();
            require(store.scrubbedBytes() > 0, "the scrubber took no part");
            require(store.pendingRemovals() == 0, "directories left: " + store.pendingRemovals());
        }
        require(ownMappings(directory).isEmpty(), "mappings left: " + ownMappings(directory));
    }

    private static Thread start(AtomicReference<Throwable> failure, Runnable action) {
        final Thread thread = new Thread(() -> {
            try {
                action.run();
            } catch (final Throwable e) {
                failure.compareAndSet(null, e);
            }
        });
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    /** Makes a log, changes it and takes it away, again and again. */
    private static void own(
            LogStore store, AtomicReferenceArray<Log> logs, int number, SplittableRandom random, int rounds) {
        final LogConfig config = Unflushed.builder()
                .segmentBytes(16 << 10)
                .batchBytesMax(4096)
                .retentionAge(LogConfig.FOREVER)
                .build();
        final TopicPartition partition = new TopicPartition("t", number);
        for (int round = 0; round < rounds; round++) {
            final Log log = store.openLog(partition, TOPIC, config);
            logs.set(number, log);
            for (int step = 0; step < 60; step++) {
                change(store, log, random);
            }
            require(!log.isFailed(), "the log failed");
            if (random.nextBoolean()) {
                log.close();
            } else {
                require(store.delete(partition, TOPIC), "no log to delete");
            }
        }
    }

    private static void change(LogStore store, Log log, SplittableRandom random) {
        // Maintenance may move the start meanwhile.
        final long start = log.logStartOffset();
        final long any = start + random.nextLong(log.logEndOffset() - start + 1);
        switch (random.nextInt(14)) {
            case 0 -> log.truncateTo(any);
            case 1 -> log.truncateFullyAndStartAt(log.logEndOffset() + random.nextInt(10));
            case 2, 3 -> store.maintain();
            case 4 -> log.deleteRecordsBefore(any);
            case 5 -> store.changeRetention(log.partition(), LogConfig.FOREVER, random.nextInt(100_000));
            default -> {
                for (int i = 0; i < 8; i++) {
                    append(log);
                }
            }
        }
    }

    private static void readUntil(AtomicBoolean isOver, AtomicReferenceArray<Log> logs, SplittableRandom random) {
        final LogSlice[] held = new LogSlice[6];
        for (int i = 0; i < held.length; i++) {
            held[i] = new LogSlice();
        }
        try {
            while (!isOver.get()) {
                final Log log = logs.get(random.nextInt(OWNERS));
                final LogSlice slice = held[random.nextInt(held.length)];
                if (slice.isOpen()) {
                    // Whatever happened to the log meanwhile, the bytes are those that were read.
                    for (final String line : TestBatches.records(slice)) {
                        final long offset = CrashScript.offsetOf(line);
                        require(line.equals(offset + "@0=" + value(offset)), line);
                    }
                    slice.close();
                }
                if (log != null) {
                    readInto(slice, log, random);
                }
            }
        } finally {
            for (final LogSlice slice : held) {
                slice.close();
            }
        }
    }

    private static void readInto(LogSlice slice, Log log, SplittableRandom random) {
        try {
            log.read(log.logStartOffset() + random.nextInt(200), 4096, Long.MAX_VALUE, slice);
        } catch (final OffsetOutOfRangeException | IllegalStateException e) {
            // The log is shorter, or closed.
            slice.close();
        }
    }

    // ST-18, ST-19: nothing is left of logs that are gone, and of mappings and files without a garbage collector.
    private static void leak(Path directory, int cycles) throws Exception {
        final LogConfig config =
                Unflushed.builder().segmentBytes(4096).batchBytesMax(2048).build();
        final Path data = directory.resolve("data");
        try (LogStore store = fastClockStore(data, 1024)) {
            final List<WeakReference<Log>> logs = new ArrayList<>();
            logs.add(cycle(store, config, 0));
            final int descriptors = descriptors();
            final int threads = Thread.activeCount();
            final long bytes = bytesIn(data);
            for (int i = 1; i <= cycles; i++) {
                logs.add(cycle(store, config, i));
            }
            System.out.println("descriptors before=" + descriptors + ", after=" + descriptors());
            require(descriptors() <= descriptors + 5, "descriptors before=" + descriptors + ", after=" + descriptors());
            require(ownMappings(directory).isEmpty(), "mappings left: " + ownMappings(directory));
            require(Thread.activeCount() <= threads, "threads=" + Thread.activeCount());
            // The store persists up to 1000 entries of clock history, and this clock runs fast.
            require(bytesIn(data) <= bytes + 32 * 1024, "bytes before=" + bytes + ", after=" + bytesIn(data));
            System.gc();
            logs.removeIf(log -> log.refersTo(null));
            require(logs.isEmpty(), "deleted logs in memory: " + logs.size());
        }
    }

    /** Makes a log of several segments and deletes it while a lease and a consumer are on an old one. */
    private static WeakReference<Log> cycle(LogStore store, LogConfig config, int number) {
        final TopicPartition partition = new TopicPartition("leak", number % 7);
        final Log log = store.openLog(partition, TOPIC, config);
        for (int i = 0; i < 12; i++) {
            append(log);
        }
        try (LogSlice slice = new LogSlice();
                LogTail idle = log.tail(0)) {
            require(log.read(0, 2048, Long.MAX_VALUE, slice), "no batch");
            require(idle.take(1).size() == 1, "no record");
            store.maintain();
            if (number % 2 == 0) {
                log.truncateFullyAndStartAt(log.logEndOffset());
                store.maintain();
            }
            require(store.delete(partition, TOPIC), "no log to delete");
            store.maintain();
            require(TestBatches.records(slice).size() > 0, "no record in the lease");
            try {
                throw new IllegalArgumentException("read from a deleted log: " + idle.take(100));
            } catch (final IllegalStateException closed) {
                require(String.valueOf(closed.getMessage()).contains("closed"), "" + closed);
            }
        }
        store.maintain();
        require(store.pendingRemovals() == 0, "directories left: " + store.pendingRemovals());
        log.close();
        log.close();
        return new WeakReference<>(log);
    }

    private static int descriptors() throws IOException {
        try (Stream<Path> files = Files.list(Path.of("/proc/self/fd"))) {
            return (int) files.count();
        }
    }

    private static List<String> ownMappings(Path directory) throws IOException {
        try (Stream<String> lines = Files.lines(Path.of("/proc/self/maps"))) {
            return lines.filter(line -> line.contains(directory.toString()))
                    .filter(line -> line.contains(".log") || line.contains("index"))
                    .toList();
        }
    }

    private static long bytesIn(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile)
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }

    // Appends and prints the log end offset until it is killed.
    private static void load(Path directory, long seed) {
        final SplittableRandom random = new SplittableRandom(seed);
        final Log log = Log.openSingleWriter(directory, loadConfig());
        final AtomicBoolean isOver = new AtomicBoolean();
        final Thread maintenance = new Thread(() -> {
            while (!isOver.get()) {
                log.maintain();
                LockSupport.parkNanos(200_000);
            }
        });
        maintenance.setDaemon(true);
        maintenance.start();
        verify(log);
        final StringBuilder line = new StringBuilder();
        while (!isOver.get()) {
            for (int i = 0; i < 20; i++) {
                append(log);
            }
            if (random.nextInt(20) == 0) {
                log.flush();
            }
            if (random.nextInt(30) == 0) {
                // Says so before, as what is truncated must not be missed.
                final long to = Math.max(0, log.logEndOffset() - random.nextInt(300));
                System.out.println("truncating " + to);
                log.truncateTo(to);
            }
            line.setLength(0);
            System.out.println(line.append("appended ").append(log.logEndOffset()));
        }
    }

    /** Small segments, so that a kill meets every kind of work. */
    static LogConfig loadConfig() {
        return Unflushed.builder()
                .segmentBytes(64 << 10)
                .batchBytesMax(8192)
                .indexIntervalBytes(2048)
                .build();
    }
}
