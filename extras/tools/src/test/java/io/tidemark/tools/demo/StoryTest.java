package io.tidemark.tools.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.tools.system.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class StoryTest {
    @Test
    void shouldNameTheRolesOfAKilledBroker() {
        assertEquals("broker 2 (follower of partition 0)", Story.victim(2, true, List.of(), false));
        assertEquals(
                "broker 1 (leader of partitions 0 and 2, controller)", Story.victim(1, false, List.of(0, 2), true));
    }

    @Test
    void shouldSayWhoTookOverAndWhen() {
        assertEquals(
                "within 1,200 ms of the kill, broker 2 took over partitions 0 and 2 and broker 3 took over partition 1",
                Story.failover(Map.of(0, 2, 1, 3, 2, 2), 1200, OptionalInt.empty()));
        assertEquals(
                "within 80 ms of the kill, the leaders continued without it; broker 3 is the controller",
                Story.failover(Map.of(), 80, OptionalInt.of(3)));
    }

    @Test
    void shouldReplaceTheProgressLineOnlyOnATerminal() {
        String progress = "read         5 of 10 records so far";
        assertEquals(progress + "\nkilled       it\n", printed(false));
        assertEquals(progress + "\r" + " ".repeat(progress.length()) + "\rkilled       it\n", printed(true));
    }

    private static String printed(boolean isInteractive) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintStream err = new PrintStream(bytes, true, UTF_8);
        ProgressPrinter printer = new ProgressPrinter(
                new Terminal(InputStream.nullInputStream(), err, err, isInteractive, /* isPiped= */ false));
        printer.progress("read", 0, 10);
        printer.progress("read", 5, 10);
        printer.step("killed", "it");
        return bytes.toString(UTF_8).replace(System.lineSeparator(), "\n");
    }
}
