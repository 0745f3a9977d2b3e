package io.tidemark.log;

import static io.tidemark.log.Archives.WAIT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.SystemFileSystem;
import io.tidemark.log.io.fake.MemoryObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Files that have the same path and inode numbers as at the last run, and may still be a copy. */
@Tag("slow")
class NewVolumeTest {
    private static final long BORN_MS = 1_700_000_000_000L;

    @TempDir
    Path data;

    /** What happens between two runs. Each also changes the ctimes, except for {@link #BIRTH_ALONE}. */
    enum Change {
        NEW_VOLUME(BORN_MS, BORN_MS + 1),
        NEW_VOLUME_WITH_EARLIER_CLOCK(BORN_MS, BORN_MS - 1),
        CHOWN(BORN_MS, BORN_MS),
        OLDER_JDK(BORN_MS, 0),
        NEWER_JDK(0, BORN_MS),
        HASH_OF_RELEASE_06(0xffff_ffffL, BORN_MS),
        COPY_UP(BORN_MS, BORN_MS + 1),
        POWER_FAILURE_ON_BTRFS(BORN_MS, BORN_MS + 1),
        BIRTH_ALONE(BORN_MS, BORN_MS + 1);

        private final long beforeMs;
        private final long afterMs;

        Change(long beforeMs, long afterMs) {
            this.beforeMs = beforeMs;
            this.afterMs = afterMs;
        }

        boolean isCopy() {
            return this == NEW_VOLUME || this == NEW_VOLUME_WITH_EARLIER_CLOCK;
        }
    }

    private LogStore open(Change change, boolean hasHappened) {
        final FileSystem volume = new ForwardingFileSystem(new SystemFileSystem()) {
            @Override
            public long inode(Path path) {
                return exists(path) ? 7 : 0;
            }

            @Override
            public long bornMs(Path path) {
                final long bornMs = hasHappened ? change.afterMs : change.beforeMs;
                return exists(path) ? bornMs : 0;
            }

            // A later ctime would be enough for a broker.
            @Override
            public long statusChangedMs(Path path) {
                return hasHappened && change != Change.BIRTH_ALONE ? BORN_MS + 1 : BORN_MS + 2;
            }

            @Override
            public boolean hasStableFileKeys(Path directory) {
                return change != Change.COPY_UP;
            }

            @Override
            public boolean isCopyOnWrite(Path directory) {
                return change == Change.POWER_FAILURE_ON_BTRFS;
            }
        };
        return LogStore.open(
                data, LogStoreConfig.defaults(), volume, SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE);
    }

    @ParameterizedTest
    @EnumSource
    void shouldLetOnlyACopyLackFlushedRecords(Change change) throws IOException {
        final LogConfig config =
                Unflushed.builder().segmentBytes(4096).batchBytesMax(1024).build();
        final Path segment = data.resolve("orders-0/00000000000000000000.log");
        final LogStore killed = open(change, false);
        final Log log = killed.openShared("orders", config);
        log.append(new byte[1]);
        log.flush();
        final byte[] copied = Files.readAllBytes(segment);
        log.append(new byte[1]);
        log.flush();
        killed.abandon();
        Files.write(segment, copied);

        try (LogStore store = open(change, true)) {
            if (change.isCopy()) {
                assertEquals(
                        1, store.openShared("orders", config).recoveryReport().lostOffsets());
            } else {
                assertThrows(CorruptLogException.class, () -> store.openShared("orders", config));
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldKeepOnlyACopyFromTheArchive(Change change) throws InterruptedException {
        final LogConfig config = Archives.small(new MemoryObjectStore()).build();
        final LogStore killed = open(change, false);
        Archives.append(killed.openShared("orders", config), 1);
        killed.abandon();

        for (int run = 0; run < 2; run++) {
            try (LogStore store = open(change, true)) {
                final Log log = store.openShared("orders", config);
                if (change.isCopy()) {
                    assertThrows(WriterFencedException.class, () -> log.upload(WAIT));
                } else {
                    assertEquals(log.logEndOffset(), log.upload(WAIT));
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldRecognizeACopyOfABrokerOnce(Change change) {
        for (int incarnation = 1; incarnation <= 3; incarnation++) {
            final LogStore store = open(change, incarnation > 1);
            store.replicas().life().bind("cluster", 1);
            store.replicas().life().beginIncarnation(incarnation);
            final long copiedAt = store.replicas().life().copiedAt();
            store.abandon();
            assertEquals(change.isCopy() && incarnation > 1 ? 2 : 0, copiedAt);
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldKnowABirthTimeWhateverTheModificationTimeIs() throws IOException {
        final FileSystem disk = new SystemFileSystem();
        final Path file = data.resolve("file");
        assertEquals(0, disk.bornMs(file));
        Files.createFile(file);
        final long bornMs = disk.bornMs(file);
        final FileTime modified = FileTime.fromMillis(BORN_MS);
        Files.setLastModifiedTime(file, modified);
        assertEquals(bornMs, disk.bornMs(file));

        final FileTime created = (FileTime) Files.getAttribute(file, "creationTime");
        assumeTrue(!created.equals(modified), "the JDK or the file system has no birth times");
        assertEquals(created.toMillis(), bornMs);
    }
}
