package io.tidemark.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.coordination.Await;
import io.tidemark.tools.system.Terminal;
import io.tidemark.tools.system.Worker;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BrokerCommandTest {
    @Test
    void shouldWaitLongerThanTheCloseTimeoutAfterASignal() {
        assertEquals(Duration.ofSeconds(30), BrokerCommand.grace(Duration.ofMillis(100)));
        assertEquals(Duration.ofMinutes(6), BrokerCommand.grace(Duration.ofMinutes(2)));
    }

    @Test
    void shouldPrintASecondLineWhenItHasCaughtUp(@TempDir Path data) throws IOException {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PipedOutputStream parent = new PipedOutputStream();
        Terminal terminal = new Terminal(
                new PipedInputStream(parent),
                new PrintStream(output, true, UTF_8),
                System.err,
                false,
                /* isPiped= */ false);
        try (Worker worker = Worker.named("broker-command")) {
            var run = worker.prepare(() -> Tidemark.run(
                    terminal, "broker", "--id=1", "--coordination=local:", "--data=" + data, "--exit-with-parent"));
            try (parent) {
                run.start();
                Await.until(
                        () -> output.toString(UTF_8),
                        () -> output.toString(UTF_8).contains("caught-up broker=1"));
            }
            assertEquals(0, run.await(Await.DEADLINE));
        }

        assertEquals(
                List.of("ready", "caught-up", "closed"),
                output.toString(UTF_8)
                        .lines()
                        .map(line -> line.split(" ", -1)[0])
                        .toList());
    }
}
