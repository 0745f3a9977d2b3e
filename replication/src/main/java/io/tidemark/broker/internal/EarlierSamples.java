package io.tidemark.broker.internal;

import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What the next sample is compared with: the last one, and the offsets that groups had when their last member left.
 * A topic in which a group has never committed leaves the samples with that member, and a consumer that keeps failing
 * at its first record must get stuck too. Sampler's thread only.
 */
final class EarlierSamples {
    static final int DEPARTED_OFFSETS_MAX = 4096;

    /** Twice the longest pause that Kubernetes makes before a restart. */
    static final long KEPT_MS = 600_000;

    private record Departure(long timeMs, List<ClusterSample.Offset> offsets) {}

    /** Oldest first. */
    private final Map<String, Departure> departures = new LinkedHashMap<>();

    private ClusterSample last = ClusterSample.NONE;

    long lastTimeMs() {
        return last.timeMs();
    }

    /** Returns the offsets by group. Of two for a partition, the second is the newer. */
    Map<String, List<ClusterSample.Offset>> offsets() {
        Map<String, List<ClusterSample.Offset>> offsets = new HashMap<>();
        last.groups().forEach(group -> offsets.put(group.id(), group.offsets()));
        departures.forEach((id, departure) -> offsets.merge(
                id,
                departure.offsets,
                (later, earlier) ->
                        Stream.concat(earlier.stream(), later.stream()).toList()));
        return offsets;
    }

    void add(ClusterSample next) {
        reading(last).forEach(group -> departures.put(group.id(), new Departure(next.timeMs(), group.offsets())));
        reading(next).forEach(group -> departures.remove(group.id()));
        last = next;
        departures.values().removeIf(departure -> next.timeMs() - departure.timeMs > KEPT_MS);
        long kept = departures.values().stream()
                .mapToLong(departure -> departure.offsets.size())
                .sum();
        for (Iterator<Departure> oldest = departures.values().iterator();
                kept > DEPARTED_OFFSETS_MAX;
                oldest.remove()) {
            kept -= oldest.next().offsets.size();
        }
    }

    private static Stream<ClusterSample.Group> reading(ClusterSample sample) {
        return sample.groups().stream()
                .filter(group -> group.members() > 0 && !group.offsets().isEmpty());
    }
}
