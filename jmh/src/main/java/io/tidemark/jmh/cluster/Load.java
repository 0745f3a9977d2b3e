package io.tidemark.jmh.cluster;

import java.util.Locale;
import java.util.SplittableRandom;

/** The load that one thread sends to a new topic. The text form is {@code PACE:VALUE_BYTES:PARTITIONS:OPTION}. */
public record Load(Pace pace, int valueBytes, int partitions, Option option) {
    /** When the next record is sent. */
    public enum Pace {
        /** As soon as the client accepts it. */
        THROUGHPUT,
        /** When the previous one is acknowledged. */
        ONE_IN_FLIGHT,
        /** On a schedule that does not depend on acknowledgements. */
        FIXED_RATE
    }

    /** A change to the cluster's configuration. */
    public enum Option {
        NONE,
        /** Tidemark and JRaft: replicas fsync before they acknowledge. */
        FSYNC,
        /** Aeron: idle threads yield and never park. */
        YIELD
    }

    public Load {
        if (pace == Pace.FIXED_RATE && partitions != 1) {
            throw new IllegalArgumentException("a fixed rate needs the ordered acknowledgements of one partition");
        }
    }

    static Load parse(String text) {
        String[] parts = text.toUpperCase(Locale.ROOT).split(":", -1);
        if (parts.length != 4) {
            throw new IllegalArgumentException("expected PACE:VALUE_BYTES:PARTITIONS:OPTION: load=" + text);
        }
        return new Load(
                Pace.valueOf(parts[0]),
                Integer.parseInt(parts[1]),
                Integer.parseInt(parts[2]),
                Option.valueOf(parts[3]));
    }

    byte[] newValue() {
        byte[] value = new byte[valueBytes];
        new SplittableRandom(1).nextBytes(value);
        return value;
    }

    @Override
    public String toString() {
        return (pace + ":" + valueBytes + ":" + partitions + ":" + option).toLowerCase(Locale.ROOT);
    }
}
