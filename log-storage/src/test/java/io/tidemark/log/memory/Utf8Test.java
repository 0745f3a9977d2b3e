package io.tidemark.log.memory;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class Utf8Test {
    @ParameterizedTest
    @ValueSource(strings = {"", "pear", "grün", "\uD83C\uDF50", "\uFFFD", "a\uFFFD\u0000", "\uFEFFa"})
    void shouldDecodeValidTextAlsoWithTheReplacementCharacter(String text) {
        assertEquals(text, Utf8.decodeOrNull(text.getBytes(UTF_8)));
    }

    // Stray bytes, cut sequences, an overlong zero, a surrogate, a code point above the last, and a mixture.
    @ParameterizedTest
    @ValueSource(strings = {"80", "ff", "61c3", "f09f8d", "c080", "eda080", "f4908080", "efbfbd80"})
    void shouldRejectMalformedBytes(String hex) {
        assertNull(Utf8.decodeOrNull(HexFormat.of().parseHex(hex)));
        assertEquals("0x" + hex, Utf8.describe(HexFormat.of().parseHex(hex)));
    }

    @Test
    void shouldDescribeOnlyTheFirstBytes() {
        final String shown = "ff".repeat(16);
        assertEquals("0x" + shown, Utf8.describe(HexFormat.of().parseHex(shown)));
        assertEquals("0x" + shown + "...", Utf8.describe(HexFormat.of().parseHex(shown + "ff")));
    }
}
