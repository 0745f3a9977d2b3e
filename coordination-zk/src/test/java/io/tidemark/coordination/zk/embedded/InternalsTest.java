package io.tidemark.coordination.zk.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.CoordinationException;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** JDK 26 warns when reflection sets a final field, and a later JDK will deny that. */
final class InternalsTest {
    private static final Path SOURCES = Path.of("src/main/java/io/tidemark/coordination/zk/embedded");
    private static final Pattern WRITE = Pattern.compile("Internals\\.set\\(\\s*(\\w+)\\.class,\\s*\"(\\w+)\"");

    @Test
    void shouldSetNoFinalFieldButThatOfTheQuorumsTls() throws IOException, ReflectiveOperationException {
        Set<String> finals = new TreeSet<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(SOURCES, "*.java")) {
            for (Path file : files) {
                String source = Files.readString(file);
                Matcher write = WRITE.matcher(source);
                while (write.find()) {
                    Matcher imported = Pattern.compile("import (.*\\." + write.group(1) + ");")
                            .matcher(source);
                    assertTrue(imported.find(), write.group());
                    Class<?> type = Class.forName(imported.group(1));
                    if (Modifier.isFinal(type.getDeclaredField(write.group(2)).getModifiers())) {
                        finals.add(write.group(2));
                    }
                }
            }
        }
        assertEquals(Set.of("x509Util"), finals);
    }

    /** Every JDK denies a write to a record's field, with the same exception. */
    private record Fixed(String text) {}

    @Test
    void shouldNameTheJdkThatDeniesAWrite() {
        String message = assertThrows(
                        CoordinationException.class, () -> Internals.set(Fixed.class, "text", new Fixed("a"), "b"))
                .getMessage();
        assertTrue(message.contains("jdk=" + Runtime.version()), message);
        assertTrue(message.contains("--enable-final-field-mutation=ALL-UNNAMED"), message);
    }
}
