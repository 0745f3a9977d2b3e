package io.tidemark.tools.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testing.MemoryDisk;
import io.tidemark.tools.MeasuredMain;
import io.tidemark.tools.system.ChildProcess;
import io.tidemark.tools.system.ChildProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts a broker and {@link LoadMain} with 128 MiB each, and prints the figures of each load. The property {@code
 * tidemark.memory.factor} multiplies the sizes. {@code tidemark.memory.loads} is a regular expression for the loads.
 */
@Tag("slow")
@Order(1)
class BoundedMemoryTest {
    private static final int FACTOR = Integer.getInteger("tidemark.memory.factor", 1);
    /** The loads that run without {@code --long}: some for each port of the broker, and those for the client. */
    private static final String SAMPLE = "connections-native|requests-kafka|reads-kafka|producers|prefetch|senders";

    private static final String LOADS =
            System.getProperty("tidemark.memory.loads", Boolean.getBoolean("tidemark.long") ? ".*" : SAMPLE);
    private static final Duration TIMEOUT = Duration.ofMinutes(9);

    /** The processor count gives every machine the same collector and one lane. */
    private static final List<String> JVM_OPTIONS =
            List.of("-Xmx128m", "-XX:ActiveProcessorCount=2", "-XX:+ExitOnOutOfMemoryError", "-XX:-UsePerfData");

    private final ChildProcesses children = new ChildProcesses();

    /** The loads create and delete thousands of logs, which takes minutes on a disk. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS, factory = MemoryDisk.class)
    Path directory = Path.of("");

    @AfterEach
    void killProcesses() {
        children.destroy();
    }

    @Test
    @Timeout(600)
    void shouldServeABystanderWhileEachLoadExceedsItsLimit() throws IOException {
        String command = "broker --id 1 --coordination local: --kafka-port 0 --http 127.0.0.1:0 --exit-with-parent";
        ChildProcess broker = start("broker", MeasuredMain.class, command, "--data", directory + "/data");
        String ready = broker.awaitLine("ready ", TIMEOUT);
        ChildProcess client =
                start("client", LoadMain.class, FACTOR + " " + broker.pid(), directory + "/broker", ready, LOADS);

        boolean hasEnded = client.awaitEnd(TIMEOUT);
        String output = Files.readString(directory.resolve("client.log"));
        System.out.println("BoundedMemoryTest: factor=" + FACTOR + System.lineSeparator() + output);

        assertEquals(List.of(), errorsOf("broker"), broker::tail);
        assertEquals(List.of(), errorsOf("client"), client::tail);
        assertTrue(broker.isAlive(), broker::tail);
        assertTrue(hasEnded && output.lines().anyMatch(LoadMain.PASSED::equals), () -> withoutFrames(output));
    }

    /** The first argument of each process is the directory in which it reports its resource usage. */
    private ChildProcess start(String name, Class<?> mainClass, String words, String... more) throws IOException {
        List<String> arguments = new ArrayList<>();
        arguments.add(Files.createDirectory(directory.resolve(name)).toString());
        arguments.addAll(List.of(words.split(" ")));
        arguments.addAll(List.of(more));
        var command =
                new ChildProcess.Command(name, mainClass, JVM_OPTIONS, arguments, directory.resolve(name + ".log"));
        return children.start(name, () -> ChildProcess.start(command));
    }

    /** A lack of direct memory does not end the JVM, so only the log shows it. */
    private List<String> errorsOf(String name) throws IOException {
        try (Stream<String> lines = Files.lines(directory.resolve(name + ".log"))) {
            return lines.filter(line -> line.contains("MemoryError") || line.contains(" ERROR "))
                    .limit(5)
                    .toList();
        }
    }

    /** The end of a stack trace would hide the messages. */
    private static String withoutFrames(String output) {
        return output.replaceAll("(?m)^\tat .*\\R", "");
    }
}
