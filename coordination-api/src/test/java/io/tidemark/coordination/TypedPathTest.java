package io.tidemark.coordination;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.internal.support.TypedPath;
import io.tidemark.coordination.internal.support.TypedProperties;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Paths as people type them into settings. */
class TypedPathTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '^', textBlock = """
            "data"            | quotes
            '/a b'            | quotes
            \u201Cdata\u201D  | quotes
            data # fast disk  | comment
            /a/b ; fast       | comment
            ~/data # fast     | comment
            $HOME/data        | variables
            /a/${id}/b        | variables
            /a/data-$ID       | variables
            $env:TEMP\\a      | variables
            %APPDATA%\\a      | variables
            ~jo/data          | ~USER
            file:///a         | URI
            C:data            | doubled
            /a\tb             | doubled
            """)
    void shouldRejectShellSyntax(String text, String reason) {
        String message = assertThrows(IllegalArgumentException.class, () -> TypedPath.parse("a.file", text))
                .getMessage();
        assertTrue(message.startsWith("a.file must be a path") && message.contains(reason), message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/a b/c#1", "/o'neil/a", "/PROGRA~1/a", "a/B$c", "/caf%C3%A9", "/100%/a%", "./~", ""})
    void shouldKeepUnusualNames(String text) {
        assertEquals(Path.of(text), TypedPath.parse(text));
    }

    @Test
    void shouldTakeAnExistingNameLiterally() throws IOException {
        for (String name : List.of("job #12", "${id}", "%APPDATA%")) {
            Path data = Files.createDirectory(directory.resolve(name)).resolve("data");
            assertEquals(data, TypedPath.parse(data.toString()));
            assertThrows(IllegalArgumentException.class, () -> TypedPath.parse(data + " # fast"));
        }
    }

    @Test
    void shouldExpandTheHomeDirectoryUnlessTheLiteralOneHasData() throws IOException {
        String name = UUID.randomUUID().toString();
        Path expanded = Path.of(System.getProperty("user.home"), name);
        assertEquals(expanded, TypedPath.parse("~\\" + name));
        Path literal = Files.createDirectories(Path.of("~", name)).toAbsolutePath();
        try {
            assertEquals(expanded, TypedPath.parse("~/" + name));
            Files.createFile(literal.resolve("meta"));
            assertEquals(literal, TypedPath.parse("~/" + name));
        } finally {
            Files.deleteIfExists(literal.resolve("meta"));
            Files.delete(literal);
            Files.delete(Path.of("~"));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "C:\\new\\data",
                "C:\\users\\x",
                "C:\\u1234",
                "C:\\",
                "C:\\My Data\\",
                "\\\\server\\share",
                "\\\\nas\\users\\",
                "..\\temp\\x",
                "data\\",
                "~\\data"
            })
    void shouldReadAWindowsPathWithSingleOrDoubledBackslashes(String path) throws IOException {
        Map<String, String> expected = Map.of("data.directory", path, "coordination", "local:" + path, "port", "1");
        for (String typed : List.of(path, path.replace("\\", "\\\\"))) {
            String text =
                    "# C:\\users\\\r\ndata.directory = " + typed + "\r\ncoordination=local:" + typed + "\r\nport=1";
            assertEquals(expected, TypedProperties.parse(text.getBytes(UTF_16), Path.of("typed.properties")));
        }
        Properties stored = new Properties();
        stored.putAll(expected);
        StringWriter text = new StringWriter();
        stored.store(text, null);
        assertEquals(expected, read(text.toString()));
    }

    @Test
    void shouldKeepEscapesAndContinuationLines() {
        assertEquals(
                Map.of("a.file", "/my data/é", "log.dirs", "/a/b", "b.file", "my data", "password", "a\nb.file=c\t"),
                read("a.file=/my\\ data/\\u00e9\nlog.dirs=\\\n  /a\\\n  /b\nb.file=my\\ data\n"
                        + "password=a\\n\\\nb.file=c\\t"));
        assertThrows(IllegalArgumentException.class, () -> read("data.directory=/a\\\nport=1"));
    }

    @Test
    void shouldKeepTheEscapesOfASubject() {
        assertEquals(
                Map.of("super.users", "CN=Doe\\, J\\C3\\B6;CN=a\\,b;CN=c\\+d"),
                read("super.users=CN=Doe\\, J\\C3\\B6;CN=a\\\\,b;\\\n  CN=c\\+d"));
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void shouldStayInADirectoryThatWasCreatedWithoutTheBackslashes() throws IOException {
        Path data =
                Files.createDirectories(directory.resolve("mydata/orders-0")).getParent();
        Path parent = Path.of("").toAbsolutePath().relativize(directory);

        assertEquals(
                Map.of("data.directory", parent.resolve(data.getFileName()).toString()),
                read("data.directory=" + parent + "/my\\data"));
    }

    private static Properties read(String text) {
        return TypedProperties.parse(text.getBytes(UTF_8), Path.of("typed.properties"));
    }
}
