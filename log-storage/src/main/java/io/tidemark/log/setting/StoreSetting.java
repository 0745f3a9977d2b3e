package io.tidemark.log.setting;

import static io.tidemark.log.LogConfig.UNLIMITED;
import static io.tidemark.log.LogStoreConfig.RESERVE_BY_DISK;

import io.tidemark.log.LogStoreConfig;
import io.tidemark.log.setting.Setting.Section;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The settings of {@link LogStoreConfig}: one for each method of its builder. */
public final class StoreSetting {
    private static final Section STORE = new Section("Store");
    private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

    /** Filled in declaration order during class initialization, and never changed afterwards. */
    private static final List<Setting<?>> ALL = new ArrayList<>();

    public static final Setting<Long> BYTES_MAX = add(STORE.define("bytesMax", UNLIMITED)
            .between(0L, UNLIMITED)
            .describedAs("Maximum total size of all open logs. Above it, compacted logs are compacted, and then"
                    + " the oldest closed segments are deleted, with a warning. That spares the logs with"
                    + " `CleanupPolicy.NONE`, and those without `retentionBytes` whose `retentionAge` you have set to"
                    + " `FOREVER`. If the spared logs alone exceed it, the former reject appends, and the largest"
                    + " topic of the latter loses segments, down to an equal share."
                    + " Large active segments are rolled early if active segments use more than half."
                    + " Failed and unopened logs do not count, so that no record is deleted to make room for"
                    + " them"));
    public static final Setting<Long> RESERVE_BYTES = add(STORE.define("reserveBytes", RESERVE_BY_DISK)
            .between(RESERVE_BY_DISK, UNLIMITED)
            .defaultInWords("5% of the disk, at most 1 GiB")
            .describedAs("Disk space to keep free; `RESERVE_BY_DISK` (-1) for the default. Appends that would"
                    + " use it throw `DiskFullException`. Compaction, salvage, tombstones and transaction"
                    + " markers may use it, and it grows if the copy of a segment needs more"));
    public static final Setting<Long> FLUSH_BYTES = add(STORE.define("flushBytes", 16L << 20)
            .between(1L, UNLIMITED)
            .describedAs("Unflushed bytes at which maintenance flushes a log, once the oldest of them is 250 ms"
                    + " old. With `UNLIMITED`, it flushes only rolled segments. If the logs below this limit"
                    + " have 16 times as much together, the largest are flushed. Appends never wait for these"
                    + " flushes. While the store is written at 64 MiB/s or more, a log that was not flushed in"
                    + " the 5 s before may wait for up to 5 s"));
    public static final Setting<Duration> CHECKPOINT_INTERVAL =
            add(STORE.define("checkpointInterval", Duration.ofSeconds(5))
                    .between(Duration.ZERO, Duration.ofDays(1))
                    .describedAs("Minimum time between checkpoints that advance recovery points. A stale recovery point"
                            + " lengthens recovery but loses no data"));
    public static final Setting<Duration> RETENTION_INTERVAL = add(STORE.define(
                    "retentionInterval", Duration.ofSeconds(30))
            .between(Duration.ZERO, Duration.ofDays(1))
            .describedAs("Maximum time between retention checks, of which the first follows the open. A check runs"
                    + " earlier when a log outgrows its `retentionBytes`, or when the logs have grown by a"
                    + " sixteenth of `bytesMax`"));
    public static final Setting<Duration> SCRUB_INTERVAL = add(STORE.define("scrubInterval", Duration.ofDays(7))
            .between(Duration.ZERO, Duration.ofDays(365))
            .describedAs("Period in which all closed segments, and the active segments of replicas, are checked"
                    + " for corruption; 0 for never. The default reads 1.7 MB/s per TB. Unless it is 0, a"
                    + " replica's active segment is also checked right after its open. The Javadoc of"
                    + " `LogStore.onCorruption` says what happens to a corrupt log"));
    public static final Setting<Long> INDEX_MEMORY_BYTES = add(STORE.define("indexMemoryBytes", HEAP_BYTES / 8)
            .between(0L, UNLIMITED)
            .defaultInWords("An eighth of the maximum heap")
            .describedAs("Maximum heap for the indexes of closed segments. A 1 GiB segment needs 2 MiB, plus 4"
                    + " MiB if it is searched by time. Reloading an evicted index takes about a millisecond."
                    + " The indexes of active segments may take as much again: they get fewer entries above"
                    + " half of that, and the segments with the largest ones are rolled at the limit"));
    public static final Setting<Long> SEGMENT_MEMORY_BYTES = add(STORE.define("segmentMemoryBytes", HEAP_BYTES / 8)
            .between(0L, UNLIMITED)
            .defaultInWords("An eighth of the maximum heap")
            .describedAs("Heap for closed segments, at 256 bytes each. Above it, a log's new segments hold at"
                    + " least an eighth of the log, even if that exceeds its segment size"));
    public static final Setting<Long> CLEANER_MEMORY_BYTES =
            add(STORE.define("cleanerMemoryBytes", Math.min(128L << 20, HEAP_BYTES / 16))
                    .between(1L << 10, 1L << 30)
                    .defaultInWords("A sixteenth of the maximum heap, at most 128 MiB")
                    .describedAs("Maximum heap for the key map and the buffers of compaction, which exist only during a"
                            + " pass. A key needs its length plus about 30 bytes. If the keys do not fit, compaction"
                            + " takes several passes. The map gets at least half, whatever the batches need"));
    public static final Setting<Integer> MAPPINGS_MAX = add(STORE.define("mappingsMax", 1024)
            .between(1, LogStoreConfig.MAPPINGS_MAX)
            .describedAs("Maximum number of cached mappings of closed segments. Linux allows a process 65,530 by"
                    + " default"));
    public static final Setting<Integer> WRITERS_MAX = add(STORE.define("writersMax", 1024)
            .between(1, LogStoreConfig.MAPPINGS_MAX)
            .defaultInWords("1024, or an eighth of the limit on open files if that is less")
            .describedAs("Maximum number of logs that keep an idle active segment mapped and open. Each uses a"
                    + " mapping and a file descriptor. Reopening adds tens of microseconds to an append"));
    public static final Setting<Integer> ACTIVE_WRITERS_MAX = add(STORE.define("activeWritersMax", 16_384)
            .between(1, LogStoreConfig.MAPPINGS_MAX)
            .defaultInWords("16384, or `writersMax` if that is set")
            .describedAs("Maximum number of logs that keep their active segment open if they were written in the"
                    + " last 5 minutes. Must not be below `writersMax`. The part above `writersMax` is used"
                    + " only on Linux, while the process has descriptors and mappings to spare"));

    private StoreSetting() {}

    public static List<Setting<?>> all() {
        return List.copyOf(ALL);
    }

    private static <T> Setting<T> add(Setting<T> setting) {
        ALL.add(setting);
        return setting;
    }
}
