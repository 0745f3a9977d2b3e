package io.tidemark.migration;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Key;
import io.tidemark.metadata.MetadataKeys;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The export format. */
class SnapshotJsonTest {
    private static final String EXPORT = """
            {
              "format": "tidemark-metadata",
              "version": 1,
              "clusterId": "c1",
              "entries": {
                "/brokers/topics/old/topic": {"deletedTopicId":"x"},
                "/producer_ids": 1000
              }
            }
            """;

    @Test
    void shouldReadAReformattedExport() {
        String reformatted = EXPORT.replace(":", " :\t").replace("\n", "\r\n");
        assertEquals(
                EXPORT,
                MetadataSnapshot.fromJson(("\ufeff" + reformatted).getBytes(UTF_8))
                        .toJson());
        assertEquals(
                EXPORT, MetadataSnapshot.fromJson(reformatted.getBytes(UTF_16)).toJson());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "007",
                "-0",
                "1 2",
                "\"a\"",
                "null",
                "{ }",
                "{\"a\":1.10}",
                "{\"a\":\"é😀\"}",
                "{",
                "\0\n😀",
                "9223372036854775807"
            })
    void shouldKeepEveryValueByteForByte(String value) {
        MetadataSnapshot snapshot = new MetadataSnapshot(
                "c1", Map.of(Key.of("/admin/\"é"), value.getBytes(UTF_8), Key.of("/admin/binary"), new byte[] {-1, 0}));
        assertEquals(snapshot, MetadataSnapshot.fromJson(snapshot.toJson().getBytes(UTF_8)));
    }

    @Test
    void shouldRejectEveryTruncation() {
        for (int length = 0; length < EXPORT.strip().length(); length++) {
            byte[] truncated = EXPORT.substring(0, length).getBytes(UTF_8);
            assertThrows(MigrationException.class, () -> MetadataSnapshot.fromJson(truncated));
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            1,             | 2,                         | line=3: unsupported version
            "version": 1,  | ''                         | fields=[version]
            "c1"           | null                       | line=4: expected a string
            entries        | entrys                     | line=5: unknown field
            deletedTopicId | name                       | field=topicId
            1000           | -1                         | line=7: bad stored value: key=/producer_ids
            1000           | 1e3                        | value=1e3
            1000           | 1, "/producer_ids": 2      | Duplicate field
            topics/old/topic | checkpoints/1            | expected a decimal number
            /producer_ids  | producer_ids               | line=7: invalid key
            /producer_ids  | /producer_id               | cannot be imported
            /producer_ids  | /brokers/ids/1             | cannot be imported
            /producer_ids  | /brokers/topics/old        | cannot have children
            """)
    void shouldNameWhatIsWrong(String text, String replacement, String expected) {
        byte[] json = EXPORT.replace(text, replacement).getBytes(UTF_8);
        String message = assertThrows(MigrationException.class, () -> MetadataSnapshot.fromJson(json))
                .toString();
        assertTrue(message.contains(expected), message);
    }

    @Test
    void shouldCarryAndValidateTheReplicationThrottle() {
        MetadataSnapshot snapshot =
                new MetadataSnapshot("c", Map.of(MetadataKeys.REPLICATION_THROTTLE, "5000".getBytes(UTF_8)));
        assertEquals(snapshot, MetadataSnapshot.fromJson(snapshot.toJson().getBytes(UTF_8)));
        byte[] zero = snapshot.toJson().replace("5000", "0").getBytes(UTF_8);
        assertThrows(MigrationException.class, () -> MetadataSnapshot.fromJson(zero));
    }
}
