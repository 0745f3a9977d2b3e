package io.tidemark.sim;

import static org.junit.jupiter.api.Assertions.assertNull;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class RetentionRulesTest {
    // D-15: a leader appends and is killed between two checks. The record expires before the next election.
    @Test
    void shouldAgeARecordThatWasAppendedJustBeforeACrash() {
        assertNull(SimRun.of(3371438468L, false).run().violation(), "seed=3371438468");
    }
}
