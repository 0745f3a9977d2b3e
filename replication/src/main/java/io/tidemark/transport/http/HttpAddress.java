package io.tidemark.transport.http;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An address to listen on. An IPv6 host keeps its brackets. */
public record HttpAddress(String host, int port) {
    private static final Pattern FORMAT = Pattern.compile("([\\w.-]+|\\[[\\w:.%-]+]):(\\d{1,5})");
    private static final int PORT_MAX = 65_535;

    /** Throws {@link IllegalArgumentException} if the text is malformed. Does not resolve the host. */
    public static HttpAddress parse(String text) {
        Matcher parts = FORMAT.matcher(text);
        if (!parts.matches() || Integer.parseInt(parts.group(2)) > PORT_MAX) {
            throw new IllegalArgumentException("use HOST:PORT, such as 127.0.0.1:8080, 0.0.0.0:8080 or [::1]:8080");
        }
        return new HttpAddress(parts.group(1), Integer.parseInt(parts.group(2)));
    }

    @Override
    public String toString() {
        return host + ":" + port;
    }
}
