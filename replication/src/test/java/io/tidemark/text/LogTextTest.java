package io.tidemark.text;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class LogTextTest {
    @Test
    void shouldEscapeWhatBreaksLinesOrControlsTerminals() {
        assertEquals("a\\r\\nERROR\\tb", LogText.escape("a\r\nERROR\tb"));
        for (int unit : new int[] {0, 0x1b, 0x7f, 0x85, 0x9b, 0x2028, 0x2029, 0x202e, 0xd800}) {
            assertEquals("\\u%04x".formatted(unit), LogText.escape((char) unit));
        }
    }

    @Test
    void shouldEscapeAnInvisibleCharacterOfTwoUnits() {
        assertEquals("🌊\\udb40\\udc41🌊", LogText.escapeWhole("🌊" + Character.toString(0xe0041) + "🌊"));
    }

    @Test
    void shouldKeepPrintableAndEscapedText() {
        assertEquals("Zürich 東京 🌊 \\n", LogText.escape("Zürich 東京 🌊 \\n"));
        assertEquals("null", LogText.escape(null));
    }

    @Test
    void shouldBoundTheLength() {
        assertEquals("\\n".repeat(1000) + "...", LogText.escape("\n".repeat(1 << 20)));
        assertEquals("a".repeat(2000), LogText.escape("a".repeat(2000)));
        assertEquals("a".repeat(2000) + "...", LogText.escape("a".repeat(2001)));
        assertEquals("a".repeat(1999) + "🌊...", LogText.escape("a".repeat(1999) + "🌊b"));
    }
}
