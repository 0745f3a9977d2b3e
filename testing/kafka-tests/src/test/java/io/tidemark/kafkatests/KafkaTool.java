package io.tidemark.kafkatests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.utils.internals.Exit;

/** The main method of one of Kafka's scripts. */
@FunctionalInterface
interface KafkaTool {
    void call(String[] arguments) throws Exception;

    /** Runs the tool in this JVM and returns its output, with each run of white space as one space. */
    default String run(int expectedCode, String... arguments) {
        String line = String.join(" ", arguments);
        PrintStream original = System.out;
        PrintStream originalErrors = System.err;
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        AtomicInteger exitCode = new AtomicInteger();
        Exit.setExitProcedure((code, message) -> exitCode.accumulateAndGet(code, Math::max));
        System.setOut(new PrintStream(output, true, UTF_8));
        System.setErr(System.out);
        try {
            call(arguments);
        } catch (Exception e) {
            throw new AssertionError(line + ": " + output.toString(UTF_8), e);
        } finally {
            System.setOut(original);
            System.setErr(originalErrors);
            Exit.resetExitProcedure();
        }
        assertEquals(expectedCode, exitCode.get(), () -> line + ": " + output.toString(UTF_8));
        return output.toString(UTF_8).replaceAll("\\s+", " ");
    }
}
