package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compiles every Java block of the guides. A block with imports is a source file. The others become one class per page:
 * declarations as its members, and statements as methods. They may use the names of {@link #CONTEXT} without declaring
 * them. Each block keeps its line numbers, so an error in Page_log.java names the line of log.md.
 */
final class GuideExamplesTest {
    private static final Pattern BLOCK = Pattern.compile("(?s)```java\n(.*?)```");
    private static final Pattern DECLARATION = Pattern.compile("(?:public|class|record) ");
    private static final Pattern CLASS_NAME = Pattern.compile("(?m)^(?:public )?class (\\w+)");

    private static final String IMPORTS = """
            import com.fasterxml.jackson.core.type.TypeReference;
            import com.fasterxml.jackson.databind.ObjectMapper;
            import io.tidemark.broker.*;
            import io.tidemark.statemachine.*;
            import java.io.*;
            import java.nio.ByteBuffer;
            import java.nio.file.*;
            import java.time.*;
            import java.util.*;
            import java.util.concurrent.*;
            import java.util.concurrent.atomic.*;
            """.replace('\n', ' ');

    // The two packages have exceptions of the same names.
    private static final String LOG = "import io.tidemark.log.*; ";
    private static final String CLIENT = "import io.tidemark.client.*; import io.tidemark.log.TopicPartition; "
            + "import io.tidemark.log.Compression; ";

    /** What an application would have around the examples. */
    private static final String CONTEXT = """
            class Context {
                Path dir; Log log; Outbox outbox; String bookmark;
                Broker broker; BrokerConfig config; BrokerConfig.Builder builder; PartitionLeadership leadership;
                Client client; Producer producer; Consumer consumer; TopicPartition partition;
                byte[] key, value, traceId; ByteBuffer keyBuffer, valueBuffer; List<ProducerRecord> records;
                long lastReadOffset; boolean running; AtomicBoolean ready; Cache cache; Workers workers;
                org.agrona.concurrent.IdleStrategy idleStrategy; ScheduledExecutorService scheduler; Future<?> job;
                Page_state_machine.Stock stock; Replicated<Page_state_machine.Sell, Boolean> node;

                void process(Object... values) {}
                byte[] invoiceFor(byte[] order) { return order; }
                void reconnect() {}
                int doOwnWork() { return 0; }

                interface Cache { void apply(ConsumedRecord record); void clear(int partition); }
                interface Workers { void start(PartitionLeadership of); void stop(PartitionLeadership of); }
                interface Command {}
                interface Result {}
                record ExpireReservations() implements Command {}
            }
            """;

    @TempDir
    Path directory;

    @Test
    void shouldCompileEveryExample() throws IOException {
        List<Path> sources = new ArrayList<>(List.of(write("Context", IMPORTS + LOG + CLIENT + CONTEXT)));
        try (Stream<Path> pages = Files.list(Path.of("../../docs/guide"))) {
            for (Path page : pages.toList()) {
                sources.addAll(extract(page));
            }
        }

        assertEquals("", compile(sources));
    }

    @Test
    void shouldReportTheLineOfAWrongExample() throws IOException {
        Path page = Files.writeString(directory.resolve("bad.md"), "# Title\n\n```java\nPath.missing();\n```\n");
        List<Path> sources = new ArrayList<>(extract(page));
        sources.add(write("Context", "class Context {}"));

        String errors = compile(sources);

        assertTrue(errors.contains("Page_bad.java:4:"), errors);
    }

    private List<Path> extract(Path page) throws IOException {
        String text = Files.readString(page);
        String name = "Page_" + page.getFileName().toString().replace(".md", "").replace('-', '_');
        String imports = IMPORTS + (name.startsWith("Page_log") ? LOG : CLIENT);
        StringBuilder source = new StringBuilder(imports + "class " + name + " extends Context {");
        List<Path> files = new ArrayList<>();
        int end = 0;
        for (MatchResult block : BLOCK.matcher(text).results().toList()) {
            String code = block.group(1);
            if (code.startsWith("import ")) {
                files.add(write(
                        CLASS_NAME
                                .matcher(code)
                                .results()
                                .findFirst()
                                .orElseThrow()
                                .group(1),
                        code));
                continue;
            }
            source.append(text.substring(end, block.start(1)).replaceAll("[^\n]", ""));
            end = block.end(1);
            boolean isDeclaration = DECLARATION.matcher(code).lookingAt();
            source.append(isDeclaration ? code : "void example" + end + "() throws Exception {" + code + "}");
        }
        files.add(write(name, source + "}"));
        return files;
    }

    private Path write(String name, String source) throws IOException {
        return Files.writeString(directory.resolve(name + ".java"), source);
    }

    /** Returns the compiler's messages. An example must not use a deprecated method either. */
    private String compile(List<Path> sources) throws IOException {
        var compiler = ToolProvider.getSystemJavaCompiler();
        var messages = new StringWriter();
        String classPath = System.getProperty("java.class.path");
        var options = List.of("-proc:none", "-Xlint:deprecation", "-cp", classPath, "-d", directory.toString());
        try (var files = compiler.getStandardFileManager(null, null, null)) {
            compiler.getTask(messages, files, null, options, null, files.getJavaFileObjectsFromPaths(sources))
                    .call();
        }
        return messages.toString();
    }
}
