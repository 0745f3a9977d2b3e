package io.tidemark.client;

import io.tidemark.log.TopicPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Reads committed records (below the high watermark) of the partitions assigned to it, from their leaders, following
 * the leaders as they change. Fetches ahead of {@link #poll(Duration)} within a bound. Checks the checksum of every
 * batch.
 *
 * <pre>{@code
 * try (Client client = Client.connect("localhost:9092");
 *         Consumer consumer = client.consumer(ConsumerConfig.builder().groupId("billing").build())) {
 *     consumer.subscribe(List.of("orders"));
 *     while (true) {
 *         for (ConsumedRecord record : consumer.poll(Duration.ofSeconds(1))) {
 *             System.out.println("read offset " + record.offset());
 *         }
 *         consumer.commit();
 *     }
 * }
 * }</pre>
 *
 * <p>Partitions come from {@code assign}, or from a consumer group after {@code subscribe}. With a {@linkplain
 * ConsumerConfig#groupId() group id}, either kind of consumer can {@link #commit()} its positions, and starts at the
 * committed ones. Calls that query a broker wait for {@link ClientConfig#requestTimeout()} at most.
 *
 * <p><b>Threading:</b> one thread at a time; {@link #readBarrier}, {@link #readBarrierAsync}, {@link #wakeup()} and
 * {@link #close()} may be called from any thread.
 *
 * <p>If a leader or the group's coordinator is unreachable, the consumer keeps retrying, and logs a warning every 10 s.
 * Members keep reading while they cannot reach the coordinator.
 */
public interface Consumer extends AutoCloseable {
    /**
     * Assigns partitions, replacing the previous assignment. Retained partitions keep their position. New ones start at
     * the group's committed offset, or else as {@link OffsetReset} says, by default at the beginning.
     *
     * @param topic the topic name
     * @param partitions the partition numbers; none means all, and a poll then adds those that the topic gets later
     * @throws UnknownTopicException if the topic does not exist
     * @throws IllegalArgumentException if the topic has no such partition
     */
    void assign(String topic, int... partitions);

    /**
     * Like {@link #assign(String, int...)}, for partitions of any topics.
     *
     * @param partitions the new assignment; empty means none
     * @throws IllegalStateException if the consumer is subscribed
     */
    void assign(Collection<TopicPartition> partitions);

    /**
     * Returns the assigned partitions. In a group, they change during {@code poll}.
     */
    Set<TopicPartition> assignment();

    /**
     * Subscribes without a listener; see {@link #subscribe(Collection)}.
     */
    default void subscribe(String... topics) {
        subscribe(List.of(topics));
    }

    /**
     * Subscribes without a listener; see {@link #subscribe(Collection, ConsumerRebalanceListener)}. Each rebalance then
     * pauses the whole group, and gives this consumer all of its partitions at once.
     */
    default void subscribe(Collection<String> topics) {
        subscribe(topics, new ConsumerRebalanceListener() {});
    }

    /**
     * Shares the partitions of topics with the other members of the group, replacing the previous subscription. Does
     * not block: the next {@code poll} joins the group. Topics and partitions that are created later are read from
     * their beginning, whatever the {@link OffsetReset}.
     *
     * @param topics the topic names; empty means {@link #unsubscribe()}
     * @param listener is told when the assignment changes; unless it is an {@link IncrementalRebalanceListener}, each
     *     rebalance pauses the whole group
     * @throws IllegalArgumentException if there are more than 10,000 topics, or their names take more than 1 MiB
     * @throws IllegalStateException if there is no group id, or partitions were assigned with {@code assign}
     */
    void subscribe(Collection<String> topics, ConsumerRebalanceListener listener);

    /**
     * Returns the subscribed topics.
     */
    Set<String> subscription();

    /**
     * Leaves the group and clears the subscription and the assignment.
     */
    void unsubscribe();

    /**
     * Stores the positions of all assigned partitions for the group, and waits until they are replicated. In a {@link
     * RecordHandler}, the record being handled is not included.
     *
     * <p>A member can commit offsets only for its own partitions. A consumer that uses {@code assign} can commit only
     * while the group has no members.
     *
     * @throws CommitFailedException if the partitions may belong to another member now; poll to join again
     * @throws AuthorizationException if the group or a topic is denied; the offsets of the allowed topics of an
     *     allowed group are stored, and the message names the other topics
     * @throws IllegalStateException if there is no group id
     */
    void commit();

    /**
     * Like {@link #commit()}, with explicit offsets. An offset without a leader epoch gets that of the record before
     * it, if this consumer has read that record.
     *
     * @param offsets for each partition, the offset of the next record to read
     */
    void commit(Map<TopicPartition, OffsetAndMetadata> offsets);

    /**
     * Like {@link #commit()}, without waiting. A consumer's commits are sent in the order of the calls. While
     * thousands are incomplete, a further one waits up to 2 s and then fails with {@link BackPressureException}.
     *
     * @return the committed offsets; completes on the client's thread, so attached stages must not block
     */
    CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> commitAsync();

    /**
     * Like {@link #commitAsync()}, with explicit offsets.
     */
    CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> commitAsync(
            Map<TopicPartition, OffsetAndMetadata> offsets);

    /**
     * Queries the group's committed offsets.
     *
     * @param partitions any partitions, assigned or not
     * @return the offsets, without the partitions that have none
     * @throws IllegalStateException if there is no group id
     */
    Map<TopicPartition, OffsetAndMetadata> committed(Collection<TopicPartition> partitions);

    /**
     * Sets the position of a partition. Takes effect at once, also in a {@link RecordHandler}. If the topic was
     * recreated, or records that were read before this offset were lost, {@code poll} still reports it.
     *
     * @param topic the topic name
     * @param partition an assigned partition
     * @param offset the next offset to read, 0 or more
     * @throws IllegalStateException if the partition is not assigned
     */
    void seek(String topic, int partition, long offset);

    /**
     * Like {@link #seek(String, int, long)}.
     */
    default void seek(TopicPartition partition, long offset) {
        seek(partition.topic(), partition.partition(), offset);
    }

    /**
     * Seeks to a stored offset. If it has a leader epoch, {@code poll} reports a loss of the records before it.
     */
    void seek(TopicPartition partition, OffsetAndMetadata offset);

    /** Seeks to the log start offset of each assigned partition. */
    void seekToBeginning();

    /**
     * Like {@link #seekToBeginning()}, for these assigned partitions only; empty means none.
     */
    void seekToBeginning(Collection<TopicPartition> partitions);

    /** Seeks to the {@linkplain #endOffsets end} of each assigned partition, as of some point during this call. */
    void seekToEnd();

    /**
     * Like {@link #seekToEnd()}, for these assigned partitions only; empty means none.
     */
    void seekToEnd(Collection<TopicPartition> partitions);

    /**
     * Seeks each assigned partition to the group's committed offset, or without one to where the reset policy starts. A
     * partition whose offset is in an open transaction waits for its outcome.
     */
    void seekToCommitted();

    /**
     * Returns the positions that are known, for {@link Producer#sendOffsets}. Does not block, and changes nothing.
     *
     * <p>A rebalance makes the group read again the delivered records whose offsets are neither committed nor in an
     * open transaction. If there are such records, {@code sendOffsets} fails until the application has aborted its
     * transaction and called {@link #seekToCommitted}.
     *
     * <p>After such a failure, it is also enough to poll with every partition back at its committed offset.
     * Transactions that were open at that rebalance fail in any case.
     *
     * @throws IllegalStateException if the consumer has no group id, or commits automatically
     */
    GroupPositions groupPositions();

    /**
     * Seeks each assigned partition to its first record with this timestamp or a later one, or else to its end.
     */
    void seekToTime(Instant time);

    /**
     * Queries the log start offsets of any partitions, assigned or not.
     */
    Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions);

    /**
     * Queries up to where any partitions can be read, assigned or not: the high watermark, or with {@link
     * IsolationLevel#READ_COMMITTED} the start of the oldest open transaction. This is not a read barrier: a leader
     * that was replaced without knowing it reports an end below acknowledged records. Use {@link #readBarrier} to cover
     * them.
     */
    Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions);

    /**
     * Returns for each partition an end offset above every record that was committed before this call, and so above
     * every write that any client had acknowledged with {@link Acks#ALL}. State built from the records below it can
     * serve a linearizable read. Each leader confirms the offset with its in-sync replicas, in one round trip. After a
     * failover, the call goes to the new leader.
     *
     * <p>Thread-safe, also during a {@code poll} on another thread. It neither moves a position nor waits for records
     * to be polled, and {@link #wakeup()} does not affect it.
     *
     * <p>While an in-sync follower is silent, the call waits, like a write. If the partition is idle, that follower
     * stays in the ISR until its session ends or the other brokers suspect it.
     *
     * @param partitions any partitions, assigned or not; the result is not a snapshot across them
     * @throws NotEnoughReplicasException if an ISR stays below its minimum for {@link ClientConfig#requestTimeout()}
     * @throws UnknownTopicException if a topic does not exist
     * @throws IllegalArgumentException if a topic has no such partition
     * @throws BackPressureException if this consumer has 65,536 incomplete barriers, counting each partition
     * @throws TidemarkException after the request timeout, or at once if an in-sync replica's broker is too old
     */
    Map<TopicPartition, Long> readBarrier(Collection<TopicPartition> partitions);

    /**
     * Like {@link #readBarrier}, without waiting. May also be called from a callback.
     *
     * @return the offsets or the failure; completes on the client's thread, so attached stages must not block
     */
    CompletableFuture<Map<TopicPartition, Long>> readBarrierAsync(Collection<TopicPartition> partitions);

    /**
     * Finds in each partition the first committed record whose timestamp is at or after the given one.
     *
     * @param timestamps epoch milliseconds, 0 or more, for any partitions, assigned or not
     * @return the records found, without the partitions that have none
     */
    Map<TopicPartition, OffsetAndTimestamp> offsetsForTimes(Map<TopicPartition, Long> timestamps);

    /**
     * Stops delivering the records and errors of partitions, at once. A partition stays paused through a rebalance that
     * assigns it to this consumer again.
     *
     * @throws IllegalStateException if a partition is not assigned
     */
    void pause(Collection<TopicPartition> partitions);

    /**
     * Resumes paused partitions at their positions.
     *
     * @throws IllegalStateException if a partition is not assigned
     */
    void resume(Collection<TopicPartition> partitions);

    /**
     * Returns the paused partitions.
     */
    Set<TopicPartition> paused();

    /**
     * Makes the current or else the next {@code poll}, or wait for a broker, throw {@link WakeupException}.
     * Thread-safe.
     */
    void wakeup();

    /**
     * Waits for records and returns copies of those available. A partition's error is thrown again by later polls
     * until it is resolved; the polls in between return the records of other partitions.
     *
     * <p>The list ends with the record that brings it to 4 MiB, or less if the client has many consumers. A poll
     * that throws has moved no position: a failure that follows copied records, such as an {@link OutOfMemoryError}, is
     * left for the next poll.
     *
     * @param timeout the maximum wait; zero does not block
     * @return the records, in offset order per partition; empty after a timeout or an interrupt
     * @throws OffsetOutOfRangeException if a position is outside the log; seek to continue
     * @throws RecordsLostException if consumed records were lost, or a salvage removed the next; seek to continue
     * @throws MissedTombstonesException if compaction removed tombstones before they were read; seek to continue
     * @throws TidemarkException if a partition has a non-retriable error, or if an interrupt has ended the wait of the
     *     previous poll, and the thread is still interrupted
     * @throws io.tidemark.log.MissingCodecException if a batch's compression library is missing; the message names it,
     *     and no record is skipped
     * @throws ClientClosedException if the consumer or its client is closed
     */
    List<ConsumedRecord> poll(Duration timeout);

    /**
     * Like {@link #poll(Duration)}, without copying the records. If the handler throws, the position stays at
     * that record.
     *
     * <p>The handler may call any method of the consumer except {@code poll}.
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

    /**
     * Like {@link #position(String, int)}.
     */
    default long position(TopicPartition partition) {
        return position(partition.topic(), partition.partition());
    }

    /**
     * Like {@link #position(TopicPartition)}, with the leader epoch of the record before the position, or -1 if that is
     * unknown. Store both and pass them to {@link #seek(TopicPartition, OffsetAndMetadata)} after a restart.
     */
    OffsetAndMetadata positionWithEpoch(TopicPartition partition);

    /**
     * Like {@link #close()}, without an automatic commit and without calling the rebalance listener. Call it when
     * records of the last poll were not processed. A later {@code close} does nothing.
     */
    void closeWithoutCommit();

    /**
     * Finishes commits in flight, leaves the group and releases the buffers. With automatic commits, it first commits
     * all records that polls have returned, processed or not. Idempotent. The client stays open.
     *
     * <p>It waits up to 5 s for the commits.
     *
     * <p>This method commits and calls the {@link ConsumerRebalanceListener} only on the thread that polled last, or if
     * that thread has ended. {@link Client#close()} does neither.
     */
    @Override
    void close();
}
