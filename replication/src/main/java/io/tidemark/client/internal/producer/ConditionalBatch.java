package io.tidemark.client.internal.producer;

import io.tidemark.client.AppendCondition;
import io.tidemark.client.ProducerRecord;
import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Compression;
import io.tidemark.log.memory.NativeMemory;
import java.util.List;
import java.util.Objects;

/** The validated and copied arguments of a conditional append. */
record ConditionalBatch(
        String topic, int partition, AppendCondition condition, BatchBuilder builder, Runnable deallocator) {
    /** Checks the arguments, and returns the memory that {@link #of} needs for them. */
    static int check(String topic, int partition, AppendCondition condition, List<ProducerRecord> records) {
        Objects.requireNonNull(condition, "condition");
        final String where = "topic=" + Objects.requireNonNull(topic, "topic") + ", partition=" + partition;
        if (partition < 0 || records.isEmpty() || records.size() > BatchBuilder.RECORDS_MAX) {
            throw new IllegalArgumentException("an append needs a partition of 0 or more, and 1 to "
                    + BatchBuilder.RECORDS_MAX + " records: " + where + ", records=" + records.size());
        }
        long bytes = ProducerBatch.HEADER_BYTES;
        for (ProducerRecord record : records) {
            if (!record.topic().equals(topic) || (record.partition() != null && record.partition() != partition)) {
                throw new IllegalArgumentException(
                        "a record names another topic or partition: " + where + ", record=" + record);
            }
            bytes += BatchBuilder.sizeBound(0, 0)
                    + RecordContent.size(record.key(), record.value(), RecordContent.WHOLE, record.headers());
        }
        if (bytes > Compression.DECOMPRESSED_BYTES_MAX) {
            throw new IllegalArgumentException("records too large for one batch: " + where + ", sizeBytes=" + bytes
                    + ", maxBytes=" + Compression.DECOMPRESSED_BYTES_MAX + "; append less at a time");
        }
        return (int) bytes;
    }

    static ConditionalBatch of(
            String topic,
            int partition,
            AppendCondition condition,
            List<ProducerRecord> records,
            int bytes,
            long nowMs) {
        final NativeMemory memory = NativeMemory.allocate(bytes);
        final BatchBuilder builder = new BatchBuilder(memory.bytes());
        for (ProducerRecord record : records) {
            builder.append(
                    Objects.requireNonNullElse(record.timestamp(), nowMs),
                    record.key(),
                    record.value(),
                    record.headers());
        }
        // The buffer is not a component, because hashCode would read it after it is freed.
        return new ConditionalBatch(topic, partition, condition, builder, memory::close);
    }

    /** Idempotent. The batch must not be built or sent afterwards. */
    void free() {
        deallocator.run();
    }

    @Override
    public String toString() {
        return "topic=" + topic + ", partition=" + partition + ", " + condition;
    }
}
