package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.ForwardingFileSystem;
import io.tidemark.log.io.fake.MemoryFileSystem;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how the maintenance of a large store treats active and idle logs. */
class ActiveLogsTest {
    private static final LogConfig CONFIG =
            Unflushed.builder().segmentBytes(4096).batchBytesMax(4096).build();

    private final List<Log> logs = new ArrayList<>();
    private LogStore store;
    private long nowMs;
    private int filesMax = 1000;

    @BeforeEach
    void open() {
        final FileSystem memory = new MemoryFileSystem(CONFIG.segmentBytes());
        final FileSystem limited = new ForwardingFileSystem(memory) {
            @Override
            public int spareMappedFiles() {
                return filesMax - writers();
            }
        };
        final LogStoreConfig config =
                LogStoreConfig.builder().activeWritersMax(80).writersMax(10).build();
        store = LogStore.open(Path.of("/data"), config, limited, () -> nowMs, () -> nowMs * 1_000_000);
        for (int i = 0; i < 100; i++) {
            logs.add(store.openLog(new TopicPartition("orders", i), new UUID(4, 2), CONFIG));
        }
        maintainAfter(0);
    }

    @AfterEach
    void close() {
        store.close();
    }

    private int writers() {
        return (int)
                logs.stream().filter(log -> log.core().active().isWriting()).count();
    }

    private void writeTo(int count) {
        logs.subList(0, count).forEach(log -> log.append(new byte[1]));
        maintainAfter(0);
    }

    private void maintainAfter(long passedMs) {
        nowMs += passedMs;
        for (int i = 0; i < 4; i++) {
            store.maintain();
        }
    }

    @Test
    void shouldKeepWritersOpenUntilTheyAreIdle() {
        writeTo(100);
        assertEquals(80, writers());
        maintainAfter(240_000);
        writeTo(30);
        maintainAfter(120_000);
        assertEquals(30, writers());
        assertTrue(logs.get(0).core().active().isWriting());
        maintainAfter(240_000);
        assertEquals(10, writers());
    }

    @Test
    void shouldParkActiveWritersWhenTheHostNeedsDescriptors() {
        writeTo(60);
        assertEquals(60, writers());
        filesMax = 40;
        maintainAfter(1000);
        assertEquals(40, writers());
        filesMax = -1000;
        maintainAfter(1000);
        assertEquals(10, writers());
    }

    @Test
    void shouldMaintainAChangedLogBeforeTheNextCheckOfAll() {
        writeTo(4);
        logs.get(0).append(new byte[4000]);
        logs.get(1).replica().scheduleDeleteBefore(1);
        store.reconfigure(
                logs.get(2).partition(),
                CONFIG.toBuilder().flushInterval(Duration.ofMillis(50)).build());
        maintainAfter(0);
        assertEquals(1, logs.get(0).flushedOffset());
        logs.get(3).append(new byte[1]);
        maintainAfter(100);
        assertEquals(1, logs.get(1).logStartOffset());
        assertEquals(1, logs.get(2).flushedOffset());
        assertEquals(
                100,
                logs.get(3).core().retention().changedMs()
                        - logs.get(2).core().retention().changedMs());
    }

    @Test
    void shouldApplyAnExplicitWritersMaxToActiveLogsToo() {
        final LogStoreConfig.Builder builder = LogStoreConfig.builder().writersMax(7);
        assertEquals(7, builder.build().activeWritersMax());
        assertThrows(IllegalArgumentException.class, builder.activeWritersMax(6)::build);
    }
}
