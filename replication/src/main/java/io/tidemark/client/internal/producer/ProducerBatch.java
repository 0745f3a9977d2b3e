package io.tidemark.client.internal.producer;

import io.tidemark.client.OffsetCallback;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.memory.NativeMemory;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A reusable record batch with its callbacks. It is filled under the lock of its {@link PartitionQueue}, and owned by
 * the client thread once dequeued, except that a {@link Compressors.Job} owns the bytes until it is done. Its
 * {@link BatchDelivery} has the attempts to send it.
 */
final class ProducerBatch {
    /** Bytes of a batch before its first record. */
    static final int HEADER_BYTES = 61;

    private static final int CALLBACKS_MIN = 16;

    private final NativeMemory memory;
    final BatchBuilder builder;
    /** By record. Null repeats the previous callback, which saves the garbage collector's write barrier. */
    private @Nullable OffsetCallback[] callbacks = new OffsetCallback[CALLBACKS_MIN];

    /** The index of the latest callback. Storing the callback itself would cost a write barrier. */
    private int lastStored;

    /** Tiny records would otherwise keep far more heap in futures than they take in the buffer. */
    private final int distinctCallbacksMax;

    private int distinctCallbacks;
    private int recordsMax;
    private int fillBytes;
    private long createdNs;
    private long deadlineNs;
    private boolean lacksKey;
    private long earliestTimestamp;
    private long latestTimestamp;
    private Compressors.@Nullable Job compression;
    /** Created in advance, so that a release needs no memory. */
    private final Runnable recycle;

    final BatchDelivery delivery;

    ProducerBatch(int capacityBytes, int distinctCallbacksMax, BatchPool pool) {
        this.distinctCallbacksMax = distinctCallbacksMax;
        recycle = () -> pool.recycle(this);
        delivery = new BatchDelivery(this);
        memory = NativeMemory.allocate(capacityBytes);
        builder = new BatchBuilder(memory.bytes());
    }

    /** Frees the memory. The batch must not be used afterwards. */
    void free() {
        try {
            memory.close();
        } catch (VirtualMachineError e) {
            // The garbage collector frees it.
        }
    }

    int capacity() {
        return memory.bytes().capacity();
    }

    /** Sets the size up to which records are added after the first. At most the capacity. */
    void fillTo(int bytes) {
        fillBytes = bytes;
    }

    void begin(long nowNs, long deadline) {
        builder.reset();
        callbacks[lastStored] = null;
        lastStored = 0;
        distinctCallbacks = 0;
        recordsMax = BatchBuilder.RECORDS_MAX;
        createdNs = nowNs;
        deadlineNs = deadline;
        lacksKey = false;
        earliestTimestamp = Long.MAX_VALUE;
        latestTimestamp = -1;
        delivery.reset(nowNs);
        compression = null;
    }

    /** Begins with the records, callbacks and times of a smaller open batch, which can then be recycled. */
    void continueFrom(ProducerBatch smaller) {
        final int stored = smaller.lastStored + 1;
        if (callbacks.length <= smaller.recordCount()) {
            callbacks = new OffsetCallback[2 * smaller.recordCount()];
        }
        begin(smaller.createdNs, smaller.deadlineNs);
        builder.resetTo(smaller.builder);
        lastStored = smaller.lastStored;
        lacksKey = smaller.lacksKey;
        earliestTimestamp = smaller.earliestTimestamp;
        latestTimestamp = smaller.latestTimestamp;
        distinctCallbacks = smaller.distinctCallbacks;
        System.arraycopy(smaller.callbacks, 0, callbacks, 0, stored);
        Arrays.fill(smaller.callbacks, 0, stored, null);
    }

    /** Returns the capacity that the batch needs for one more record, whose callback may be what does not fit. */
    int bytesNeededFor(int contentBytes) {
        if (recordCount() == BatchBuilder.RECORDS_MAX) {
            return Integer.MAX_VALUE;
        }
        final int bytes = builder.length() + (int) BatchBuilder.sizeBound(0, contentBytes);
        return recordCount() < recordsMax ? bytes : Math.max(bytes, capacity() + 1);
    }

    /** Whether one more record fits whose key, value and headers have this size together. */
    boolean hasRoomFor(int contentBytes) {
        return builder.recordCount() < recordsMax
                && BatchBuilder.sizeBound(0, contentBytes) <= fillBytes - builder.length();
    }

    /**
     * Returns the builder to append one record to. The callback is stored first, so that the batch is consistent
     * wherever the append ends. If it adds no record, the next one takes the same place.
     */
    BatchBuilder beginAppend(OffsetCallback callback, boolean hasKey) {
        final int count = builder.recordCount();
        if (count == callbacks.length) {
            callbacks = Arrays.copyOf(callbacks, 2 * count);
        }
        if (callback != callbacks[lastStored]) {
            callbacks[count] = callback;
            lastStored = count;
            if (++distinctCallbacks >= distinctCallbacksMax) {
                recordsMax = 0;
            }
        }
        lacksKey |= !hasKey;
        return builder;
    }

    /** Notes a timestamp that the application chose. */
    void onOwnTimestamp(long timestamp) {
        if (timestamp >= 0) {
            earliestTimestamp = Math.min(earliestTimestamp, timestamp);
            latestTimestamp = Math.max(latestTimestamp, timestamp);
        }
    }

    boolean hasOwnTimestamps() {
        return latestTimestamp >= 0;
    }

    long earliestTimestamp() {
        return earliestTimestamp;
    }

    long latestTimestamp() {
        return latestTimestamp;
    }

    boolean lacksKey() {
        return lacksKey;
    }

    /** Returns the number of records in the buffer, which after a rejection holds only a part of them. */
    int recordCount() {
        return builder.recordCount();
    }

    long createdNs() {
        return createdNs;
    }

    long deadlineNs() {
        return deadlineNs;
    }

    /** Starts to compress the records, unless that was done before. */
    Compressors.Job compress(Compressors.Source source) {
        if (compression == null) {
            compression = source.submit(builder);
        }
        return compression;
    }

    /** Lets the next part of a rejected batch be compressed. */
    void forgetCompression() {
        compression = null;
    }

    /** Returns the completed batch to the pool, as soon as no other thread compresses it. */
    void release() {
        if (compression == null || compression.isDone()) {
            recycle.run();
        } else {
            compression.cancel(recycle);
        }
    }

    int length() {
        return builder.length();
    }

    /** Returns the callback of a batch with one record, and otherwise null. */
    @Nullable
    OffsetCallback onlyCallback() {
        return delivery.recordCount() == 1 ? callbacks[0] : null;
    }

    /** Removes the callback of a record, given that of the record before it. */
    @Nullable
    OffsetCallback takeCallback(int record, @Nullable OffsetCallback previous) {
        final OffsetCallback own = callbacks[record];
        if (own == null) {
            return previous;
        }
        callbacks[record] = null;
        return own;
    }
}
