package io.tidemark.wire;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jetbrains.annotations.ApiStatus;

/**
 * What only a replica's broker knows about a range of its offsets. Each notice is a counter in the DescribeBroker
 * reply, named {@code KIND:TOPIC:PARTITION:FROM}, whose value is the end of the range.
 */
@ApiStatus.Internal
public record ReplicaNotice(Kind kind, int broker, String topic, int partition, long fromOffset, long toOffset) {
    /** A reply has at most this many notices of each kind. */
    public static final int COUNT_MAX = 500;

    private static final Pattern COUNTER = Pattern.compile("(CORRUPT|FAILED|EVICTED):([^:]+):(\\d{1,9}):(\\d{1,18})");

    /** The names are part of the wire protocol. */
    public enum Kind {
        /** The log stays in use although it is corrupt. The range goes from its start to the end of the corruption. */
        CORRUPT,
        /** The log is offline because it is corrupt, and the ISR has no other member. The range is empty. */
        FAILED,
        /** The replica is the preferred leader, and does not lead because it has evicted the range (R36). */
        EVICTED
    }

    /** Returns the notices of one kind among a broker's counters. */
    public static List<ReplicaNotice> decode(Kind kind, int broker, Map<String, Long> counters) {
        List<ReplicaNotice> notices = new ArrayList<>();
        counters.forEach((name, toOffset) -> {
            Matcher fields = COUNTER.matcher(name);
            if (fields.matches() && fields.group(1).equals(kind.name())) {
                int partition = Integer.parseInt(fields.group(3));
                long fromOffset = Long.parseLong(fields.group(4));
                notices.add(new ReplicaNotice(kind, broker, fields.group(2), partition, fromOffset, toOffset));
            }
        });
        return notices;
    }

    /** Returns the notices of corrupt logs, whether they are in use or not. */
    public static List<ReplicaNotice> corruptLogs(int broker, Map<String, Long> counters) {
        List<ReplicaNotice> notices = decode(Kind.FAILED, broker, counters);
        notices.addAll(decode(Kind.CORRUPT, broker, counters));
        return notices;
    }

    public static boolean isNotice(String counterName) {
        return COUNTER.matcher(counterName).matches();
    }

    public void addTo(Map<String, Long> counters) {
        counters.put(kind + ":" + topic + ":" + partition + ":" + fromOffset, toOffset);
    }

    /** Returns the partition's name, as in {@code orders-0}. */
    public String name() {
        return topic + "-" + partition;
    }
}
