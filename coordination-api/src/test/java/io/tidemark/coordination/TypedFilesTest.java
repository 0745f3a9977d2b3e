package io.tidemark.coordination;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.internal.support.TypedProperties;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Files and URIs as editors save them and people type them. */
class TypedFilesTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"UTF-8, false", "UTF-8, true", "UTF-16LE, true", "UTF-16BE, true"})
    void shouldReadCredentialsAndSecrets(Charset charset, boolean isMarked) throws IOException {
        String mark = isMarked ? "\uFEFF" : "";
        Files.writeString(directory.resolve("secret"), mark + "grün\uFFFD🍐\r\n", charset);
        String text = mark + "user = jörg\uFFFD🍐 \r\npassword.file=secret\t\r\nmethod=SASL ";

        Credentials read = Credentials.file(Files.writeString(directory.resolve("credentials"), text, charset));

        assertEquals("jörg\uFFFD🍐", read.user());
        assertEquals("grün\uFFFD🍐", read.password().reveal());
        assertEquals(Credentials.Method.SASL, read.method());
        assertEquals(Map.of(), TypedProperties.parse(mark.getBytes(charset), Path.of("typed.properties")));
    }

    @ParameterizedTest
    @CsvSource({"ISO-8859-1, für café", "windows-1251, порт", "Shift_JIS, 設定表"})
    void shouldAcceptACommentInAnyEncoding(Charset charset, String comment) {
        String text = "#" + comment + "\na=1\r\n  ! " + comment + "\r\nb=2\n#" + comment;

        assertEquals(
                Map.of("a", "1", "b", "2"), TypedProperties.parse(text.getBytes(charset), Path.of("typed.properties")));
    }

    static Stream<Arguments> undecodableFiles() {
        String latin = "is not UTF-8 (save the file as UTF-8)";
        String wide = "has a zero byte, as in UTF-16 without a byte order mark (save the file as UTF-8)";
        return Stream.of(
                Arguments.of("user=a\npassword=sésame".getBytes(ISO_8859_1), "line 2 " + latin),
                Arguments.of("password=a\\\n#sésame\nuser=a".getBytes(ISO_8859_1), "line 2 " + latin),
                Arguments.of(Arrays.copyOf("password=sesame".getBytes(UTF_16), 31), "line 1 " + latin),
                Arguments.of("password=sesame".getBytes(UTF_16LE), "line 1 " + wide),
                Arguments.of("# login\npassword=sesame".getBytes(UTF_16BE), "line 1 " + wide),
                Arguments.of(
                        "user=a\n\uFEFFpassword=sesame".getBytes(UTF_8),
                        "line 2 has a stray byte order mark, as where two files were joined (remove it)"));
    }

    @ParameterizedTest
    @MethodSource("undecodableFiles")
    void shouldNameTheFileTheLineAndTheCauseButNoValue(byte[] contents, String problem) throws IOException {
        Path file = Files.write(directory.resolve("login"), contents);

        for (Exception failure : List.of(
                assertThrows(IllegalArgumentException.class, () -> Credentials.file(file)),
                assertThrows(CoordinationException.class, Secret.file(file)::reveal))) {
            String message = String.valueOf(failure.getMessage());
            assertTrue(message.contains("file=" + file) && message.contains(problem), message);
            assertFalse(message.contains("same"), message);
        }
    }

    @Test
    void shouldNotTakeUtf16WithoutAMarkForOneLongComment() {
        byte[] contents = "# broker\r\nport=1".getBytes(UTF_16LE);

        String message = assertThrows(
                        IllegalArgumentException.class,
                        () -> TypedProperties.parse(contents, Path.of("typed.properties")))
                .getMessage();

        assertTrue(message.contains("UTF-16 without a byte order mark"), message);
    }

    @Test
    void shouldIgnoreTheCaseOfBooleans() {
        assertTrue(CoordinationSecurity.from(Map.of("tls", "TRUE ")).tls().isPresent());
    }

    @Test
    void shouldOpenALocalStoreWhosePathHasSpaces() {
        Path store = directory.resolve("My Data [100%]");

        Coordinations.open("local:" + store, CoordinationConfig.builder().build())
                .close();

        assertTrue(Files.isDirectory(store));
        assertEquals("/a b", Coordinations.parse("local:/a%20b").getPath());
    }
}
