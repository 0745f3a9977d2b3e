package io.tidemark.tools.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.TypeConversionException;

final class OptionValuesTest {
    @Test
    void shouldFallBackToTheVariableThenTheFileThenLocalhost() {
        Properties file = new Properties();
        Map<String, String> empty = Map.of("TIDEMARK_BROKERS", "");
        assertEquals("localhost:9092", ClusterOptions.fallback(empty, file).address());
        assertTrue(ClusterOptions.fallback(Map.of(), file).origin().contains("is the default"));

        file.setProperty("bootstrap.servers", "file:1");
        assertEquals("file:1", ClusterOptions.fallback(empty, file).address());
        assertEquals(
                "variable:1",
                ClusterOptions.fallback(Map.of("TIDEMARK_BROKERS", "variable:1\r"), file)
                        .address());
    }

    @Test
    void shouldReadPlainNumbersInTheUnitOfTheOption() {
        UnitOptions.Seconds seconds = new UnitOptions.Seconds();
        Map.of("7", 7.0, "0.2", 0.2, "1e3", 1000.0, "7d", 604_800.0, "500ms", 0.5)
                .forEach((text, expected) -> assertEquals(expected, seconds.convert(text), text));
        assertEquals(1.5, new UnitOptions.Minutes().convert("90s"));
        assertEquals(120, new UnitOptions.WholeSeconds().convert("2m"));
        assertEquals(-1, new UnitOptions.Millis().convert("-1"));
        assertEquals(1024, new UnitOptions.Bytes().convert("1KiB"));

        for (String text : List.of("", "-1", "-1s", "NaN", "5f", "1M", "9999999w")) {
            assertThrows(TypeConversionException.class, () -> seconds.convert(text), text);
        }
        assertThrows(TypeConversionException.class, () -> new UnitOptions.WholeSeconds().convert("1500ms"));
        assertThrows(TypeConversionException.class, () -> new UnitOptions.Bytes().convert("4GiB"));
    }

    @Test
    void shouldEscapeEverythingButLineEnds() {
        assertEquals("$1\\\r\n\\u2028\\r\\ud800é\n\n", SafeText.escape("$1\\\r\n\u2028\r" + (char) 0xd800 + "é\n\n"));
    }
}
