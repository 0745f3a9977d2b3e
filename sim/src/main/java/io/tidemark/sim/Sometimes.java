package io.tidemark.sim;

import java.util.Map;
import java.util.TreeMap;

/** Rare states, and how often they were reached: what was never reached was not tested. */
final class Sometimes {
    /** The states that runs should reach. */
    static final String[] WANTED = {
        "a part of what was not forced was left",
        "ack after a leader change",
        "agent stood still alone",
        "another call of the disk failed",
        "answer to a write lost",
        "batch damaged on its way",
        "batch sent in process",
        "broker crashed at a call of its disk",
        "broker killed",
        "broker of a later version",
        "broker paused beyond its session",
        "broker paused for long",
        "broker started at another address",
        "broker stopped cleanly",
        "calls refused by the service",
        "client killed",
        "clock of a machine jumped",
        "committed records lost, as the record says",
        "connection reset",
        "consumer read slowly",
        "consumer told of lost records",
        "consumer went back",
        "controller changed",
        "coordination answer lost",
        "coordination lost by all",
        "coordination lost by one",
        "coordination request applied late",
        "coordination request lost",
        "derived files damaged",
        "disk full",
        "disk not writable for a while",
        "disk replaced by an empty one",
        "eligible leader elected",
        "eligible leader replica kept",
        "embedded client met a full ring",
        "folder of another broker refused",
        "folder replaced by an older copy",
        "ISR below its minimum",
        "ISR grew",
        "ISR shrank",
        "leader changed",
        "leader elected after a power failure, by what it had forced",
        "leader moved away",
        "leader restarted and elected again",
        "many partitions",
        "minimum of the ISR changed",
        "monotonic clock far too fast or slow",
        "move cancelled",
        "name of a machine led to another one",
        "name of a machine not resolved",
        "name taken for another one by a disk",
        "network cut again and again",
        "network cut both ways",
        "network cut one way",
        "network slow",
        "outcome unknown to a producer",
        "page behind a mapping lost",
        "partitions added",
        "path cut around a corner",
        "power failed",
        "power failed everywhere at once",
        "power failure lost records",
        "record refused for want of replicas",
        "records given up for a leader",
        "records with strange times",
        "refused in the name of a live broker",
        "replicas moved",
        "request of another epoch",
        "restarted within its session",
        "session expired by the service",
        "sessions live longer than their time",
        "several paths cut again and again",
        "store edited by hand",
        "stored batch changed by itself",
        "topic created again",
        "topic deleted",
        "truncation",
        "watch resynchronized",
        "write failed",
    };

    /** What takes an order of events that seeds hardly ever draw: a story of SimEpochScenarioTest reaches it. */
    static final String TWO_EPOCHS_CUT = "truncation over two epochs";

    /** Runs keep everything, so that all can be compared at their end; a story of DiskScenarios has retention. */
    static final String DELETED_BY_RETENTION = "records deleted by retention";

    private final Map<String, Integer> counts = new TreeMap<>();

    void reached(String state) {
        counts.merge(state, 1, Integer::sum);
    }

    Map<String, Integer> counts() {
        return counts;
    }

    void addTo(Map<String, Integer> sums) {
        counts.forEach((state, count) -> sums.merge(state, count, Integer::sum));
    }
}
