package io.tidemark.jmh.cluster;

import java.util.Map;

/** Three running nodes. They stop with the JVM that started them. */
interface RunningCluster {
    /**
     * Prepares for one sample, and returns when records can commit.
     *
     * @param onCommit called in order for each record of {@link Sender#send}, at least for a fixed-rate load
     */
    Sender open(Load load, Runnable onCommit) throws Exception;

    /** Reads a topic from its start. */
    interface Reader extends AutoCloseable {
        /** Returns the number of records that it read. */
        int poll();

        @Override
        void close();
    }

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

        /** After a flush: removes the records from the page cache of a {@link SlowDisk}, and returns their reader. */
        default Reader coldReader() throws Exception {
            throw new UnsupportedOperationException(
                    "this system has no reader: class=" + getClass().getName());
        }

        /** After a flush: replaces the counter's host with an empty one, and returns when that has served a read. */
        default void restart() {
            throw new UnsupportedOperationException(
                    "this system is not restarted: class=" + getClass().getName());
        }

        /** Frees the sample's resources, and returns how many of its records committed. */
        long finish() throws Exception;
    }
}
