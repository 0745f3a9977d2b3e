package io.tidemark.kafkatests;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.coordination.fixture.Processes;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.Consumer;

/** Launches one of Kafka's verifiable clients, and reads the JSON events that it prints. */
final class VerifiableClient {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Path events;
    private long position;

    VerifiableClient(Path events) throws IOException {
        this.events = Files.createFile(events);
    }

    /** Takes the event file, a main class and its arguments. Keeps events apart from logs, and ends with the test. */
    public static void main(String[] arguments) throws Exception {
        Processes.watchParent(System.in, () -> System.exit(0));
        System.setOut(new PrintStream(new FileOutputStream(arguments[0]), true, UTF_8));
        Object rest = Arrays.copyOfRange(arguments, 2, arguments.length);
        Class.forName(arguments[1]).getMethod("main", String[].class).invoke(null, rest);
    }

    /** Passes on the complete lines that were written since the last call. */
    void readEvents(Consumer<JsonNode> handler) {
        try (InputStream in = Files.newInputStream(events)) {
            in.skipNBytes(position);
            byte[] bytes = in.readAllBytes();
            int start = 0;
            for (int i = 0; i < bytes.length; i++) {
                if (bytes[i] == '\n') {
                    handler.accept(JSON.readTree(bytes, start, i - start));
                    start = i + 1;
                }
            }
            position += start;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
