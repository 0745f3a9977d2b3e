package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.io.fake.FaultyFileSystem;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An error on a recovery thread reaches the caller. */
@Tag("windows")
class StoreRecoveryTest {
    @TempDir
    Path root;

    @Test
    void shouldCountAnErrorAsAFailedRecovery() {
        final LogConfig config = Unflushed.builder().segmentBytes(1 << 20).build();
        final LogStore crashed = LogStore.open(root, LogStoreConfig.defaults());
        crashed.openLog(new TopicPartition("orders", 0), new UUID(1, 1), config).append(new byte[1]);
        crashed.abandon();
        final List<Throwable> causes = new ArrayList<>();
        final RecoveryListener listener = new RecoveryListener() {
            @Override
            public void recovered(TopicPartition partition, RecoveryReport report, long end, int done, int total) {}

            @Override
            public void failed(TopicPartition partition, StorageException failure, int done, int total) {
                causes.add(failure.getCause());
            }
        };
        final FaultyFileSystem disk = new FaultyFileSystem();
        final Error error = new OutOfMemoryError("injected");
        try (LogStore store = LogStore.open(
                root, LogStoreConfig.defaults(), disk, SystemEpochClock.INSTANCE, SystemNanoClock.INSTANCE)) {
            disk.failAll(FaultyFileSystem.Call.OPEN, file -> file.toString().endsWith(".log"), error);
            assertEquals(1, store.recoverAll(config, task -> new Thread(task).start(), listener));
            assertEquals(List.of(error), causes);
            disk.heal();
        }
    }
}
