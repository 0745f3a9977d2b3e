package io.tidemark.tools.console;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordHeader;
import io.tidemark.client.TidemarkException;
import io.tidemark.tools.system.CommandFailure;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Sends the input of {@code produce} in order, until a line fails. Outcomes arrive on the client's thread. */
final class InputSender {
    private final Client client;
    private final Producer producer;
    private final @Nullable Integer fixedPartition;
    private final boolean hasPartitioner;
    private int partitionCount;
    private long sent;

    // Written by callbacks, and read after a flush.
    private @Nullable Integer keylessPartition;
    private long acknowledged;

    private long failedLine = Long.MAX_VALUE;
    private volatile @Nullable CommandFailure failure;

    InputSender(Client client, Producer producer, @Nullable Integer fixedPartition, boolean hasPartitioner) {
        this.client = client;
        this.producer = producer;
        this.fixedPartition = fixedPartition;
        this.hasPartitioner = hasPartitioner;
    }

    /** Waits for all outcomes and reports their counts. Throws the failure of the earliest line that has one. */
    void sendAll(RecordInput input, List<RecordHeader> added, PrintStream report) throws IOException {
        try {
            for (ProducerRecord record = input.next(); record != null && failure == null; record = input.next()) {
                send(added.isEmpty() ? record : record.withHeaders(added), input.line());
                sent++;
            }
        } catch (CommandFailure badLine) {
            fail(Long.MAX_VALUE, badLine);
        } catch (TidemarkException | IllegalArgumentException notSent) {
            fail(input.line(), notSent);
        }
        producer.flush();
        report.println("sent " + sent + ", acknowledged " + acknowledged);
        CommandFailure earliest = failure;
        if (earliest != null) {
            throw earliest;
        }
    }

    private void send(ProducerRecord record, long line) {
        Integer partition = partitionOf(record);
        // The producer picks a partition that has a leader, and another one in each run. The next records follow.
        boolean leads = partition == null && record.key() == null && !hasPartitioner;
        producer.send(
                new ProducerRecord(
                        record.topic(), partition, record.timestamp(), record.key(), record.value(), record.headers()),
                (position, failed) -> {
                    if (failed != null) {
                        fail(line, failed);
                    } else if (position != null) {
                        acknowledged++;
                        if (leads) {
                            keylessPartition = position.partition();
                        }
                    }
                });
        if (leads) {
            producer.flush();
        }
    }

    /** Returns null if the producer chooses. A key does not keep its partition, because the count may differ. */
    private @Nullable Integer partitionOf(ProducerRecord record) {
        if (fixedPartition != null || record.key() != null || hasPartitioner) {
            return fixedPartition;
        } else if (record.partition() == null) {
            return keylessPartition;
        } else if (partitionCount == 0) {
            partitionCount =
                    client.admin().describeTopic(record.topic()).partitions().size();
        }
        return record.partition() % partitionCount;
    }

    /** Locks, because both threads report failures, and partitions answer in any order. */
    private synchronized void fail(long line, RuntimeException cause) {
        if (failure == null || line < failedLine) {
            failedLine = line;
            failure = cause instanceof CommandFailure described
                    ? described
                    : new CommandFailure(cause.getMessage() + " (line=" + line + ")", cause);
        }
    }
}
