package io.tidemark.coordination;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.spi.TypedText;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Files and URIs as editors save them and people type them. */
class TypedFilesTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void shouldReadCredentialsAndSecretsWithOrWithoutAByteOrderMark(Charset charset) throws IOException {
        for (String mark : List.of("", "\uFEFF")) {
            Files.writeString(directory.resolve("secret"), mark + "grün\r\n", charset);
            String text = mark + "user = jörg \r\npassword.file=secret\t\r\n" + mark + "method=SASL ";

            Credentials read = Credentials.file(Files.writeString(directory.resolve("credentials"), text, charset));

            assertEquals("jörg", read.user());
            assertEquals("grün", read.password().reveal());
            assertEquals(Credentials.Method.SASL, read.method());
        }
    }

    @Test
    void shouldAcceptLatin1OnlyInComments() {
        assertEquals(Map.of("a", "1"), TypedText.properties("# für\na=1".getBytes(ISO_8859_1)));
        byte[] value = "a=1\npassword=grün".getBytes(ISO_8859_1);
        assertEquals(
                "line 2 is not UTF-8 (save the file as UTF-8)",
                assertThrows(IllegalArgumentException.class, () -> TypedText.properties(value))
                        .getMessage());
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
