package io.tidemark.tools.console;

import io.tidemark.client.ProducerRecord;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The records in the input of {@code produce}. */
interface RecordInput {
    /** Returns the next record, or null at the end. A partition in it is the one that it was copied from. */
    @Nullable
    ProducerRecord next() throws IOException;

    /** Returns the number of the line on which the latest record starts. */
    long line();
}
