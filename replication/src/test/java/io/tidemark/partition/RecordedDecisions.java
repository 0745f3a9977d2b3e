package io.tidemark.partition;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Remembers what a leader decided. */
final class RecordedDecisions implements LeaderDecisions {
    final List<PartitionState> proposals = new ArrayList<>();
    final List<Long> highWatermarks = new ArrayList<>();
    Map<Integer, String> shrinkReasons = Map.of();
    boolean isFrozen;
    boolean isEmbedded;

    @Override
    public boolean isStoreEmbedded() {
        return isEmbedded;
    }

    @Override
    public boolean isIsrFrozen() {
        return isFrozen;
    }

    @Override
    public void proposeIsr(PartitionState proposed, Map<Integer, String> shrinkReasons) {
        proposals.add(proposed);
        this.shrinkReasons = shrinkReasons;
    }

    @Override
    public void highWatermarkAdvanced(long highWatermark) {
        highWatermarks.add(highWatermark);
    }

    PartitionState last() {
        return proposals.get(proposals.size() - 1);
    }
}
