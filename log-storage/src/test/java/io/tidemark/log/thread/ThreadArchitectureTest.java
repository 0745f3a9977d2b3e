package io.tidemark.log.thread;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keeps the library's threads on {@link Runner}. It reads sources, because no module has all the others' classes. */
@Tag("slow")
class ThreadArchitectureTest {
    private static final Pattern THREAD = Pattern.compile("new (java\\.lang\\.)?(FastThreadLocal)?Thread\\("
            + "|extends (FastThreadLocal)?Thread\\b|defaultThreadFactory|new DefaultThreadFactory"
            + "|new ForkJoinPool|import java\\.util\\.Timer;");
    /** A pool whose statement names no source of threads uses its default one. */
    private static final Pattern POOL = Pattern.compile(
            "(Executors\\s*\\.new\\w+|new \\w*(ThreadPoolExecutor|EventLoopGroup))\\((?![^;]*([rR]unner|[tT]hread))");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "log-storage",
                "coordination-api",
                "coordination-zk",
                "coordination-etcd",
                "replication",
                "extras/backup",
                "extras/coordination-postgres",
                "extras/kafka",
                "extras/jdbc",
                "extras/junit",
                "extras/micrometer",
                "extras/remote-s3",
                "extras/spring-boot-starter",
                "extras/spring-kafka-test",
                "extras/statemachine"
            })
    void shouldCreateThreadsOnlyThroughTheRunner(String module) throws IOException {
        final List<Path> sources;
        try (Stream<Path> files = Files.walk(Path.of("..", module, "src", "main", "java"))) {
            sources = files.filter(file -> file.toString().endsWith(".java") && !file.endsWith("thread/Runner.java"))
                    .toList();
        }
        final List<String> found = new ArrayList<>();
        for (final Path source : sources) {
            final String text = Files.readString(source);
            Stream.concat(THREAD.matcher(text).results(), POOL.matcher(text).results())
                    .forEach(match -> found.add(source.getFileName() + ": " + match.group()));
        }

        assertTrue(sources.size() > 1);
        assertEquals(List.of(), found);
    }
}
