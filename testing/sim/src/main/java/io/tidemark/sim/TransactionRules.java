package io.tidemark.sim;

import io.tidemark.client.ConsumedRecord;
import io.tidemark.log.TopicPartition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Records what producers did in each transaction, and checks what readers see against it (T-01, T-02). */
final class TransactionRules {
    private final List<Transaction> transactions = new ArrayList<>();
    private final Consumer<SimViolation> report;

    /** What the application knows. */
    enum State {
        OPEN,
        /** The commit was requested, so the records may become visible. */
        COMMITTING,
        COMMITTED,
        ABORTED
    }

    /** One transaction of an application. */
    static final class Transaction {
        final int id;
        final List<Write> writes = new ArrayList<>();
        State state = State.OPEN;

        private Transaction(int id) {
            this.id = id;
        }

        Write add(TopicPartition partition, int key) {
            Write write = new Write(this, partition, key, writes.size());
            writes.add(write);
            return write;
        }

        private boolean isVisible() {
            return state == State.COMMITTED || writes.stream().anyMatch(Write::wasRead);
        }

        @Override
        public String toString() {
            return "transaction=" + id + ", state=" + state + ", records=" + writes.size();
        }
    }

    /** One record of a transaction. */
    static final class Write {
        private static final int VALUE_BYTES = 60;

        final Transaction transaction;
        final TopicPartition partition;
        final int key;
        private final int index;
        private int reads;

        /** Negative until the send is acknowledged. */
        long offset = -1;

        private Write(Transaction transaction, TopicPartition partition, int key, int index) {
            this.transaction = transaction;
            this.partition = partition;
            this.key = key;
            this.index = index;
        }

        boolean wasRead() {
            return reads > 0;
        }

        byte[] value() {
            return ByteBuffer.allocate(VALUE_BYTES)
                    .putInt(transaction.id)
                    .putInt(index)
                    .array();
        }

        @Override
        public String toString() {
            return transaction + ", partition=" + partition + ", offset=" + offset + ", key=" + key + ", reads="
                    + reads;
        }
    }

    TransactionRules(Consumer<SimViolation> report) {
        this.report = report;
    }

    Transaction begin() {
        Transaction transaction = new Transaction(transactions.size());
        transactions.add(transaction);
        return transaction;
    }

    Write writeOf(ConsumedRecord record) {
        ByteBuffer value = ByteBuffer.wrap(Objects.requireNonNull(record.value()));
        return transactions.get(value.getInt()).writes.get(value.getInt());
    }

    /** For the one reader that follows the topics during the run. */
    void onRead(ConsumedRecord record) {
        Write write = writeOf(record);
        write.reads++;
        checkRead(write);
    }

    private void checkRead(Write write) {
        State state = write.transaction.state;
        if (write.reads > 1 || (write.reads == 1 && (state == State.OPEN || state == State.ABORTED))) {
            report.accept(new SimViolation("T-01", "a reader saw a record that it must not: " + write));
        }
    }

    /** The reader must be at the end. It may have missed records that compaction has replaced. */
    void checkAllOrNone(String compactedTopic) {
        for (Transaction transaction : transactions) {
            boolean isVisible = transaction.isVisible();
            for (Write write : transaction.writes) {
                checkRead(write);
                if (isVisible && write.reads == 0 && !write.partition.topic().equals(compactedTopic)) {
                    report.accept(new SimViolation("T-01", "a record of a committed transaction is missing: " + write));
                }
            }
        }
    }

    /** Returns the visible records of a topic. */
    List<Write> visible(String topic) {
        return transactions.stream()
                .filter(Transaction::isVisible)
                .flatMap(transaction -> transaction.writes.stream())
                .filter(write -> write.partition.topic().equals(topic))
                .toList();
    }

    /** Checks the last value of each key that a new reader finds in a compacted partition. */
    void checkLatest(String topic, Map<Integer, Write> found) {
        Map<Integer, Write> expected = new TreeMap<>();
        visible(topic).forEach(write -> expected.merge(write.key, write, (a, b) -> a.offset > b.offset ? a : b));
        for (Integer key : Stream.concat(expected.keySet().stream(), found.keySet().stream())
                .toList()) {
            if (!Objects.equals(expected.get(key), found.get(key))) {
                report.accept(new SimViolation(
                        "T-01",
                        "a key lacks its last committed value: expected=[" + expected.get(key) + "], found=["
                                + found.get(key) + "]"));
            }
        }
    }
}
