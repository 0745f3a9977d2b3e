package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Fails over many partitions at once between broker processes. */
@Timeout(300)
@Tag("slow")
class DrillTest {
    // C-08: leadership moves long before a dead broker's session expires, even if it was the controller, with a number
    // of coordination requests proportional to the changes.
    @Test
    @Tag("long")
    void shouldMoveThePartitionsOfADeadBrokerInOnePass() {
        int partitions = Boolean.getBoolean("tidemark.long") ? 1000 : 330;

        CommandRun run = CommandRun.of(
                "drill", "--partitions=" + partitions, "--kills", "2", "--session-ttl", "240", "--limit-ms", "120000");

        assertEquals(0, run.exitCode(), run.describe());
        assertTrue(run.out().contains("coordination=within "), run.describe());
        // A third of the partitions, without the last digit.
        assertTrue(run.out().contains("leader=controller kills=1 partitionsMax=" + partitions / 30), run.describe());
    }
}
