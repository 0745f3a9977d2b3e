package io.tidemark.jmh.compare;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A line of the comparison: Tidemark's figure, then the one that it is compared with, if any. */
record Row(Heading heading, List<Figure> figures) {
    /** How the figures give the value that the target refers to. */
    enum Kind {
        /** Tidemark's rate, divided by the peer's; higher is better. */
        RATE,
        /** The peer's time or memory, divided by Tidemark's; higher is better. */
        TIME
    }

    /** What is stored with the samples. {@code aim} is the target, under its name in the JSON output. */
    record Heading(
            String id,
            String section,
            String title,
            String unit,
            Kind kind,
            @Nullable Double aim) {}

    /** One metric of a source. */
    record Figure(String label, Source source, String metric) {}
}
