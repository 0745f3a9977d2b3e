package io.tidemark.fetch;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.Log;
import io.tidemark.log.LogConfig;
import io.tidemark.log.LogDurability;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FollowedPartitionTest {
    @Test
    void shouldFetchWithoutAnFsyncOnlyBelowTheHighWatermarkOfThisEpoch(@TempDir Path directory) {
        LogConfig unflushed = LogConfig.builder()
                .durability(LogDurability.PAGE_CACHE)
                .flushInterval(LogConfig.FOREVER)
                .build();
        try (Log log = Log.openSingleWriter(directory.resolve("t-0"), unflushed)) {
            FollowedPartition partition = new FollowedPartition(new PartitionId(new UUID(1, 2), 0), log, this);
            partition.setDurability(Durability.FSYNCED);
            partition.beginEpoch(1);
            log.append(new byte[1]);
            assertTrue(partition.needsFsyncBeforeFetch());

            partition.ahead.leaderHighWatermark = 2;
            assertFalse(partition.needsFsyncBeforeFetch());
            log.append(new byte[1]);
            assertTrue(partition.needsFsyncBeforeFetch(), "this fetch could make it join the ISR");

            partition.ahead.leaderHighWatermark = 100;
            partition.beginEpoch(2);
            assertTrue(partition.needsFsyncBeforeFetch());
        }
    }
}
