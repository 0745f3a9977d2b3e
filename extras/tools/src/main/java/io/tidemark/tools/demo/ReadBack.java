package io.tidemark.tools.demo;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Machine;
import java.time.Duration;

/** Reads a whole topic through a consumer. Runs on the caller's thread. */
final class ReadBack {
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(500);
    private static final Duration IDLE_MAX = Duration.ofSeconds(30);

    private ReadBack() {}

    /**
     * Reads up to the current high watermarks and returns the end offset of each partition.
     *
     * @param expected the expected record count, for progress output
     * @throws CommandFailure if the consumer stalls
     */
    static long[] read(Client client, String topic, ReadLedger ledger, ProgressPrinter printer, int expected) {
        int partitions = client.admin().describeTopic(topic).partitions().size();
        try (Consumer consumer = client.consumer()) {
            consumer.assign(topic);
            consumer.seekToEnd();
            long[] ends = positions(consumer, topic, partitions);
            consumer.seekToBeginning();
            long lastProgressNs = Machine.nanoTime();
            while (!hasReached(consumer, topic, ends)) {
                for (ConsumedRecord record : consumer.poll(POLL_TIMEOUT)) {
                    byte[] value = record.value();
                    if (record.offset() < ends[record.partition()]) {
                        ledger.onRecord(record.partition(), record.offset(), value == null ? new byte[0] : value);
                    }
                    lastProgressNs = Machine.nanoTime();
                }
                printer.progress("read", ledger.read(), expected);
                if (Machine.nanoTime() - lastProgressNs > IDLE_MAX.toNanos()) {
                    throw new CommandFailure("no record arrived for " + IDLE_MAX.toSeconds()
                            + "s while reading back: read=" + ledger.read() + ", expected=" + expected);
                }
            }
            return ends;
        }
    }

    private static long[] positions(Consumer consumer, String topic, int partitions) {
        long[] positions = new long[partitions];
        for (int partition = 0; partition < partitions; partition++) {
            positions[partition] = consumer.position(topic, partition);
        }
        return positions;
    }

    private static boolean hasReached(Consumer consumer, String topic, long[] ends) {
        for (int partition = 0; partition < ends.length; partition++) {
            if (consumer.position(topic, partition) < ends[partition]) {
                return false;
            }
        }
        return true;
    }
}
