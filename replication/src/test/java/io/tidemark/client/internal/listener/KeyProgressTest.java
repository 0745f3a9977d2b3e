package io.tidemark.client.internal.listener;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.OffsetAndMetadata;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KeyProgressTest {
    private static final UUID TOPIC = new UUID(1, 2);
    private static final Progress SAMPLE = new Progress(
            new OffsetAndMetadata(1000, 7, ""),
            List.of(new Progress.Key(0xe3069283, 10, 0), new Progress.Key(900, 900, 2)),
            true);

    /** Version 1 is stored in groups, so this text must never change. */
    private static final String TEXT = "tidemark.keys:1:1000:7:1:4waSgwAAAAADhAL6Bg==:f90cd4ed";

    @Test
    void shouldKeepTheStoredForm() {
        assertEquals(0xe3069283, Progress.hashOf("123456789".getBytes(UTF_8), 10));
        assertEquals(900, Progress.hashOf(null, 900));
        assertEquals(TEXT, SAMPLE.encode(TOPIC, 3));
        assertEquals(SAMPLE, Progress.decode(new OffsetAndMetadata(10, TEXT), TOPIC, 3));
    }

    @Test
    void shouldIgnoreTheTextOfAnotherTopicPartitionOrOffset() {
        assertNull(Progress.decode(new OffsetAndMetadata(10, TEXT), new UUID(1, 3), 3));
        assertNull(Progress.decode(new OffsetAndMetadata(10, TEXT), TOPIC, 2));
        assertNull(Progress.decode(new OffsetAndMetadata(9, TEXT), TOPIC, 3));
    }

    @Test
    void shouldIgnoreEveryChangedOrShortenedText() {
        for (int i = 0; i < TEXT.length(); i++) {
            String changed = TEXT.substring(0, i) + (TEXT.charAt(i) == '2' ? '3' : '2') + TEXT.substring(i + 1);
            assertNull(Progress.decode(new OffsetAndMetadata(10, changed), TOPIC, 3), changed);
            assertNull(Progress.decode(new OffsetAndMetadata(10, TEXT.substring(0, i)), TOPIC, 3));
        }
    }

    @Test
    void shouldFitTheMostKeysIntoTheMetadata() {
        long first = 100_000_000_000_000_000L;
        long distance = (1L << 49) / Progress.KEYS_MAX;
        List<Progress.Key> keys = IntStream.range(0, Progress.KEYS_MAX)
                .mapToObj(i -> new Progress.Key(i, first + i * distance, Byte.MAX_VALUE))
                .toList();
        Progress most = new Progress(new OffsetAndMetadata(first + (1L << 49), Integer.MAX_VALUE, ""), keys, true);

        String text = most.encode(TOPIC, 0);
        assertTrue(text.length() <= 4096, text);
        assertEquals(most, Progress.decode(new OffsetAndMetadata(first, text), TOPIC, 0));
    }
}
