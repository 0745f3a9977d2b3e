package io.tidemark.tools.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VersionTextTest {
    @ParameterizedTest
    @CsvSource({
        "6fe824b, 99287f3b0123456789abcdef0123456789abcdef, 6fe824b",
        "unknown, 99287f3b0123456789abcdef0123456789abcdef, 99287f3b",
        "'', $Format:%H$, unknown"
    })
    void shouldPrintTheMostRecentKnownCommit(String ofLauncher, String ofBuild, String expected) {
        assertEquals(expected, VersionText.commit(ofLauncher, ofBuild));
    }
}
