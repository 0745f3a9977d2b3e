package io.tidemark.client;

import java.time.Duration;
import java.util.List;

/**
 * Reads committed records (below the high watermark) of the partitions assigned to it, from their leaders, following
 * the leaders as they change. Fetches ahead of {@link #poll(Duration)} within a bound. Checks the checksum of every
 * batch.
 *
 * <p><b>Threading:</b> one thread at a time; {@link #close()} may be called from any thread.
 */
public interface Consumer extends AutoCloseable {
    /**
     * Assigns partitions, replacing the previous assignment. New partitions are read from the beginning unless {@link
     * #seek} is called; retained ones keep their position.
     *
     * @param topic the topic name
     * @param partitions the partition numbers; none means all
     * @throws UnknownTopicException if the topic does not exist
     * @throws IllegalArgumentException if the topic has no such partition
     */
    void assign(String topic, int... partitions);

    /**
     * Sets the position of a partition.
     *
     * @param topic the topic name
     * @param partition an assigned partition
     * @param offset the next offset to read, 0 or more
     * @throws IllegalStateException if the partition is not assigned
     */
    void seek(String topic, int partition, long offset);

    /** Seeks to the log start offset of each assigned partition. */
    void seekToBeginning();

    /** Seeks to the high watermark of each assigned partition, as of some point during this call. */
    void seekToEnd();

    /**
     * Waits for records and returns copies of those available.
     *
     * @param timeout the maximum wait; zero does not block
     * @return the records, in offset order per partition; empty after a timeout or an interrupt
     * @throws OffsetOutOfRangeException if a position is outside the log; seek to continue
     * @throws RecordsLostException if records already consumed were lost; seek to continue
     * @throws TidemarkException if a partition has a non-retriable error
     * @throws io.tidemark.log.MissingCodecException if a batch's compression library is missing; the message names it,
     *     and no record is skipped
     * @throws ClientClosedException if the consumer or its client is closed
     */
    List<ConsumedRecord> poll(Duration timeout);

    /**
     * Like {@link #poll(Duration)}, without copying the records.
     *
     * @param timeout the maximum wait; zero does not block
     * @param handler receives each record on the calling thread
     * @return the number of records delivered
     */
    int poll(Duration timeout, RecordHandler handler);

    /**
     * Returns the offset of the next record to be polled, querying the broker if it is not known yet.
     *
     * @param topic the topic name
     * @param partition an assigned partition
     * @return the offset
     * @throws IllegalStateException if the partition is not assigned
     */
    long position(String topic, int partition);

    /** Stops fetching and releases the buffers. Idempotent. The client stays open. */
    @Override
    void close();
}
