package io.tidemark.tools.demo;

import io.tidemark.client.Producer;
import io.tidemark.client.RecordPosition;
import io.tidemark.tools.system.Machine;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Sends records round-robin through one producer on the calling thread. The in-flight limit is per partition, so a
 * partition without a leader does not block the others.
 */
final class Sender {
    /** Maximum records in flight over all partitions. */
    static final int WINDOW = 8_192;

    /** Half of the producer's default buffer memory, so that a send never blocks. */
    private static final int WINDOW_BYTES = 16 << 20;

    private static final long PAUSE_NS = 50_000;

    private final String topic;
    private final DemoInput input;
    private final SendLedger ledger;
    private final ProgressPrinter printer;
    private final int total;
    private final int window;
    private int nextPartition;

    Sender(String topic, DemoInput input, SendLedger ledger, int total, ProgressPrinter printer) {
        this.topic = topic;
        this.input = input;
        this.ledger = ledger;
        this.total = total;
        this.printer = printer;
        this.window = window(input, ledger.partitionCount());
    }

    /** Returns how many records one producer may have in flight to one partition. */
    static int window(DemoInput input, int partitionCount) {
        int records = Math.max(DemoOptions.IN_FLIGHT_MIN, Math.min(WINDOW, WINDOW_BYTES / input.valueSizeMax()));
        return Math.max(1, records / partitionCount);
    }

    /**
     * Sends a range of records without waiting for all acknowledgements.
     *
     * @param toNumber exclusive
     * @param afterEach called after each record until it returns true
     */
    void send(Producer producer, int fromNumber, int toNumber, BooleanSupplier afterEach) {
        boolean isSettled = false;
        for (int number = fromNumber; number < toNumber; number++) {
            int partition = awaitRoom();
            nextPartition = (partition + 1) % ledger.partitionCount();
            sendOne(producer, number, partition);
            isSettled = isSettled || afterEach.getAsBoolean();
            if ((number & 0xff) == 0) {
                printProgress();
            }
        }
    }

    private int awaitRoom() {
        while (true) {
            for (int i = 0; i < ledger.partitionCount(); i++) {
                int partition = (nextPartition + i) % ledger.partitionCount();
                if (ledger.inFlight(partition) < window) {
                    return partition;
                }
            }
            printProgress();
            Machine.park(PAUSE_NS);
        }
    }

    private void sendOne(Producer producer, int number, int partition) {
        byte[] value = input.value(number);
        ledger.onSend(number, partition, Machine.nanoTime());
        producer.send(topic, partition, null, value, (position, failure) -> {
            long nowNs = Machine.nanoTime();
            if (failure != null) {
                ledger.onFailed(number, failure, nowNs);
            } else {
                ledger.onAcknowledged(number, offsetOf(position), nowNs);
            }
        });
    }

    static long offsetOf(@org.jspecify.annotations.Nullable RecordPosition position) {
        return position == null ? SendLedger.UNKNOWN_OFFSET : position.offset();
    }

    void awaitAcknowledged(Duration timeout, Supplier<String> diagnostics) {
        Machine.await(
                "the acknowledgement of all records",
                timeout,
                () -> {
                    printProgress();
                    return ledger.inFlight() == 0;
                },
                () -> "sent=" + ledger.sent() + ", acked=" + ledger.acknowledged() + ", failed=" + ledger.failed()
                        + "; " + diagnostics.get());
        printProgress();
    }

    private void printProgress() {
        printer.progress("acknowledged", ledger.acknowledged(), total);
    }
}
