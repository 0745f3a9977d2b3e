package io.tidemark.coordination.zk.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.zip.CRC32C;

/** Lines of {@code name=value}, followed by their checksum. A reader ignores names that it does not know. */
final class Fields {
    private static final String CHECKSUM = "crc32c=";

    private final Map<String, String> values = new LinkedHashMap<>();

    /** Reads the result of {@link #toBytes}, or throws {@link IllegalArgumentException}. */
    static Fields parse(byte[] bytes) {
        String text = new String(bytes, UTF_8);
        String body = text.substring(0, Math.max(0, text.lastIndexOf(CHECKSUM)));
        if (!text.equals(sealed(body))) {
            throw new IllegalArgumentException("the checksum does not match");
        }
        Fields fields = new Fields();
        body.lines().map(line -> line.split("=", 2)).forEach(pair -> fields.put(pair[0], pair[pair.length - 1]));
        return fields;
    }

    Fields put(String name, Object value) {
        values.put(name, value.toString().replaceAll("\\p{Cntrl}", "?"));
        return this;
    }

    Optional<String> optional(String name) {
        return Optional.ofNullable(values.get(name));
    }

    String text(String name) {
        return optional(name).orElseThrow(() -> new IllegalArgumentException("a field is missing: name=" + name));
    }

    long number(String name) {
        return Long.parseLong(text(name));
    }

    byte[] toBytes() {
        StringBuilder body = new StringBuilder();
        values.forEach(
                (name, value) -> body.append(name).append('=').append(value).append('\n'));
        return sealed(body.toString()).getBytes(UTF_8);
    }

    private static String sealed(String body) {
        CRC32C checksum = new CRC32C();
        checksum.update(body.getBytes(UTF_8));
        return body + CHECKSUM + Long.toHexString(checksum.getValue()) + "\n";
    }
}
