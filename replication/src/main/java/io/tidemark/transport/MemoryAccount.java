package io.tidemark.transport;

import org.jspecify.annotations.Nullable;

/** Charges one connection's receive buffer to a {@link RequestMemory}. Transport thread only. */
final class MemoryAccount {
    /** Frames up to this size never wait for memory. */
    static final int SMALL_FRAME_BYTES = 8 * 1024;

    /** Larger frames always need a reservation. A batch of the default maximum size is below this. */
    private static final int SHARED_FRAME_BYTES_MAX = (1024 + 64) * 1024;

    /** What a connection reads beyond its current frame while the shared half is full. */
    private static final int SHORT_READ_BYTES = 2 * 1024;

    private final RequestMemory memory;
    private final Runnable onGranted;
    private RequestMemory.@Nullable Reservation reservation;
    private int sharedBytes;
    private int frameBytesMissing;

    MemoryAccount(RequestMemory memory, Runnable onGranted) {
        this.memory = memory;
        this.onGranted = onGranted;
    }

    /** Accounts for what the assembler holds. Must not be called while it delivers a frame. */
    void update(FrameAssembler assembler) {
        if (!memory.allowsSpareBuffers()) {
            assembler.trim();
        }
        final int frameBytes = assembler.partialFrameBytes();
        if (reservation == null && frameBytes > (memory.isSharedFull() ? SMALL_FRAME_BYTES : SHARED_FRAME_BYTES_MAX)) {
            reservation = memory.reserve(frameBytes, onGranted);
        }
        final int reservedBytes = isGranted() ? frameBytes : 0;
        final int allowedBytes = frameBytes <= SMALL_FRAME_BYTES ? frameBytes : reservedBytes;
        frameBytesMissing = Math.max(0, allowedBytes - assembler.gatheredBytes());
        setShared(Math.max(0, assembler.capacity() - reservedBytes));
    }

    int readBytesMax() {
        return memory.isSharedFull() ? Math.max(SHORT_READ_BYTES, frameBytesMissing) : Integer.MAX_VALUE;
    }

    boolean isWaiting() {
        return reservation != null && !reservation.isGranted();
    }

    boolean delaysOthers() {
        return isGranted() && memory.waitingCount() > 0;
    }

    RequestMemory.@Nullable Reservation takeReservation() {
        final RequestMemory.Reservation taken = reservation;
        reservation = null;
        return taken;
    }

    void releaseReservation() {
        if (reservation != null) {
            memory.release(reservation);
            reservation = null;
        }
    }

    void close() {
        releaseReservation();
        setShared(0);
    }

    private boolean isGranted() {
        return reservation != null && reservation.isGranted();
    }

    private void setShared(int bytes) {
        if (bytes != sharedBytes) {
            memory.addShared(bytes - sharedBytes);
            sharedBytes = bytes;
        }
    }
}
