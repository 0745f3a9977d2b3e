package io.tidemark.tools.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.Charset;
import org.junit.jupiter.api.Test;

final class WindowsConsoleTest {
    private static final Charset CODE_PAGE = Charset.forName("cp437");

    @Test
    void shouldConvertCharactersThatAreSplitBetweenWrites() throws IOException {
        ByteArrayOutputStream console = new ByteArrayOutputStream();
        OutputStream out = WindowsConsole.output(console, CODE_PAGE);
        for (byte value : "café 日 ".getBytes(UTF_8)) {
            out.write(value);
        }
        out.write(new byte[] {(byte) 0xFF, '!'});
        out.flush();
        assertEquals("café ? ?!", console.toString(CODE_PAGE));
    }

    @Test
    void shouldReadTypedTextAsUtf8() throws IOException {
        String typed = "café\r\n".repeat(1000);
        InputStream in = new WindowsConsole.Input(new ByteArrayInputStream(typed.getBytes(CODE_PAGE)), CODE_PAGE);
        assertEquals(typed, new String(in.readAllBytes(), UTF_8));
    }
}
