package io.tidemark.client;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * A member of a consumer group that passes each record of a topic to a handler: at least once, and in order within a
 * partition or {@linkplain Builder#orderedByKey a key}. It commits an offset only after the handler has returned, or
 * the record's dead letter is stored.
 *
 * <pre>{@code
 * Listener billing = client.listen(orders, "billing")
 *         .workers(3)
 *         .attempts(3, Duration.ofMillis(100))
 *         .deadLetters("orders.dead")
 *         .start(message -> bill(message.value()));
 * }</pre>
 *
 * <p>A listener keeps the JVM alive until it or its client is closed. Thread-safe.
 *
 * <p><b>Turns and commits.</b> A worker stays with a partition for 50 ms, and then until its running handler returns.
 * Then the next partition has its turn. The listener commits every 100 ms, and at a close or a rebalance. If it is
 * short of memory, it drops the records of partitions that wait for a retry, and fetches them again.
 *
 * <p><b>Failures outside the handler.</b> A failed send, an aborted transaction and a rejection by the executor use no
 * attempt, unless the topic rejects the sent record itself. A send times out after 15 s. The listener tries again after
 * 50 ms to 5 s, and the third such failure in a row makes the partition stuck. A listener whose polls keep failing for
 * 3 s is stuck, until none has failed for 15 s. After an error on its own thread, such as a lack of memory, it joins
 * its group again. The logger {@code io.tidemark.client.Listener} writes at most 20 warnings per listener in 10 s.
 *
 * <p><b>Rights.</b> A listener needs {@code read} on its topic and group, and {@code write} on the topics that it sends
 * to. To create the topic for dead letters or raise its size limit, it needs {@code admin} on that topic. With
 * transactions, it needs {@code write} on the ids {@code GROUP-*}.
 */
public interface Listener extends AutoCloseable {
    /** Returns a snapshot of the state. Never blocks. */
    ListenerStatus status();

    /**
     * Returns how many records wait for a {@linkplain Builder#retryAfter delayed retry} by this member. They are
     * counted once a second, and the sum over all members is that of the group. The records that wait behind one with
     * their key do not count. Never blocks.
     */
    long waiting();

    /**
     * Passes each record to the action that this listener's group could get from now on, as after a reset of its
     * offsets or a resend. An inbox may forget all others. These are the topic's records, and the originals of the dead
     * letters, delayed retries and resent copies in all topics that the client may read. A record can come several
     * times. Copies from other topics come too, and so do the records of open and aborted transactions. Blocks until
     * all are read.
     *
     * @return false if the topic is not compacted and still has its first records. Nothing is read then
     * @throws TidemarkException if a topic is unavailable
     */
    boolean forEachDeliverable(java.util.function.Consumer<ConsumedRecord> action);

    /**
     * Begins no further attempt until {@link #resume}, and returns at once. The listener keeps its partitions. A pause
     * lasts through rebalances, and through a stop and a start.
     */
    void pause();

    /** Ends a pause, if there is one. */
    void resume();

    /** Returns whether the listener is paused. A pause does not change its {@link #status}. */
    boolean isPaused();

    /** Like {@link #close}, but {@link #start} can follow. */
    void stop();

    /**
     * Makes a stopped listener join its group, and returns at once. Its counts start at zero. Does nothing if it runs.
     *
     * @throws ClientClosedException if the listener or its client is closed
     */
    void start();

    /**
     * Lets running handlers finish within the {@linkplain Builder#stopTimeout stop timeout}, commits, and leaves the
     * group. Idempotent. If a handler calls it, it returns at once, and the listener closes after that handler.
     *
     * <p>Committing and leaving take up to 15 s more.
     */
    @Override
    void close();

    /**
     * Configures a listener; see {@link Client#listen}. Each method throws {@link IllegalArgumentException} for a value
     * outside its range. Not thread-safe.
     *
     * @param <T> the type of values
     */
    interface Builder<T> {
        /** The default number of attempts: 5. With {@link #retryAfter}, it is 1. */
        int DEFAULT_ATTEMPTS = 5;

        /** The default pause after the first attempt: 200 ms. */
        Duration DEFAULT_BACKOFF = Duration.ofMillis(200);

        /** Sets how many partitions or {@linkplain #orderedByKey keys} are handled at once: 1 to 10,000, default 1. */
        Builder<T> workers(int count);

        /**
         * Keeps the order only within each key, so that the {@link #workers} also share the records of one partition.
         * A slow or failing record then holds up only its key, wherever these methods say that its partition waits.
         * Records without a key have no order.
         *
         * <p>While no call succeeds, a listener with dead letters and without delays lets one record of each partition
         * use its attempts. The others get further calls, which count once other records succeed.
         *
         * <p>The committed offset stays at the first unfinished record, and its metadata says what is finished above
         * it. A member without this setting ignores that, and handles those records again.
         *
         * <p>A partition handles at most 256 keys at once. Besides those, 3,500 can keep failing before it waits.
         * Records that pile up behind a key are read from the log again, so the topic must retain them until then.
         *
         * <p>{@link #start} throws {@link IllegalArgumentException} if the listener is also {@link #transactional}, and
         * {@link #startBatches} always does.
         */
        Builder<T> orderedByKey();

        /**
         * Sets how often a record is tried before it becomes a dead letter. Without dead letters, it then counts as
         * stuck, and the attempts continue.
         *
         * <p>Anything that a handler throws uses an attempt, unless it is temporary. So does a record of
         * {@code Message.send} that its topic rejects as too large or invalid. The count can start again when the
         * partition moves to another listener, except for delays and crashes; see {@link #deadLetters}.
         *
         * @param count 1 or more
         * @param backoff the pause after the first attempt. It doubles with each further one, up to 30 s. Only the
         *     record's partition waits
         */
        Builder<T> attempts(int count, Duration backoff);

        /** Like {@link #attempts(int, Duration)}, and keeps the backoff. */
        Builder<T> attempts(int count);

        /** Like {@link #attempts(int, Duration)}, and keeps the count. */
        Builder<T> backoff(Duration backoff);

        /**
         * Tries a failed record once more after each of these delays, while its partition continues. <b>Later records
         * with its key overtake it, unless the listener is {@link #orderedByKey}.</b>
         * After the last delay it becomes a dead letter. Without dead letters, that delay
         * repeats. The delays follow the ordinary {@linkplain #attempts(int) attempts}, whose default is then 1.
         * Temporary errors, final errors and crashes use no delay.
         *
         * <p>The record waits in the topic {@code TOPIC.GROUP.tidemark-retry}, which the listener creates, and on which
         * it needs all rights. So a delay lasts through restarts and rebalances. It is a minimum, by the members' wall
         * clocks. The handler gets the record with its original position and headers, and alone in its batch. With
         * {@code orderedByKey}, a record with a key waits in its own topic instead.
         *
         * <p>A changed delay also applies to the records that are waiting for it. If it is removed, they still get
         * their attempt, even from a listener without delays. With {@code orderedByKey}, no wait becomes longer.
         *
         * <p>If workers are scarce, new records get at least as much of the workers' time as the retries of each delay.
         * With {@code orderedByKey}, retries begin on at most half of the workers while new records wait.
         *
         * @param delays at most 100, each from 1 ms to 365 days. Default: none
         */
        Builder<T> retryAfter(Duration... delays);

        /**
         * Adds a rule for errors that the record has not caused, such as those of a database that is down. They use no
         * attempt and never make a dead letter. The partition waits, and is reported as stuck.
         *
         * <p>A rule is given what the handler or the codec has thrown, and each of its causes. Of the rules that match,
         * the one added last decides. A rule that throws does not match.
         *
         * <p>The pause starts at the backoff, but at least at 50 ms, and doubles up to 5 s. The partition is stuck
         * after the third error, or once an attempt that began 3 s ago has failed.
         */
        Builder<T> temporaryIf(Predicate<? super Throwable> rule);

        /** Like {@link #temporaryIf}, for a type and its subtypes. */
        default Builder<T> temporaryError(Class<? extends Throwable> type) {
            return temporaryIf(type::isInstance);
        }

        /** Like {@link #temporaryIf}, for errors that a retry would only repeat. They skip the remaining attempts. */
        Builder<T> finalIf(Predicate<? super Throwable> rule);

        /** Like {@link #finalIf}, for a type and its subtypes. */
        default Builder<T> finalError(Class<? extends Throwable> type) {
            return finalIf(type::isInstance);
        }

        /**
         * With false, the new listener is stopped until {@link Listener#start}. Default: true.
         *
         * <p>A stopped listener has no metrics.
         */
        Builder<T> autoStart(boolean starts);

        /**
         * Sends a record to this topic as a {@link DeadLetter} after its last attempt, or at once if it cannot be
         * decoded. The listener creates the topic when it first needs it. By default no record is ever skipped.
         *
         * <p>A new topic has one partition, the default replicas, {@code durability=fsynced},
         * {@code cleanup.policy=none} and the highest size limit. An existing topic keeps its settings, including its
         * retention, but is made fsynced if it has that limit, which marks it as a listener's own.
         * If a dead letter is too large for it, the listener raises its {@code max.message.bytes} and logs
         * that. The text of the error has at most 2,000 characters.
         *
         * <p>A record that kills the process also becomes a dead letter, after at least two crashes at that record.
         * Losing the membership counts as a crash, and a temporary error resets the count. To notice a crash, the
         * listener keeps a mark in the metadata of its offsets, which a close or a rebalance removes. An owner that
         * finds the mark commits before each record for 3 s, unless it handles batches, and then before each of 500
         * turns.
         */
        Builder<T> deadLetters(String topic);

        /**
         * Commits each offset in one transaction with the record's dead letter, or with what its handler has passed
         * to {@link Message#send}. Readers of committed records then see these exactly once. If an output topic is
         * {@code replicated}, a power failure of all brokers can lose outputs whose offsets stay committed.
         *
         * <p>The listener commits at the end of each turn, and a turn keeps its worker while its sends wait. The
         * transactional ids start with the group and {@code -}, and are new for each member. The transaction of a
         * killed process holds up its partitions for up to 15 s.
         */
        Builder<T> transactional();

        /**
         * Runs the handlers on this executor, which the listener does not shut down. Default: threads of its own.
         *
         * <p>If the executor runs a handler in the caller's thread, the handler must return within
         * {@code maxPollInterval}.
         */
        Builder<T> executor(Executor executor);

        /**
         * Sets how long a stop or a close waits for running handlers: up to an hour, default 30 s. The listener then
         * interrupts them, and their records are delivered again, even if a handler ignores that and still runs. A
         * rebalance waits up to the consumer's {@code maxPollInterval} instead.
         */
        Builder<T> stopTimeout(Duration timeout);

        /**
         * Changes the settings of the listener's consumer, which by default reads committed records. The listener
         * overrides the group id and automatic commits. An attempt that outlasts {@code maxPollInterval} is reported as
         * stuck, and no longer counts as one of the workers.
         *
         * <p>At most 64 spare workers replace those whose attempt has outlasted that time, or has ignored its interrupt
         * for 1 s. Such attempts keep their share of the memory. By default, a poll has up to 2,000 records.
         */
        Builder<T> consumer(UnaryOperator<ConsumerConfig.Builder> change);

        /**
         * Starts the listener, and returns at once. If the topic does not exist, the listener waits for it.
         *
         * @return the listener; closing the client closes it
         * @throws ClientClosedException if the client is closed
         */
        Listener start(MessageHandler<T> handler);

        /**
         * Like {@link #start}, for a handler of batches. The listener does not wait for a batch to fill.
         *
         * @param sizeMax the most records in a batch: 1 to 100,000
         */
        Listener startBatches(int sizeMax, BatchHandler<T> handler);
    }
}
