package io.tidemark.sim;

import io.tidemark.client.AppendCondition;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records what clients sent and read, and checks it as a black box, like the queue checker in Jepsen's Redpanda test
 * (CL-12). Each offset has one value. Every acknowledged record up to the highest offset read has been read. No
 * definitely rejected record is read. A producer's records appear in a partition once and in order.
 */
final class History {
    /** The outcome of a send. */
    enum Outcome {
        PENDING,
        OK,
        REJECTED,
        UNKNOWN
    }

    /** A sent record. */
    static final class Sent {
        final long id;
        final int producer;
        final int partition;
        final boolean waitsForAll;
        final boolean idempotent;
        Outcome outcome = Outcome.PENDING;
        long offset = -1;
        /** Whether the record was committed and then lost in an unclean election. */
        boolean isLost;
        /** The condition of a conditional append. */
        @Nullable
        AppendCondition condition;

        Sent(long id, int producer, int partition, boolean waitsForAll, boolean idempotent) {
            this.id = id;
            this.producer = producer;
            this.partition = partition;
            this.waitsForAll = waitsForAll;
            this.idempotent = idempotent;
        }

        @Override
        public String toString() {
            return "record " + id + " of producer " + producer + ", partition=" + partition + ", outcome=" + outcome
                    + ", offset=" + offset;
        }
    }

    /** A record that a consumer has returned to its application. The epoch is that of its batch. */
    record Delivery(String consumer, Sent record, long offset, int epoch) {}

    final String topic;

    /** The deliveries whose consumer has reported no loss. */
    private final List<Delivery> standing = new ArrayList<>();

    private final List<Delivery> retracted = new ArrayList<>();
    private final List<Sent> sent = new ArrayList<>();
    private final Map<Integer, NavigableMap<Long, Long>> read = new TreeMap<>();
    private int acks;
    private int pending;

    History(String topic) {
        this.topic = topic;
    }

    Sent send(int producer, int partition, boolean waitsForAll, boolean idempotent) {
        Sent record = new Sent(sent.size(), producer, partition, waitsForAll, idempotent);
        sent.add(record);
        pending++;
        return record;
    }

    void end(Sent record, Outcome outcome, long offset) {
        if (record.outcome != Outcome.PENDING) {
            throw new SimViolation("I-18", "a send completed twice: outcome=" + outcome + ", " + record);
        }
        record.outcome = outcome;
        record.offset = offset;
        pending--;
        acks += outcome == Outcome.OK ? 1 : 0;
    }

    int acks() {
        return acks;
    }

    int pending() {
        return pending;
    }

    int size() {
        return sent.size();
    }

    Sent record(long id) {
        if (id < 0 || id >= sent.size()) {
            throw new SimViolation("I-11", "a record that was never sent was read: id=" + id);
        }
        return sent.get((int) id);
    }

    void onRead(int partition, long offset, long id) {
        Long before = read.computeIfAbsent(partition, key -> new TreeMap<>()).putIfAbsent(offset, id);
        if (before != null && before != id) {
            throw new SimViolation(
                    "I-11",
                    "offset " + offset + " of partition " + partition + " was read as " + before + " and as " + id);
        }
        Sent record = record(id);
        if (record.partition != partition) {
            throw new SimViolation(
                    "I-11", "a record was read in the wrong partition: partition=" + partition + ", " + record);
        }
    }

    /** Marks the records from an offset on as lost. Later reads at these offsets return other records. */
    void lose(int partition, long fromOffset, List<Long> ids) {
        ids.forEach(id -> record(id).isLost = true);
        NavigableMap<Long, Long> values = read.get(partition);
        if (values != null) {
            values.tailMap(fromOffset, true).clear();
        }
    }

    void onDelivered(String consumer, long id, long offset, int epoch) {
        standing.add(new Delivery(consumer, record(id), offset, epoch));
    }

    void onLossReported(String consumer, int partition, long fromOffset) {
        Predicate<Delivery> isCovered = delivery -> delivery.consumer.equals(consumer)
                && delivery.record.partition == partition
                && delivery.offset >= fromOffset;
        standing.stream().filter(isCovered).forEach(retracted::add);
        standing.removeIf(isCovered);
    }

    /** Returns what a consumer has read, except for the losses that it has reported. */
    Stream<Delivery> deliveries(String consumer, int partition) {
        return standing.stream()
                .filter(delivery -> delivery.consumer.equals(consumer) && delivery.record.partition == partition);
    }

    boolean hasReportedLoss() {
        return !retracted.isEmpty();
    }

    /**
     * Checks a topic of one partition against its final log, for a time in which the oracle had no model. Each
     * acknowledged or delivered record that the log lacks needs a declared loss.
     *
     * @param log the record ids, by offset
     * @param lossFrom the first offset of the stored declaration, or {@code Long.MAX_VALUE} without one
     * @return the acknowledged records that are lost
     */
    List<Sent> takeLoss(List<Long> log, long lossFrom) {
        List<Sent> lost = sent.stream()
                .filter(record -> isKept(record) && !isAt(log, record.offset, record))
                .toList();
        for (Sent record : lost) {
            record.isLost = true;
            // A producer may not learn the offset of a duplicate.
            requireDeclared(record.offset < 0 ? log.size() : record.offset, lossFrom, "acknowledged " + record);
        }
        Stream.concat(standing.stream(), retracted.stream())
                .filter(delivery -> !isAt(log, delivery.offset, delivery.record))
                .forEach(delivery -> requireDeclared(delivery.offset, lossFrom, delivery.toString()));
        read.clear();
        for (int offset = 0; offset < log.size(); offset++) {
            onRead(0, offset, log.get(offset));
        }
        check();
        return lost;
    }

    private void requireDeclared(long offset, long lossFrom, String what) {
        if (offset < lossFrom) {
            String declared = lossFrom == Long.MAX_VALUE ? "none" : Long.toString(lossFrom);
            throw new SimViolation(
                    "C-10",
                    "no declared loss covers a record: topic=" + topic + ", lossFrom=" + declared + ", " + what);
        }
    }

    /** Returns the deliveries to a consumer that the final log lacks, and whose loss it has not reported. */
    List<Delivery> unreported(String consumer, List<Long> log) {
        return standing.stream()
                .filter(delivery -> delivery.consumer.equals(consumer) && !isAt(log, delivery.offset, delivery.record))
                .toList();
    }

    private static boolean isAt(List<Long> log, long offset, Sent record) {
        return offset < 0 ? log.contains(record.id) : offset < log.size() && log.get((int) offset) == record.id;
    }

    /** Returns the record ids read so far, by partition and offset. */
    Map<Integer, NavigableMap<Long, Long>> reads() {
        return read;
    }

    void checkReads(BiConsumer<Anomaly, String> report) {
        Map<Long, Long> placeOf = new HashMap<>();
        read.forEach((partition, values) -> {
            Map<Integer, Long> lastOf = new HashMap<>();
            values.forEach((offset, id) -> {
                Sent record = record(id);
                if (record.outcome == Outcome.REJECTED) {
                    report.accept(
                            Anomaly.REJECTED_BUT_STORED,
                            "definitely rejected, yet read at offset " + offset + ": " + record);
                }
                Long place = placeOf.putIfAbsent(id, offset);
                if (place != null && record.idempotent) {
                    report.accept(Anomaly.DUPLICATED, "stored twice, at " + place + " and " + offset + ": " + record);
                }
                if (place == null && record.idempotent) {
                    Long last = lastOf.put(record.producer, id);
                    if (last != null && last > id) {
                        report.accept(Anomaly.REORDERED, "stored after the later record " + last + ": " + record);
                    }
                }
            });
        });
    }

    void check() {
        checkReads(History::fail);
        for (Sent record : sent) {
            NavigableMap<Long, Long> values = read.get(record.partition);
            if (isKept(record) && values != null && !values.isEmpty()) {
                Long at = values.get(record.offset);
                if (record.offset >= 0 && record.offset <= values.lastKey() && (at == null || at != record.id)) {
                    throw new SimViolation(
                            "I-03", "acknowledged, but offset " + record.offset + " was read as " + at + ": " + record);
                }
            }
        }
    }

    private static void fail(Anomaly anomaly, String text) {
        throw anomaly.violation(text);
    }

    private static boolean isKept(Sent record) {
        return record.outcome == Outcome.OK && record.waitsForAll && !record.isLost;
    }

    /** Checks, at the end of a run, that every record acknowledged with acks ALL was read. */
    void checkAllRead() {
        checkAllRead(History::fail);
    }

    void checkAllRead(BiConsumer<Anomaly, String> report) {
        for (Sent record : sent) {
            if (isKept(record)) {
                NavigableMap<Long, Long> values = read.get(record.partition);
                Long at = values == null || record.offset < 0 ? null : values.get(record.offset);
                boolean found = record.offset < 0
                        ? values != null && values.containsValue(record.id)
                        : at != null && at == record.id;
                if (!found) {
                    report.accept(Anomaly.LOST, "acknowledged, but never read: " + record);
                }
            }
        }
    }

    /** Returns a record value: the id, followed by padding. */
    static byte[] value(long id, int length) {
        ByteBuffer value = ByteBuffer.allocate(Math.max(Long.BYTES, length));
        value.putLong(id);
        while (value.hasRemaining()) {
            value.put((byte) (id + value.position()));
        }
        return value.array();
    }

    static long idOf(byte[] value) {
        return ByteBuffer.wrap(value).getLong();
    }

    static byte[] key(long id) {
        return Long.toString(id).getBytes(StandardCharsets.US_ASCII);
    }
}
