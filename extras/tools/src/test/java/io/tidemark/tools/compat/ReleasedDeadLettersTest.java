package io.tidemark.tools.compat;

import static io.tidemark.tools.compat.ReleasedFiles.assertContainsInOrder;
import static io.tidemark.tools.compat.SampleDeadLetters.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.broker.Broker;
import io.tidemark.client.Listener;
import io.tidemark.coordination.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The dead letters of {@link SampleDeadLetters}, as a release wrote them, are listed and sent back. */
@Tag("slow")
@Timeout(180)
class ReleasedDeadLettersTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(from = "FIFTH")
    void shouldListEveryDeadLetterAndResendItToItsListener(ReleasedFiles release) throws IOException {
        release.extract("dead-letters", directory);
        List<String> failed = expected("failed.txt");
        try (Broker broker = SampleBroker.start(directory)) {
            assertKeepsFields(expected("list.txt"), run(broker, "list"), " ");
            assertKeepsFields(expected("list.json"), run(broker, "list", "--json"), "[{},]+");

            run(broker, "resend");

            assertEquals(List.of(), run(broker, "list"));
            List<String> handled = new CopyOnWriteArrayList<>();
            try (Listener listener = broker.client()
                    .listen(SampleDeadLetters.ORDERS, SampleDeadLetters.GROUP)
                    .start(message -> handled.add(SampleDeadLetters.line(message.record())))) {
                Await.until(() -> handled + " " + listener.status(), () -> handled.size() >= failed.size());
            }
            // A resend adds this header after the record's own.
            handled.replaceAll(line -> line.replaceFirst("(, )?tidemark.origin=orders [\\w ]+]$", "]"));
            // Only the order within a partition is fixed.
            handled.sort(Comparator.comparing(line -> line.substring(0, line.indexOf(' '))));
            assertEquals(failed, handled);
        }
    }

    private static void assertKeepsFields(List<String> expected, List<String> actual, String separator) {
        assertEquals(expected.size(), actual.size(), actual::toString);
        for (int i = 0; i < expected.size(); i++) {
            assertContainsInOrder(
                    List.of(expected.get(i).split(separator, 0)),
                    List.of(actual.get(i).split(separator, 0)));
        }
    }

    private List<String> expected(String name) throws IOException {
        return Files.readAllLines(directory.resolve(name));
    }
}
