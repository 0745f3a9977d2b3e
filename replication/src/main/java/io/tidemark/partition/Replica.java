package io.tidemark.partition;

/**
 * One incarnation of a broker, as a leader or a member of an ISR or ELR.
 *
 * <p>Every broker start takes a higher incarnation. An entry applies only to its own incarnation, so a restarted
 * broker's log is evaluated again.
 *
 * <p>Source: KIP-903 (broker epochs in the ISR).
 */
public record Replica(int broker, long incarnation) {
    public static final Replica NONE = new Replica(-1, -1);

    /**
     * The incarnation of an ISR or ELR entry whose log may have lost records. Brokers start at 1, so every release
     * takes it for an entry from before the broker's disk: never alive, never electable, and never complete.
     */
    public static final long LOST = 0;

    public Replica {
        boolean none = broker == -1 && incarnation == -1;
        if (!none && (broker < 0 || incarnation < 0)) {
            throw new IllegalArgumentException(
                    "broker and incarnation must not be negative: broker=" + broker + ", incarnation=" + incarnation);
        }
    }

    public boolean isNone() {
        return broker < 0;
    }

    public boolean isLost() {
        return incarnation == LOST;
    }

    @Override
    public String toString() {
        return isNone() ? "none" : broker + "@" + incarnation;
    }
}
