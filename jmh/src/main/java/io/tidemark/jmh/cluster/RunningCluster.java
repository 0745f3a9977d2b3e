package io.tidemark.jmh.cluster;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Three running nodes. They stop with the JVM that started them. */
interface RunningCluster {
    /**
     * Prepares for one sample, and returns when records can commit.
     *
     * @param onCommit called for each record of {@link Sender#send}, in the order of its partition, at least for a
     *     scheduled or a concurrent load
     */
    Sender open(Load load, Runnable onCommit) throws Exception;

    /** Sends the load's value from one thread. */
    interface Sender {
        /** Blocks only for back pressure. */
        void send() throws Exception;

        void sendAndWait() throws Exception;

        /** For clients without a thread: receives pending acknowledgements, at most until the deadline. */
        default void poll(long deadlineNs) {}

        /** Waits until every record has committed or failed. */
        void flush() throws Exception;

        /** After a flush, returns the percentiles that the sender measured itself, in µs. */
        default Map<String, Double> latencyUnderLoad() {
            return Map.of();
        }

        /** Frees the sample's resources, and returns how many of its records committed. */
        long finish() throws Exception;
    }

    /** A sender of Tidemark or Kafka, whose topics have consumers and movable replicas. */
    interface TopicSender extends Sender {
        /** Opens a consumer of all partitions, at their ends. */
        Reader openReader();

        /** Sends a record to each partition, and waits for all of them. */
        void sendToEachPartition() throws Exception;

        /** Sends a record to one partition, and waits for it. */
        void sendTo(int partition) throws Exception;

        /** Sends another value than the load's to one partition, and does not wait. */
        void send(int partition, byte[] ownValue);

        /** Starts a listener in the topic's group, with its own connections. */
        Instance listen(Handler handler);

        /** Assigns partition 0 to all brokers. */
        void addReplica() throws Exception;

        /** Whether all brokers are in the ISR of each partition. */
        boolean hasFullIsr();

        /** Asks for the preferred leaders, and returns whether they lead already. */
        boolean electPreferred();
    }

    /** What a listener calls for each record. */
    interface Handler {
        void handle(int partition, long offset);
    }

    /** A running listener. {@code stop} returns when it has finished its handler and closed. */
    record Instance(Supplier<Collection<Integer>> partitions, Runnable stop) {}

    /** A consumer that copies each value. */
    interface Reader extends AutoCloseable {
        /** Returns the number of records received. */
        int poll();

        List<byte[]> pollValues();

        void rewind();

        @Override
        void close();
    }
}
