package io.tidemark.tools.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/** What reaches a terminal. */
class ScreenTest {
    private final ByteArrayOutputStream terminal = new ByteArrayOutputStream();
    private final Screen screen = new Screen(terminal, false);

    private String shown() {
        screen.flush();
        return terminal.toString(UTF_8);
    }

    @Test
    void shouldShowControlsAsText() {
        StringBuilder expected = new StringBuilder();
        for (int control : new int[] {0, 7, 8, 0xc, '\r', 0xe, 0x1b, 0x7f, 0x85, 0x9b, 0x9d, 0x202e, 0x2066}) {
            screen.print((char) control + "2J");
            expected.append("\\u%04x2J".formatted(control));
        }
        assertEquals(expected.toString(), shown());
    }

    // A bare C1 control, an overlong ESC, half a surrogate pair, and a character that is cut off.
    @Test
    void shouldShowBytesThatAreNotUtf8() {
        screen.writeBytes(HexFormat.of().parseHex("9b" + "c09b" + "eda080" + "e69d" + "0a"));
        assertEquals("\\x9b\\xc0\\x9b\\xed\\xa0\\x80\\xe6\\x9d\n", shown());
    }

    @Test
    void shouldKeepOrdinaryTextOfAnyLength() {
        String text = "a\tb\\n $1\r\n" + ("Zürich 東京 👩" + (char) 0x200d + "🚀\n").repeat(5000);
        screen.print(text);
        assertEquals(text, shown());
    }

    @Test
    void shouldJoinACharacterAcrossFlushes() {
        for (byte next : ("東" + (char) 0x9b).getBytes(UTF_8)) {
            screen.write(next);
            screen.flush();
        }
        assertEquals("東\\u009b", shown());
    }

    @Test
    void shouldLetTheCommandRedrawALine() {
        PrintStream errors = new Screen(terminal, true);
        errors.print("1 of 2");
        Screen.unescaped(errors).print("\r2 of 2");
        assertEquals("1 of 2\r2 of 2", terminal.toString(UTF_8));

        PrintStream file = new PrintStream(terminal, false, UTF_8);
        assertSame(file, Screen.unescaped(file));
    }

    // A group must not commit records that a closed terminal has not shown.
    @Test
    void shouldReportAFailedWrite() throws IOException {
        OutputStream closed = OutputStream.nullOutputStream();
        closed.close();
        Screen lost = new Screen(closed, false);
        lost.println("record");
        assertTrue(lost.checkError());
    }
}
