package io.tidemark.log;

import static io.tidemark.log.CompactedLog.DATA;
import static io.tidemark.log.CompactedLog.PARTITION;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.log.checkpoint.SettingsFile;
import io.tidemark.log.checkpoint.SmallFile;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.layout.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("windows")
class StoredSettingsTest {
    private static final UUID ID = new UUID(1, 2);
    private static final Path FILE = DATA.resolve("table-0").resolve(LogFile.SETTINGS.text());
    private static final LogConfig ALL = LogConfig.builder()
            .cleanupPolicy(CleanupPolicy.COMPACT_AND_DELETE)
            .retentionAge(LogConfig.FOREVER)
            .retentionBytes(1L << 40)
            .tombstoneRetention(Duration.ofDays(9))
            .dirtyRatioMin(0.25)
            .compactionLagMin(Duration.ofMillis(1500))
            .compactionLagMax(Duration.ofHours(2))
            .build();

    private final FileSystem disk = CompactedLog.memory();
    private final CompactedLog table = new CompactedLog();
    private final Warnings warnings = new Warnings();

    @AfterEach
    void stopListening() {
        warnings.close();
    }

    private Log reopen(LogConfig.Builder config) {
        table.store.close();
        table.store =
                LogStore.open(DATA, table.storeConfig.build(), disk, table.time.epochClock(), table.time.nanoClock());
        table.log =
                table.store.openLog(PARTITION, ID, config.segmentBytes(1 << 20).build());
        return table.log;
    }

    private long startAfterAMonth() {
        table.maintain();
        table.time.pass(Duration.ofDays(30));
        table.maintain();
        return table.log.logStartOffset();
    }

    @Test
    void shouldKeepEachSettingThatAnOpenDoesNotSet(@TempDir Path directory) {
        Log.openShared(directory, ALL).close();
        try (Log log = Log.open(directory)) {
            assertEquals(ALL, log.config());
        }
        assertEquals(0, warnings.count(directory.toString()));

        final Duration week = Duration.ofDays(7);
        Log.openSingleWriter(directory, Unflushed.builder().retentionAge(week).build())
                .close();
        try (Log log = Log.open(directory)) {
            assertEquals(ALL.toBuilder().retentionAge(week).build(), log.config());
        }
        assertEquals(1, warnings.count(directory.toString(), "retentionAge=PT168H (was unlimited)"));
    }

    @Test
    void shouldTrackWhatWasSetWithoutChangingEquality() {
        final LogConfig set =
                Unflushed.builder().cleanupPolicy(CleanupPolicy.DELETE).build();
        assertEquals(Unflushed.CONFIG, set);
        assertEquals(Unflushed.CONFIG.hashCode(), set.hashCode());
        assertNotEquals(
                set, set.toBuilder().compactionLagMax(Duration.ofDays(1)).build());
        assertEquals(
                Set.of("cleanupPolicy"),
                set.toBuilder().segmentBytes(1 << 20).build().explicitSettings());
        assertEquals(
                SettingsFile.valuesOf(ALL).keySet().stream()
                        .filter(SettingsFile::isSetting)
                        .collect(Collectors.toSet()),
                ALL.explicitSettings());
    }

    @Test
    void shouldStoreAReconfigurationBeforeItReturns() {
        table.open(disk, DATA);
        table.store.reconfigure(PARTITION, Unflushed.builder().retentionBytes(5).build());
        assertEquals(CleanupPolicy.COMPACT, table.log.config().cleanupPolicy());
        table.store.abandon();
        assertEquals(5, reopen(Unflushed.builder()).config().retentionBytes());
        assertEquals(CleanupPolicy.COMPACT, table.log.config().cleanupPolicy());
    }

    @Test
    void shouldNotChangeSettingsInRecovery() {
        table.open(disk, DATA);
        table.append("a=1");
        table.store.abandon();
        table.store =
                LogStore.open(DATA, table.storeConfig.build(), disk, table.time.epochClock(), table.time.nanoClock());
        assertEquals(0, table.store.recoverAll(ALL, Runnable::run, new RecoveryListener() {
            @Override
            public void recovered(TopicPartition log, RecoveryReport report, long end, int done, int total) {}

            @Override
            public void failed(TopicPartition log, StorageException cause, int done, int total) {}
        }));
        assertEquals(CleanupPolicy.COMPACT, reopen(Unflushed.builder()).config().cleanupPolicy());
    }

    @Test
    void shouldRejectASettingThatConflictsWithAStoredOne() {
        table.config.compactionLagMax(Duration.ofHours(1));
        table.open(disk, DATA);
        assertThrows(
                IllegalArgumentException.class, () -> reopen(Unflushed.builder().compactionLagMin(Duration.ofDays(1))));
        assertEquals(Duration.ZERO, reopen(Unflushed.builder()).config().compactionLagMin());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotTrimAReplicaOrACompactedLogWithoutSettings(boolean isReplica) throws IOException {
        table.open(disk, DATA);
        table.append("a=1", "b=1", "b=2");
        if (isReplica) {
            table.store.replicas().saveReplicaMetadata(PARTITION, ID, "version=1\n");
        }
        table.close();
        deleteAsIfNeverStored();
        if (isReplica) {
            disk.delete(FILE.resolveSibling(LogFile.CLEANER.text()));
        }

        for (int open = 1; open <= 2; open++) {
            reopen(Unflushed.builder().retentionAge(Duration.ofDays(1)));
            assertEquals(0, startAfterAMonth());
            assertEquals(open, warnings.count("policy of the log is unknown", "table-0"));
        }
        reopen(Unflushed.builder().cleanupPolicy(CleanupPolicy.DELETE));
        assertEquals(3, startAfterAMonth());
    }

    @Test
    void shouldKeepTheRecordsOfADirectoryWithoutSettings() throws IOException {
        writeTwoRecords();
        deleteAsIfNeverStored();

        assertEquals(CleanupPolicy.DELETE, reopen(Unflushed.builder()).config().cleanupPolicy());
        assertEquals(0, startAfterAMonth());
        assertEquals(0, warnings.count("table-0"));
    }

    // Release 0.9 writes no mark, and keeps one that it finds when it changes the age.
    @ParameterizedTest
    @CsvSource(textBlock = """
            PT168H,    ,      false, 0
            PT168H,    false, false, 0
            PT168H,    true,  true,  2
            PT169H,    ,      true,  2
            PT24H,     false, true,  2
            unlimited, ,      true,  0
            unlimited, false, false, 0
            """)
    void shouldApplyAStoredAgeOnlyIfItWasChosen(String age, String mark, boolean isChosen, long start)
            throws IOException {
        writeTwoRecords();
        storeAge(age, mark);

        for (int open = 0; open < 2; open++) {
            assertEquals(
                    isChosen,
                    reopen(Unflushed.builder()).config().explicitSettings().contains("retentionAge"));
            assertEquals(start, startAfterAMonth());
            // After a downgrade, 0.9 applies this value.
            assertEquals(isChosen ? age : "unlimited", stored().get("retentionAge"));
        }
        assertEquals(isChosen || age.equals("unlimited") ? 0 : 1, warnings.count("table-0"));
    }

    @Test
    void shouldKeepSevenDaysThatAnOpenHasPassed() throws IOException {
        writeTwoRecords();
        storeAge("PT168H", null);

        reopen(Unflushed.builder().retentionAge(Duration.ofDays(7)));
        reopen(Unflushed.builder().retentionBytes(1 << 30));

        assertEquals(Duration.ofDays(7), reopen(Unflushed.builder()).config().retentionAge());
        assertEquals(2, startAfterAMonth());
    }

    private void writeTwoRecords() {
        table.config.cleanupPolicy(CleanupPolicy.DELETE);
        table.open(disk, DATA);
        table.append("a=1", "a=2");
        table.close();
    }

    private Map<String, String> stored() throws IOException {
        return SettingsFile.read(disk, FILE.getParent());
    }

    private void storeAge(String age, String mark) throws IOException {
        final Map<String, String> values = stored();
        final long generation = SettingsFile.takeGeneration(values);
        values.put("retentionAge", age);
        values.compute("retentionAgeChosen", (name, before) -> mark);
        SettingsFile.write(disk, FILE.getParent(), values, generation);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "version=1\ncleanupPolicy=delete\ncrc32c=00000000\n"})
    void shouldDeleteNothingWhenTheFileIsCorrupt(String content) throws IOException {
        table.config.cleanupPolicy(CleanupPolicy.DELETE).retentionAge(LogConfig.FOREVER);
        table.open(disk, DATA);
        table.append("a=1");
        SmallFile.replace(disk, FILE, content);

        reopen(Unflushed.builder());
        assertEquals(0, startAfterAMonth());
        reopen(Unflushed.builder().cleanupPolicy(CleanupPolicy.DELETE));
        assertEquals(0, startAfterAMonth());
        assertEquals(2, warnings.count("corrupt", "table-0"));
        assertEquals(LogConfig.FOREVER, reopen(Unflushed.builder()).config().retentionAge());
        assertEquals(2, warnings.count("corrupt", "table-0"));
    }

    @Test
    void shouldNeitherReadNorStoreTheSettingsOfAReplica() {
        table.open(disk, DATA).close();
        assertEquals(
                Unflushed.CONFIG,
                table.store
                        .openReplica(PARTITION, ID, Unflushed.CONFIG, () -> 0)
                        .config());
        final TopicPartition other = new TopicPartition("other", 0);
        table.store.openReplica(other, ID, ALL, () -> 0);
        table.store.reconfigure(other, ALL.toBuilder().retentionBytes(1).build());
        table.close();
        assertFalse(disk.exists(DATA.resolve("other-0").resolve(LogFile.SETTINGS.text())));
    }

    private void deleteAsIfNeverStored() throws IOException {
        disk.delete(FILE);
        disk.delete(FILE.resolveSibling("tidemark.bounds"));
    }
}
