package io.tidemark.coordination.etcd;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The key ranges that must be empty for a transaction, merged to fit etcd's limit of 128 conditions (each create needs
 * several). Adjacent ranges are merged across gaps with no known key. If a gap turns out to contain one, {@link #learn}
 * records it and other gaps are chosen. Not thread-safe.
 */
final class EmptyRanges {
    private static final Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();

    private final List<KeyRange> exact;
    private final TreeSet<ByteString> known = new TreeSet<>(ORDER);

    /** The ranges must not overlap. */
    EmptyRanges(Set<KeyRange> ranges) {
        exact = new ArrayList<>(ranges);
        exact.sort(Comparator.comparing(KeyRange::from, ORDER));
    }

    void learn(Set<ByteString> keys) {
        known.addAll(keys);
    }

    /** Returns the merged ranges, which exceed {@code most} if known keys prevent further merging. */
    List<KeyRange> atMost(int most) {
        Set<Integer> joined = gapsToClose(exact.size() - most);
        List<KeyRange> ranges = new ArrayList<>();
        for (int i = 0; i < exact.size(); i++) {
            KeyRange range = exact.get(i);
            if (joined.contains(i)) {
                KeyRange left = ranges.remove(ranges.size() - 1);
                ranges.add(new KeyRange(left.from(), range.to()));
            } else {
                ranges.add(range);
            }
        }
        return ranges;
    }

    /**
     * Returns the indices of the ranges to merge with their predecessors. Narrow gaps are the likeliest to be empty.
     */
    private Set<Integer> gapsToClose(int count) {
        Set<Integer> closed = new HashSet<>();
        if (count <= 0) {
            return closed;
        }
        List<Integer> candidates = new ArrayList<>();
        for (int i = 1; i < exact.size(); i++) {
            ByteString inGap = known.ceiling(exact.get(i - 1).to());
            if (inGap == null || ORDER.compare(inGap, exact.get(i).from()) >= 0) {
                candidates.add(i);
            }
        }
        candidates.sort(Comparator.comparingInt(this::sharedBytes).reversed());
        closed.addAll(candidates.subList(0, Math.min(count, candidates.size())));
        return closed;
    }

    /** Returns the length of the prefix shared with the previous range. A longer prefix means a narrower gap. */
    private int sharedBytes(int index) {
        ByteString left = exact.get(index - 1).from();
        ByteString right = exact.get(index).from();
        int shared = 0;
        while (shared < Math.min(left.size(), right.size()) && left.byteAt(shared) == right.byteAt(shared)) {
            shared++;
        }
        return shared;
    }

    /** Returns whether this is an original range rather than a merged one. */
    boolean isExact(KeyRange range) {
        return exact.contains(range);
    }
}
