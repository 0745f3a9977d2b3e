package io.tidemark.jmh.compare;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A line of the comparison: Tidemark's figure, then the one that it is compared with, if any. */
record Row(Heading heading, List<Figure> figures) {
    /** How the figures give the value that the aim refers to. */
    enum Kind {
        /** Ours divided by the other; higher is better. */
        RATE,
        /** The other divided by ours; higher is better. */
        TIME,
        /** Ours divided by the other, or ours alone; lower is better. */
        COST
    }

    /** What is published with the samples. */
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
