package io.tidemark.tools.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.text.Cells;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class CellsTest {
    @ParameterizedTest
    @ValueSource(strings = {"0s", "1.5s", "1h30m", "7d", "1d12h"})
    void shouldPrintADurationAsAnOptionTakesIt(String text) {
        assertEquals(text, Cells.time(new UnitOptions.WithUnit().convert(text)));
    }

    @ParameterizedTest
    @CsvSource({"0, 0 bytes", "1023, 1023 bytes", "1024, 1.0 KiB", "1572864, 1.5 MiB", "1125899906842624, 1024.0 TiB"})
    void shouldPrintASizeWithItsUnit(long size, String text) {
        assertEquals(text, Cells.size(size));
    }

    @ParameterizedTest
    @CsvSource({
        "999, 0s ago",
        "-999, 0s ago",
        "61000, 1m1s ago",
        "3661000, 1h1m ago",
        "90061000, 1d1h ago",
        "-5000, in 5s"
    })
    void shouldPrintAnAgeInTwoUnits(long ageMs, String text) {
        assertEquals(text, Cells.age(Duration.ofMillis(ageMs)));
    }
}
