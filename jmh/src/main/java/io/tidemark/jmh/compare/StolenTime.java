package io.tidemark.jmh.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** The CPU time of all cores since the machine started, and the part that a hypervisor gave to other machines. */
record StolenTime(long stolenTicks, long allTicks) {
    /** Steal is the eighth time. The later ones, for guests, are included in the first two. */
    private static final int TIMES = 8;

    static StolenTime now() throws IOException {
        return parse(Files.readAllLines(Path.of("/proc/stat")).get(0));
    }

    static StolenTime parse(String line) {
        long[] ticks = Stream.of(line.split(" +"))
                .skip(1)
                .limit(TIMES)
                .mapToLong(Long::parseLong)
                .toArray();
        return new StolenTime(ticks[TIMES - 1], LongStream.of(ticks).sum());
    }

    long percentSince(StolenTime earlier) {
        return Math.round(100.0 * (stolenTicks - earlier.stolenTicks) / Math.max(1, allTicks - earlier.allTicks));
    }
}
