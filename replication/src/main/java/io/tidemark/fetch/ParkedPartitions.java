package io.tidemark.fetch;

import java.util.ArrayList;

/**
 * The partitions that may have parked reads, by the time at which the first of them may expire. A partition stays when
 * its reads get records, so a busy one costs nothing until that time. Owned by the progress stage.
 *
 * <p>This is a binary heap in which each partition knows its place, so that its time can be lowered.
 */
final class ParkedPartitions {
    static final int ABSENT = -1;

    private final ArrayList<ServedPartition> heap = new ArrayList<>();

    int size() {
        return heap.size();
    }

    /** Returns a partition, in no particular order. */
    ServedPartition get(int index) {
        return heap.get(index);
    }

    /** Returns the earliest time, or {@link Long#MAX_VALUE}. */
    long dueNs() {
        return heap.isEmpty() ? Long.MAX_VALUE : heap.get(0).parkedDueNs;
    }

    /** Adds the partition, or lowers its time. */
    void add(ServedPartition partition, long dueNs) {
        int index = partition.parkedIndex;
        if (index == ABSENT) {
            index = heap.size();
            heap.add(partition);
        } else if (partition.parkedDueNs <= dueNs) {
            return;
        }
        partition.parkedDueNs = dueNs;
        while (index > 0 && heap.get((index - 1) / 2).parkedDueNs > dueNs) {
            place(heap.get((index - 1) / 2), index);
            index = (index - 1) / 2;
        }
        place(partition, index);
    }

    /** Removes the partition with the earliest time, which is {@code get(0)}. */
    void removeFirst() {
        heap.get(0).parkedIndex = ABSENT;
        ServedPartition last = heap.remove(heap.size() - 1);
        if (heap.isEmpty()) {
            return;
        }
        int index = 0;
        for (int child = 1; child < heap.size(); child = 2 * index + 1) {
            if (child + 1 < heap.size() && heap.get(child + 1).parkedDueNs < heap.get(child).parkedDueNs) {
                child++;
            }
            if (last.parkedDueNs <= heap.get(child).parkedDueNs) {
                break;
            }
            place(heap.get(child), index);
            index = child;
        }
        place(last, index);
    }

    void clear() {
        for (int i = 0; i < heap.size(); i++) {
            heap.get(i).parkedIndex = ABSENT;
        }
        heap.clear();
    }

    private void place(ServedPartition partition, int index) {
        heap.set(index, partition);
        partition.parkedIndex = index;
    }
}
