package io.tidemark.broker.internal;

import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metrics.Metric;
import io.tidemark.metrics.internal.MetricName;
import io.tidemark.wire.GroupsTopic;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.RandomAccess;
import java.util.Set;

/**
 * A snapshot followed by the series of consumer groups. There can be hundreds of thousands of those, so each is created
 * when it is read. Immutable.
 */
public final class GroupSeries extends AbstractList<Metric> implements RandomAccess {
    private static final long METRIC_BYTES = 200;

    /** Adjacent series of one name and group. Without offsets, it is the one series of the group's members. */
    private record Run(MetricName name, ClusterSample.Group group, List<ClusterSample.Offset> offsets) {}

    private final List<Metric> others;
    private final long sampleBytes;
    private final List<Run> runs = new ArrayList<>();
    /** The index of each run's first series, and then the size. */
    private final int[] starts;

    /**
     * Leaves out what is outdated in the sample, which may be older than a change of coordinator or a topic's deletion.
     *
     * @param coordinated the partitions of the groups topic that the broker leads
     */
    GroupSeries(List<Metric> others, ClusterSample sample, ClusterImage image, Set<Integer> coordinated) {
        this.others = others;
        sampleBytes = sample.heapBytes();
        List<Run> committed = new ArrayList<>();
        List<Run> lags = new ArrayList<>();
        for (ClusterSample.Group group : sample.groups()) {
            if (coordinated.contains(GroupsTopic.partitionOf(group.id()))) {
                List<ClusterSample.Offset> current = SampledOffsets.filter(
                        group.offsets(),
                        offset -> image.partition(offset.partition()).isPresent());
                runs.add(new Run(MetricName.GROUP_MEMBERS, group, List.of()));
                committed.add(new Run(
                        MetricName.GROUP_COMMITTED_OFFSET,
                        group,
                        SampledOffsets.filter(current, offset -> offset.committed() != ClusterSample.UNKNOWN)));
                lags.add(new Run(
                        MetricName.GROUP_LAG_RECORDS,
                        group,
                        SampledOffsets.filter(current, offset -> offset.lag() != ClusterSample.UNKNOWN)));
            }
        }
        committed.addAll(lags);
        committed.stream().filter(run -> !run.offsets.isEmpty()).forEach(runs::add);
        starts = new int[runs.size() + 1];
        starts[0] = others.size();
        for (int i = 0; i < runs.size(); i++) {
            starts[i + 1] = starts[i] + Math.max(1, runs.get(i).offsets.size());
        }
    }

    /** Estimates the memory that a snapshot holds. */
    public static long heapBytes(List<Metric> snapshot) {
        return snapshot instanceof GroupSeries series
                ? series.others.size() * METRIC_BYTES + series.sampleBytes
                : snapshot.size() * METRIC_BYTES;
    }

    @Override
    public Metric get(int index) {
        if (Objects.checkIndex(index, size()) < others.size()) {
            return others.get(index);
        }
        int found = Arrays.binarySearch(starts, index);
        int number = found >= 0 ? found : -found - 2;
        Run run = runs.get(number);
        String group = run.group.id();
        if (run.name == MetricName.GROUP_MEMBERS) {
            return metric(run.name, Map.of("group", group), run.group.members());
        }
        ClusterSample.Offset offset = run.offsets.get(index - starts[number]);
        String partition = Integer.toString(offset.partition().partition());
        return metric(
                run.name,
                Map.of("group", group, "topic", offset.topic(), "partition", partition),
                run.name == MetricName.GROUP_LAG_RECORDS ? offset.lag() : offset.committed());
    }

    private static Metric metric(MetricName name, Map<String, String> labels, long value) {
        return new Metric(name.key(), name.help(), name.type(), labels, value, null);
    }

    @Override
    public int size() {
        return starts[runs.size()];
    }
}
