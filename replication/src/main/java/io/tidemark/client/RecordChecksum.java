package io.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Ties a header to one record, because applications copy headers to other records. Stored in those headers. */
final class RecordChecksum {
    private RecordChecksum() {}

    static String of(String topic, byte @Nullable [] key, byte @Nullable [] value) {
        final CRC32C crc = new CRC32C();
        for (byte[] part : Arrays.asList(topic.getBytes(UTF_8), key, value)) {
            crc.update(((part == null ? -1 : part.length) + " ").getBytes(UTF_8));
            crc.update(part == null ? new byte[0] : part);
        }
        return Long.toHexString(crc.getValue());
    }
}
