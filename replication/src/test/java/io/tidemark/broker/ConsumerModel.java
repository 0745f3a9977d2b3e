package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** The records of a topic, and which of them a group is still owed. Each record has a unique id. */
final class ConsumerModel {
    /** For each partition, the ids by offset. Deleted and compacted records stay in the list. */
    private final List<List<Long>> logs = new ArrayList<>();

    private final Set<Long> owed = new HashSet<>();
    private final Set<Long> deleted = new HashSet<>();
    private long nextId;

    int partitions() {
        return logs.size();
    }

    int end(int partition) {
        return logs.get(partition).size();
    }

    void addPartition() {
        logs.add(new ArrayList<>());
    }

    long nextId() {
        return nextId;
    }

    /** Returns the id of a new record. */
    long append(int partition) {
        logs.get(partition).add(nextId);
        owed.add(nextId);
        return nextId++;
    }

    void truncate(int partition, int end) {
        List<Long> lost = logs.get(partition).subList(end, end(partition));
        lost.forEach(owed::remove);
        lost.clear();
    }

    /** Marks a record that compaction may remove without an error. */
    void supersede(long id) {
        deleted.add(id);
        owed.remove(id);
    }

    /** Deleted records stay owed until {@link #excuseDeleted}. */
    void deleteBefore(int partition, int offset) {
        deleted.addAll(logs.get(partition).subList(0, offset));
    }

    void excuseDeleted(int partition) {
        logs.get(partition).stream().filter(deleted::contains).forEach(owed::remove);
    }

    void excuseAll() {
        owed.clear();
    }

    /** Owes every remaining record of a partition again. */
    void rewind(int partition) {
        owed.addAll(logs.get(partition));
        excuseDeleted(partition);
    }

    /** Fails if the delivery skips a record. A record that was fetched before its log was replaced proves nothing. */
    void onDelivered(int partition, int offset, long id) {
        List<Long> log = logs.get(partition);
        if (offset < log.size() && log.get(offset) == id) {
            assertEquals(List.of(), owedBefore(partition, offset), "skipped offsets: partition=" + partition);
            owed.remove(id);
        }
    }

    private List<Integer> owedBefore(int partition, int end) {
        return IntStream.range(0, end)
                .filter(offset -> owed.contains(logs.get(partition).get(offset)))
                .boxed()
                .toList();
    }

    boolean isSettled() {
        return owed.isEmpty();
    }
}
