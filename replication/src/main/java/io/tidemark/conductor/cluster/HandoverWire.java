package io.tidemark.conductor.cluster;

import io.tidemark.metadata.image.LogEnd;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Successors;
import java.util.List;

/**
 * Carries the request to prepare a handover (R14a) and its reply in UpdateStates. The request is a value of {@code
 * asksLogEnd}. The reply has one entry of {@code logEnds} per successor, whose
 * {@code endOffset} is its broker id, or a single entry with -1 if there is none yet.
 */
public final class HandoverWire {
    /** As {@code asksLogEnd}, asks the leader of the state that is sent for its successors. */
    public static final short ASKS_SUCCESSORS = 2;

    /** As {@code lastEpoch}, marks an entry of the reply to that request. */
    private static final int SUCCESSOR = -3;

    private static final int NO_BROKER = -1;

    private HandoverWire() {}

    public static List<LogEnd> encode(Successors successors) {
        List<Integer> brokers = successors.brokers().isEmpty() ? List.of(NO_BROKER) : successors.brokers();
        return brokers.stream().map(broker -> new LogEnd(SUCCESSOR, broker)).toList();
    }

    static boolean isSuccessor(LogEnd entry) {
        return entry.lastEpoch() == SUCCESSOR;
    }

    static Successors decode(PartitionState asked, List<LogEnd> entries) {
        return new Successors(
                asked.partitionEpoch(),
                entries.stream()
                        .map(entry -> (int) entry.offset())
                        .filter(broker -> broker != NO_BROKER)
                        .toList());
    }
}
