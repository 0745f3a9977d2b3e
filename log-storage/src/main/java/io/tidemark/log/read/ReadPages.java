package io.tidemark.log.read;

import io.tidemark.log.StorageException;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.io.MappedFile;
import io.tidemark.log.segment.FileView;
import io.tidemark.log.segment.LogView;
import io.tidemark.log.segment.Segment;
import io.tidemark.log.segment.SliceLease;
import io.tidemark.log.state.LogContext;
import io.tidemark.log.state.LogOwners;
import io.tidemark.log.state.LogSegments;
import org.agrona.DirectBuffer;

/** Tests whether the pages that a read would access are in memory, and loads them. Thread-safe. */
public final class ReadPages {
    /** The smallest page size of any platform. */
    private static final int PAGE_BYTES = 4096;

    private static final int COLD = -1;

    /** Keeps the compiler from removing the accesses that load pages. */
    @SuppressWarnings("UnusedVariable")
    private static volatile int sink;

    private final LogContext context;
    private final LogSegments segments;
    private final LogReader reader;

    public ReadPages(LogOwners owners, LogReader reader) {
        context = owners.context();
        segments = owners.segments();

        this.reader = reader;
    }

    /** Returns whether a read would find its mapping, index and pages in memory. Never waits for the disk. */
    public boolean isResident(long fromOffset, int maxBytes) {
        final LogView view = segments.view();
        if (fromOffset < view.startOffset() || fromOffset >= view.endOffset()) {
            return fromOffset < segments.startOffset() || fromOffset >= view.endOffset();
        }
        for (int i = view.floor(fromOffset); i < view.segmentCount(); i++) {
            final Segment segment = view.segment(i);
            if (segment.size() == 0) {
                continue;
            }
            final MappedFile mapping = segment.acquireIfOpen();
            if (mapping == null) {
                return false;
            }
            try {
                if (segment.isCopied()) {
                    return segment.wasLoaded(fromOffset);
                }
                final int size = Math.min(segment.size(), mapping.contents().capacity());
                final int from = findIfResident(mapping, segment.scanStart(fromOffset), fromOffset, size);
                if (from < size) {
                    return from != COLD
                            && mapping.isResident(from, readBytes(mapping.contents(), from, maxBytes, size));
                }
            } catch (final InternalError e) {
                // Loading reports the fault.
                return false;
            } finally {
                mapping.release();
            }
        }
        return true;
    }

    /** Returns the position of the offset's batch, the size if there is none, or COLD for a cold or invalid header. */
    private static int findIfResident(MappedFile mapping, int start, long offset, int size) {
        final DirectBuffer buffer = mapping.contents();
        long residentEnd = 0;
        int at = start;
        while (at >= 0 && size - at >= BatchDescriptor.HEADER_LENGTH) {
            final long headerEnd = (long) at + BatchDescriptor.HEADER_LENGTH;
            if (headerEnd > residentEnd) {
                if (!mapping.isResident(at, BatchDescriptor.HEADER_LENGTH)) {
                    return COLD;
                }
                residentEnd = (headerEnd + PAGE_BYTES - 1) & -PAGE_BYTES;
            }
            final long bytes = BatchDescriptor.sizeInBytes(buffer, at);
            if (bytes < BatchDescriptor.HEADER_LENGTH || bytes > size - at) {
                return COLD;
            }
            if (BatchDescriptor.lastOffset(buffer, at) >= offset) {
                return at;
            }
            at += (int) bytes;
        }
        return at == size ? size : COLD;
    }

    /** A read returns the first batch whole, and looks at the header of the first batch that does not fit. */
    private static int readBytes(DirectBuffer buffer, int from, int maxBytes, int size) {
        final long batches = Math.max(maxBytes, BatchDescriptor.sizeInBytes(buffer, from));
        return (int) Math.min(size - from, batches + BatchDescriptor.HEADER_LENGTH);
    }

    /** Loads everything that {@link #isResident} tests, and throws what the read would throw. */
    public void load(long fromOffset, int maxBytes) {
        try (SliceLease first = new SliceLease()) {
            // Only one batch: a full read seeks to its end first, which defeats the kernel's read-ahead.
            if (reader.read(fromOffset, 1, Long.MAX_VALUE, first)
                    && fromOffset >= segments.view().startOffset()) {
                final LogView view = segments.view();
                touchFrom(view, first.baseOffset(), maxBytes);
                view.segment(view.floor(fromOffset)).markLoaded(fromOffset);
            }
        } catch (final InternalError e) {
            throw context.unreadable("fromOffset=" + fromOffset, e);
        }
    }

    private static void touchFrom(LogView view, long offset, int maxBytes) {
        final Segment segment = view.segment(view.floor(offset));
        MappedFile mapping = null;
        try {
            mapping = segment.size() == 0 ? null : segment.acquire();
            if (mapping != null) {
                final DirectBuffer buffer = mapping.contents();
                final int size = Math.min(segment.size(), buffer.capacity());
                final int from = segment.positionOf(buffer, offset, size);
                if (from < size) {
                    final int limit = buffer instanceof FileView file ? file.limit(maxBytes) : maxBytes;
                    touch(buffer, from, readBytes(buffer, from, limit, size));
                }
            }
        } catch (final StorageException e) {
            // The first batch was just read, so the segment has been replaced since. The next read finds the new one.
        } finally {
            if (mapping != null) {
                mapping.release();
            }
        }
    }

    private static void touch(DirectBuffer buffer, int from, int length) {
        int sum = 0;
        for (long at = from; at < from + length; at += PAGE_BYTES) {
            sum += buffer.getByte((int) at);
        }
        sink = sum + buffer.getByte(from + length - 1);
        raisePendingFault();
    }

    /** The JVM raises a fault's {@link InternalError} at its next runtime call, and this allocation always is one. */
    static void raisePendingFault() {
        sink = new byte[sink & 1][0].length;
    }
}
