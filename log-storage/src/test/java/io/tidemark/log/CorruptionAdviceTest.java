package io.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.checkpoint.TruncationMarker;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.layout.LogFile;
import io.tidemark.testing.MemoryDisk;
import io.tidemark.testing.Sampled;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Provokes each error about the corrupt files of a standalone log, and follows every piece of advice in its message to
 * a working log. The tests of archives, backups and live copies follow the advice of their own errors.
 */
@Tag("slow")
class CorruptionAdviceTest {
    private static final int RECORDS = 40;
    private static final int BATCH_BYTES = 108;
    /** Each segment has nine records. */
    private static final LogConfig CONFIG =
            Unflushed.builder().segmentBytes(1024).batchBytesMax(512).build();

    private static final String FIRST = segment(0);
    private static final String MIDDLE = segment(18);
    private static final String LAST = segment(36);
    private static final String POSITIONS = "tidemark.positions";

    @TempDir(factory = MemoryDisk.class)
    Path root;

    private interface Action {
        void run(Path path) throws Exception;
    }

    /**
     * An error.
     *
     * @param problem a part of its message
     * @param damage changes the file, unless the trigger does so itself
     * @param trigger gets the data directory and throws the error
     */
    private record Case(String problem, boolean isKilled, String file, Action damage, Action trigger) {
        @Override
        public String toString() {
            return problem + " in " + file + (isKilled ? " after a kill" : "");
        }
    }

    private static String segment(long base) {
        return "log-0/" + LogFile.SEGMENT.nameAt(base);
    }

    private static Action flip(int position) {
        return file -> {
            final byte[] bytes = Files.readAllBytes(file);
            bytes[position] ^= 0x10;
            Files.write(file, bytes);
        };
    }

    private static Action resize(long size) {
        return file -> {
            try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
                open.setLength(size);
            }
        };
    }

    private static Action whileOpen(String file, Action damage, boolean reads) {
        return data -> {
            try (Log log = open(data)) {
                damage.run(data.resolve(file));
                if (reads) {
                    log.read(20, 1);
                }
            }
        };
    }

    static Stream<Case> cases() {
        final Action none = path -> {};
        final Action junk = file -> Files.writeString(file, "junk");
        final Action open = data -> open(data).close();
        final Action read = data -> {
            try (Log log = open(data)) {
                log.read(17, RECORDS);
                log.read(18, RECORDS);
                log.read(20, RECORDS);
            }
        };
        final Action positions = data -> {
            try (Log log = open(data)) {
                log.positions().all();
            }
        };
        final Action readOnly = data -> {
            try (ReadOnlyLog log = Log.openReadOnly(data);
                    ReadOnlyTail tail = log.tail(log.logStartOffset())) {
                while (tail.next(Duration.ZERO).isPresent()) {
                    assertTrue(tail.position() <= RECORDS);
                }
            }
        };
        final Action oversize = file -> {
            flip(180).run(file);
            resize(1L << 31).run(file);
        };
        final Action cutMarker = file -> new TruncationMarker(37, BATCH_BYTES).write(new SystemFileSystem(), file);
        final String marker = "log-0/" + LogFile.TRUNCATED.nameAt(36);
        return Stream.of(
                new Case("smaller than when it was closed", false, MIDDLE, Files::delete, open),
                new Case("smaller than when it was closed", false, LAST, resize(150), open),
                new Case("flushed records are missing", true, FIRST, Files::delete, open),
                new Case("flushed records are missing", true, LAST, Files::delete, open),
                new Case("corruption below the recovery point", true, LAST, flip(180), open),
                new Case("corruption below the recovery point", false, LAST, flip(3 * BATCH_BYTES + 7), open),
                new Case("larger than any segment", false, LAST, oversize, open),
                new Case("directory of the log is missing", false, "log-0", Directories::deleteAll, open),
                new Case("truncation marker is corrupt", true, marker, junk, open),
                new Case("would remove flushed records", true, marker, cutMarker, open),
                new Case("compaction cannot be completed", true, "log-0/" + LogFile.MERGE.nameAt(9), junk, open),
                new Case("missing-files marker is corrupt", false, "log-0/tidemark.missing", junk, open),
                new Case("file of the data directory is corrupt", false, "tidemark.properties", flip(20), open),
                new Case("file of the data directory is corrupt", false, "meta.properties", junk, open),
                new Case("positions file is corrupt", false, POSITIONS, flip(20), positions),
                new Case("positions file is missing", false, POSITIONS, Files::delete, positions),
                new Case("file=", false, MIDDLE, flip(2 * BATCH_BYTES + 80), read),
                new Case("file=", false, MIDDLE, flip(2 * BATCH_BYTES + 7), read),
                new Case("file=", false, MIDDLE, flip(2 * BATCH_BYTES + 10), read),
                new Case("a segment is missing", true, MIDDLE, Files::delete, read),
                new Case("shorter than expected", false, MIDDLE, none, whileOpen(MIDDLE, resize(150), true)),
                new Case("while its log was open", false, MIDDLE, none, whileOpen(MIDDLE, Files::delete, false)),
                new Case("while its log was open", false, FIRST, none, whileOpen(FIRST, Files::delete, false)),
                new Case("log is corrupt", false, MIDDLE, flip(2 * BATCH_BYTES + 80), readOnly),
                new Case("a segment is missing", false, MIDDLE, Files::delete, readOnly),
                new Case("log start checkpoint is corrupt", false, "tidemark.log-starts", flip(3), readOnly));
    }

    private enum Advice {
        RESTORE_FILE("restore (the file|it,|it or)"),
        RESTORE_LOG("restore (it from a backup|the log)"),
        RESTORE_OVER_LOG("restore (it from a backup|the log)"),
        SALVAGE("log salvage"),
        SKIP("read from nextOffset"),
        DELETE_FILE("delete the marker"),
        OPEN("open the log for writing once");

        private final Pattern text;

        Advice(String text) {
            this.text = Pattern.compile(text);
        }
    }

    private static Log open(Path data) {
        return Log.openSingleWriter(data, CONFIG);
    }

    private static byte[] valueOf(long offset) {
        return String.format("%040d", offset).getBytes(UTF_8);
    }

    /** Returns the message. */
    private String provoke(Case error, Path data, Path backup) throws Exception {
        final LogStore store = LogStore.open(data, LogStoreConfig.defaults());
        final Log log = StandaloneLogs.open(store, CONFIG, false);
        for (int i = 0; i < RECORDS; i++) {
            log.append(valueOf(i));
        }
        log.deleteRecordsBefore(1);
        log.positions().commit("reader", 5);
        log.flush();
        log.maintain();
        if (error.isKilled()) {
            store.abandon();
        } else {
            log.close();
        }
        Directories.copy(data, backup);
        error.damage().run(data.resolve(error.file()));
        final StorageException thrown =
                assertThrows(StorageException.class, () -> error.trigger().run(data));
        final String message = thrown.getMessage() + (thrown instanceof CorruptLogException ? "" : thrown.getCause());
        assertTrue(message.contains(error.problem()), message);
        return message;
    }

    @ParameterizedTest
    @MethodSource("cases")
    @Sampled(every = 5)
    void shouldEndWithAWorkingLog(Case error) throws Exception {
        final String message = provoke(error, root.resolve("data"), root.resolve("backup"));
        final List<Advice> advised = Arrays.stream(Advice.values())
                .filter(advice -> advice.text.matcher(message).find())
                // That is not advised, but works unless a corrupt marker stays behind.
                .filter(advice ->
                        advice != Advice.RESTORE_OVER_LOG || !error.file().matches(".*\\.(truncated|merge|missing)"))
                .toList();
        assertFalse(advised.isEmpty(), message);
        for (final Advice advice : advised) {
            final Path data = root.resolve("data-" + advice);
            final Path backup = root.resolve("backup-" + advice);
            provoke(error, data, backup);
            final String backedUp = Directories.describe(backup);
            try {
                check(data, follow(advice, error, message, data, backup));
            } catch (final StorageException | AssertionError e) {
                throw new AssertionError(advice + " does not work for: " + message, e);
            }
            assertEquals(backedUp, Directories.describe(backup));
            Directories.deleteAll(data);
        }
    }

    /** Where a working log starts to be readable, and how many offsets it has lost after that. */
    private record Outcome(long fromOffset, long lostOffsets) {}

    private static Outcome follow(Advice advice, Case error, String message, Path data, Path backup)
            throws IOException {
        switch (advice) {
            case RESTORE_FILE ->
                Files.write(data.resolve(error.file()), Files.readAllBytes(backup.resolve(error.file())));
            case RESTORE_LOG -> {
                Directories.deleteAll(data);
                Directories.copy(backup, data);
            }
            case RESTORE_OVER_LOG -> StaleFilesTest.copyOver(backup, data);
            case SALVAGE -> {
                final long lost = Log.salvage(data).lostOffsets();
                assertTrue(lost <= (error.file().equals("log-0") ? RECORDS : 9), "lostOffsets=" + lost);
                assertEquals(List.of(), Log.verify(data).problems());
                return new Outcome(1, lost);
            }
            case SKIP -> {
                final Matcher next = Pattern.compile("nextOffset=(\\d+)").matcher(message);
                assertTrue(next.find());
                return new Outcome(Long.parseLong(next.group(1)), 0);
            }
            case DELETE_FILE -> Files.delete(data.resolve(error.file()));
            case OPEN -> open(data).close();
        }
        return new Outcome(1, 0);
    }

    private static void check(Path data, Outcome expected) {
        final Map<Long, byte[]> found = new TreeMap<>();
        try (ReadOnlyLog log = Log.openReadOnly(data)) {
            assertEquals(1, log.logStartOffset());
            log.read(expected.fromOffset(), RECORDS).forEach(record -> found.put(record.offset(), record.value()));
        }
        assertEquals(RECORDS - expected.fromOffset() - expected.lostOffsets(), found.size());
        found.forEach((offset, value) -> assertTrue(Arrays.equals(valueOf(offset), value)));
        if (expected.fromOffset() > 1) {
            // The gap stays until a salvage.
            return;
        }
        try (Log log = open(data)) {
            assertEquals(found.size(), log.read(1, RECORDS).size());
            assertEquals(RECORDS, log.append(valueOf(RECORDS)));
            log.positions().commit("reader", 6);
        }
    }
}
