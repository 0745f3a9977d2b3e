package io.tidemark.log.core;

import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.recovery.LeaderEpochs;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SegmentWriter;
import java.io.IOException;

/**
 * Makes a log durable and does what need not be done by the appender: preallocation, sealing of rolled segments, the
 * history's file, files whose leases were given back. Any thread; forcing is done under the log's flush lock.
 */
public final class LogFlusher {
    /** Time between two attempts to write files that a full disk did not take. */
    private static final long RETRY_MS = 1_000;

    private static final long UNKNOWN = Long.MIN_VALUE;

    private final LogState state;
    private long unforcedSinceMs = UNKNOWN;
    private long derivedDueMs = UNKNOWN;

    /**
     * The flusher of a log.
     *
     * @param state of the log
     */
    public LogFlusher(LogState state) {
        this.state = state;
    }

    /**
     * Forces the log up to an offset at least. Who waits for the lock while another one forces finds its own part done.
     *
     * @param upToOffset exclusive
     */
    public void flush(long upToOffset) {
        final long end = state.view().endOffset();
        if (upToOffset > end) {
            throw new IllegalArgumentException("offset to flush is above the log's end: log=" + state.partition()
                    + ", upToOffset=" + upToOffset + ", logEndOffset=" + end + "; flush what was appended");
        }
        if (upToOffset <= state.flushedOffset()) {
            state.requireWritable();
            return;
        }
        synchronized (state.flushLock()) {
            state.requireWritable();
            try {
                forceUpTo(upToOffset);
            } catch (final IOException | InternalError e) {
                throw state.fail("log cannot be forced to the disk", e);
            }
        }
    }

    /**
     * Forces the log up to its end, whatever its owner does meanwhile: the end is read where nothing can be truncated.
     */
    public void flush() {
        synchronized (state.flushLock()) {
            state.requireWritable();
            try {
                forceUpTo(state.view().endOffset());
            } catch (final IOException | InternalError e) {
                throw state.fail("log cannot be forced to the disk", e);
            }
        }
    }

    /**
     * Forces the log up to an offset at least. The caller holds the flush lock.
     *
     * @param upToOffset exclusive
     * @throws IOException when the disk failed
     */
    void forceUpTo(long upToOffset) throws IOException {
        if (upToOffset > state.flushedOffset()) {
            force(false);
        }
    }

    private int force(boolean closedOnly) throws IOException {
        // The end first: a view taken after it has all segments below it, one taken before may lack the last.
        final long end = state.view().endOffset();
        final LogView view = state.view();
        final long target = closedOnly ? Math.min(end, view.active().baseOffset()) : end;
        final long from = state.flushedOffset();
        int forced = 0;
        if (target > from || closedOnly) {
            // A segment is cut when the next one begins, maybe after all of it was forced. An uncut one in
            // front of another looks to recovery like a loss, so that the cut must be as durable as what follows it.
            int first = view.floor(from);
            while (first > 0 && !view.segment(first - 1).isSealed()) {
                first--;
            }
            for (int i = first; i < view.segmentCount(); i++) {
                final Segment segment = view.segment(i);
                if (segment.baseOffset() < target) {
                    segment.force();
                    forced++;
                }
            }
        }
        // A change is noted before the view that needs it is published, so it is looked at after the view.
        state.directorySync().sync();
        state.setFlushedOffset(Math.max(from, target));
        if (!closedOnly && state.writer() == null) {
            // Nobody appends, and everything is forced: the file need not stay open.
            view.active().closeIfIdle();
        }
        return forced;
    }

    /**
     * One duty cycle of the maintenance thread.
     *
     * @param nowMs the time
     * @return the number of things done
     * @throws IOException when the disk failed
     */
    public int maintain(long nowMs) throws IOException {
        if (state.isClosed() || state.isFailed()) {
            return 0;
        }
        return preallocate() + flushDue(nowMs) + closeParked() + writeDerived(nowMs);
    }

    /**
     * Writes what says nothing that the batches do not: indexes and the history of epochs. When the disk is full, the
     * log goes on without, and it is tried again after a while.
     */
    private int writeDerived(long nowMs) throws IOException {
        if (nowMs < derivedDueMs || (!mustSeal(state.view()) && state.storedEpochs() == state.epochs())) {
            return 0;
        }
        synchronized (state.flushLock()) {
            if (state.isClosed() || state.isFailed()) {
                return 0;
            }
            // Taken before the force: what the owner rolls meanwhile is not forced, and must not pass for it.
            final LogView view = state.view();
            // Outside of the try: after a force that failed, for want of space too, nobody knows what is on the disk.
            final int forced = mustSeal(view) ? force(true) : 0;
            try {
                return forced + sealClosed(view) + storeEpochs();
            } catch (final NoSpaceException e) {
                derivedDueMs = nowMs + RETRY_MS;
                return 0;
            }
        }
    }

    private int flushDue(long nowMs) throws IOException {
        final long unforced = state.view().endOffset() - state.flushedOffset();
        if (unforced <= 0) {
            unforcedSinceMs = UNKNOWN;
            return 0;
        }
        if (unforcedSinceMs == UNKNOWN) {
            unforcedSinceMs = nowMs;
        }
        if (unforced < state.config().flushRecords()
                && nowMs - unforcedSinceMs < state.config().flushInterval().toMillis()) {
            return 0;
        }
        unforcedSinceMs = UNKNOWN;
        synchronized (state.flushLock()) {
            return state.isClosed() || state.isFailed() ? 0 : force(false);
        }
    }

    /**
     * Closes the file of an active segment whose mapping the owner has given back.
     *
     * @return the number of things done
     * @throws IOException when the disk failed
     */
    int closeParked() throws IOException {
        if (!state.isParked()) {
            return 0;
        }
        state.setParked(false);
        synchronized (state.flushLock()) {
            if (state.isClosed() || state.isFailed() || state.writer() != null) {
                return 0;
            }
            force(false);
            return 1;
        }
    }

    private int preallocate() throws IOException {
        final SegmentWriter writer = state.writer();
        try {
            return writer == null ? 0 : writer.preallocateAhead();
        } catch (final NoSpaceException e) {
            // Not an error yet: there is room left in the extent before, and the append that needs more will say so.
            return 0;
        } catch (final InternalError e) {
            throw new IOException("mapped memory cannot be accessed", e);
        }
    }

    private static boolean mustSeal(LogView view) {
        return view.segmentCount() > 1 && !view.segment(view.segmentCount() - 2).isSealed();
    }

    /** Seals what was forced, the oldest first, so that the ones left after a failure are the last of the log. */
    private static int sealClosed(LogView view) throws IOException {
        final int last = view.segmentCount() - 1;
        int first = last;
        while (first > 0 && !view.segment(first - 1).isSealed()) {
            first--;
        }
        for (int i = first; i < last; i++) {
            view.segment(i).seal();
        }
        return last - first;
    }

    private int storeEpochs() throws IOException {
        final LeaderEpochs epochs = state.epochs();
        if (state.storedEpochs() == epochs) {
            return 0;
        }
        state.history().store(epochs);
        state.setStoredEpochs(epochs);
        return 1;
    }

    /**
     * Leaves the folder as Kafka's readers want it: no unused tails, everything forced, and all indexes there unless
     * the disk is full. The caller holds the flush lock.
     *
     * @throws IOException when the disk failed
     */
    public void finish() throws IOException {
        final SegmentWriter writer = state.writer();
        if (writer != null) {
            writer.stop();
        }
        force(false);
        final LogView view = state.view();
        for (int i = 0; i < view.segmentCount(); i++) {
            view.segment(i).force();
        }
        try {
            sealClosed(view);
            view.active().seal();
            storeEpochs();
        } catch (final NoSpaceException e) {
            // Every batch is on the disk. What is missing is built from them when the log is opened and read.
        }
        state.cleanup().run(state.files().directory());
        state.files().fileSystem().syncDirectory(state.files().directory());
    }

    /**
     * Gives all mappings and files back; leases go on.
     *
     * @throws IOException when a file cannot be closed
     */
    void retireAll() throws IOException {
        final SegmentWriter writer = state.writer();
        if (writer != null) {
            writer.abandon();
        }
        final LogView view = state.view();
        for (int i = 0; i < view.segmentCount(); i++) {
            final Segment segment = view.segment(i);
            // The log may be opened again in this process, and cut, while they are still held.
            state.cleanup().leased(segment.path(), segment.retire());
        }
    }
}
