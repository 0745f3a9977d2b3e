package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testing.NewestRelease;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Scripts, dashboards and configuration files written for the newest release keep working. */
class ReleasedApiTest {
    private static final Path ROOT = Path.of("../..");

    @Tag("slow")
    @Test
    void shouldKeepEveryName(@TempDir Path directory) throws IOException {
        Set<String> missing = NewestRelease.in(ROOT).promised("names.txt");

        assertTrue(missing.removeAll(PublicNames.collect(directory)));
        assertEquals(Set.of(), missing, NewestRelease.ADVICE);
    }

    @Test
    void shouldReadTheSameValuesFromEveryFile() throws IOException {
        NewestRelease release = NewestRelease.in(ROOT);
        List<String> samples =
                SampleConfigurations.split(Files.readString(release.directory().resolve("configurations.txt")));

        assertAll(NewestRelease.ADVICE, samples.stream().map(sample -> () -> assertReads(sample, release.breaks())));
    }

    @ParameterizedTest
    @CsvSource({"lanes=3, '#=> lanes=4', '#=> lanes=4'", "lanes=many, '#=> lanes=4', lanes=many"})
    void shouldAcceptAnotherValueOrARejectionOnlyWithAStep(String setting, String value, String listed) {
        String sample = "[broker]\n" + setting + "\n" + value;

        assertThrows(AssertionError.class, () -> assertReads(sample, Set.of("#=> rack=r1")));
        assertReads(sample, Set.of(listed));
    }

    /** A listed setting may make the file invalid, so its whole sample is left out. A listed value may differ. */
    private static void assertReads(String sample, Set<String> breaks) {
        List<String> values = new ArrayList<>(sample.lines()
                .filter(line -> line.startsWith(SampleConfigurations.VALUE))
                .toList());
        assertFalse(values.isEmpty(), sample);
        if (sample.lines().anyMatch(line -> breaks.contains(line) && !values.contains(line))) {
            return;
        }
        values.removeAll(breaks);
        values.removeAll(assertDoesNotThrow(() -> SampleConfigurations.values(sample), sample));
        assertEquals(List.of(), values, () -> "these values differ from the release's: " + sample);
    }
}
