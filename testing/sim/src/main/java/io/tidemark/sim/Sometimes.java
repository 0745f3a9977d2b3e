package io.tidemark.sim;

import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Counts how often runs reach rare states, as a measure of coverage. */
final class Sometimes {
    /** The states that runs should reach. */
    private static final String[] WANTED = {
        "unflushed data partly survived",
        "ack after a leader change",
        "single agent stalled",
        "other disk call failed",
        "reply to a write lost",
        "batch corrupted in transit",
        "batch sent in process",
        "broker crashed in a disk call",
        "broker killed",
        "broker of a later version",
        "broker paused beyond its session",
        "broker paused for long",
        "broker started at another address",
        "broker stopped cleanly",
        "coordination requests throttled",
        "client killed",
        "cold pages loaded",
        "fsyncs failed everywhere at once",
        "fetch size grew",
        "fetch size shrank",
        "clock of a machine jumped",
        "committed records lost in an unclean election",
        "connection reset",
        "consumer read slowly",
        "consumer notified of lost records",
        "consumer rewound",
        "controller changed",
        "coordination reply lost",
        "coordination lost by all",
        "coordination lost by one",
        "coordination request applied late",
        "coordination request lost",
        "derived files corrupted",
        "disk full",
        "disk not writable for a while",
        "disk replaced by an empty one",
        "eligible leader elected",
        "eligible leader replica kept",
        "embedded client met a full ring",
        "directory of another broker rejected",
        "directory replaced by an older copy",
        "directory replaced by an older snapshot",
        "ISR below its minimum",
        "ISR grew",
        "ISR shrank",
        "leader changed",
        RecordRules.MAJORITY_ELECTION,
        "leader elected on flushed data after a power failure",
        "leader moved away",
        "leader restarted and elected again",
        "live move aborted during its freeze",
        "live move back completed",
        "live move command killed",
        "live move completed",
        "two live move commands at once",
        "many partitions",
        "min ISR changed",
        "monotonic clock far too fast or slow",
        "move cancelled",
        "host name resolved to the wrong machine",
        "host name not resolved",
        "name collision on a case-insensitive disk",
        "network flapped",
        "network partitioned both ways",
        "network partitioned one way",
        "network slow",
        "outcome unknown to a producer",
        "mapped page inaccessible",
        "partitions added",
        "partial network partition",
        "power failed",
        "power failed everywhere at once",
        "power failure lost records",
        "read barrier after a leader change",
        "record rejected below min ISR",
        "unclean election",
        "records removed by compaction",
        "records with skewed timestamps",
        "connection to a live broker refused",
        "replicas moved",
        "request of another epoch",
        "restarted within its session",
        "session expired by the service",
        "sessions outlived their timeout",
        "several paths flapped",
        "state machine history checked",
        "state machine topics trimmed",
        "snapshot left incomplete",
        "corrupt snapshot skipped",
        "unreadable snapshot skipped",
        "new host restored a snapshot",
        "lagging host restored a snapshot",
        "command of an ended term dropped",
        "result of a command evicted",
        "store edited by hand",
        "bit rot in a stored batch",
        "topic created again",
        "topic deleted",
        "transaction aborted",
        "transactions checked",
        "producer fenced",
        "Kafka producer kept its epoch",
        "Kafka producer needed a new epoch",
        "truncation",
        "watch resynchronized",
        "write failed",
    };

    /** Seeds rarely reach this; {@link EpochScenarios} does. */
    static final String TWO_EPOCHS_CUT = "truncation over two epochs";

    /** Seeded runs keep all records for the final comparison. {@link DiskScenarios} covers retention. */
    static final String DELETED_BY_RETENTION = "records deleted by retention";

    private final Map<String, Integer> counts = new TreeMap<>();

    static Stream<String> wanted() {
        return Stream.concat(Arrays.stream(WANTED), MoveRules.wantedStates());
    }

    void reached(String state) {
        counts.merge(state, 1, Integer::sum);
    }

    Map<String, Integer> counts() {
        return counts;
    }
}
