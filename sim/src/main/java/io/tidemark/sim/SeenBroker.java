package io.tidemark.sim;

import java.util.Map;

/**
 * A broker registration, as parsed by the oracle.
 *
 * @param incarnation the current incarnation
 * @param intactSince the oldest incarnation since which no data was lost
 * @param storedSince the oldest incarnation since which no flushed data was lost
 * @param running whether the broker may take roles
 */
record SeenBroker(long incarnation, long intactSince, long storedSince, boolean running) {
    static SeenBroker parse(String json) {
        Map<String, Object> object = Json.object(json);
        return new SeenBroker(
                Json.number(object, "incarnation"),
                Json.number(object, "intactSince"),
                Json.number(object, "storedSince"),
                Json.text(object, "status").equals("RUNNING"));
    }

    /** Returns {@code intactSince} or {@code storedSince}, depending on the partition's durability. */
    long keptSince(SeenRecord record) {
        return record.fsynced() ? storedSince : intactSince;
    }

    /** Returns whether this is the same incarnation, now shutting down. */
    boolean isDepartureOf(SeenBroker before) {
        return before.running
                && equals(new SeenBroker(before.incarnation, before.intactSince, before.storedSince, false));
    }
}
