package io.tidemark.fetch;

import io.tidemark.fetch.LoadScheduler.Kind;
import io.tidemark.log.StorageException;
import io.tidemark.transport.Connection;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the lane can do one reader's next read without waiting for the disk, and otherwise has its pages
 * loaded. A load only warms the page cache: the lane then checks the request again and reads the log itself, so a load
 * cannot cause a stale reply. Reusable; owned by the lane.
 */
public final class ColdRead {
    /** After these the lane reads anyway, because pages may be evicted at once, and Windows reports all as cold. */
    private static final int LOADS_MAX = 3;

    private @Nullable Load load;
    private int loads;

    /** Prepares for another read. An unfinished load continues, and a later read of the same offset joins it. */
    public void reset() {
        load = null;
        loads = 0;
    }

    /** Returns whether a load was started since the last {@link #reset}. */
    boolean hasStarted() {
        return load != null;
    }

    /** Returns whether the reader's load is unfinished. */
    public boolean isLoading() {
        return load != null && !load.isDone();
    }

    /**
     * Returns whether the read needs a load first. Call this only while none {@linkplain #isLoading is in progress}.
     *
     * @throws StorageException if the last load failed as the read would
     */
    public boolean isCold(ServedPartition partition, long offset, int maxBytes, long nowNs) {
        if (load != null && load.failure() instanceof StorageException failure) {
            reset();
            throw failure;
        }
        return loads < LOADS_MAX
                && !partition.isInRecentTail(offset, nowNs)
                && !partition.log.isResident(offset, maxBytes);
    }

    /** Starts or joins a load. The connection is null for the lane's own reads. */
    public void load(LoadScheduler scheduler, Kind kind, @Nullable Connection connection, Pages pages) {
        load = scheduler.submit(kind, connection, new Position(pages.partition, pages.offset), pages);
        loads++;
    }

    /** Starts or joins the search for a read's markers. */
    void search(
            LoadScheduler scheduler,
            Connection connection,
            ServedPartition partition,
            long offset,
            MarkerSearch search) {
        load = scheduler.submit(Kind.CLIENT, connection, List.of(partition.history(), offset), search);
    }

    private record Position(ServedPartition partition, long offset) {}

    /** Loads the mapping, index and pages of one read, under its own lease. */
    public static final class Pages extends Load {
        private final ServedPartition partition;
        private final long offset;
        private final int maxBytes;
        private final Consumer<ServedPartition> onLoaded;

        /** {@code onLoaded} runs on the lane, whether or not the load has succeeded. */
        public Pages(ServedPartition partition, long offset, int maxBytes, Consumer<ServedPartition> onLoaded) {
            this.partition = partition;
            this.offset = offset;
            this.maxBytes = maxBytes;
            this.onLoaded = onLoaded;
        }

        @Override
        protected void run() {
            partition.log.load(offset, maxBytes);
        }

        @Override
        protected void onDone() {
            onLoaded.accept(partition);
        }

        @Override
        public String toString() {
            return "partition=" + partition.log.partition() + ", offset=" + offset;
        }
    }
}
