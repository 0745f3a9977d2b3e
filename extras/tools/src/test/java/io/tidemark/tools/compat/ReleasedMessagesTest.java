package io.tidemark.tools.compat;

import static io.tidemark.tools.compat.ReleasedFiles.NEWEST;
import static io.tidemark.tools.compat.ReleasedFiles.assertContainsInOrder;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.metadata.MetadataJson;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.GroupRequest.Join;
import io.tidemark.wire.GroupRequest.Reconcile;
import io.tidemark.wire.ReplicaNotice;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The wire frames of the newest release, and the coordination values of each, are decoded with all their fields. */
@Timeout(180)
class ReleasedMessagesTest {
    @TempDir
    Path directory;

    @Test
    void shouldDecodeEveryMessage() throws Exception {
        List<String> lines = NEWEST.lines("frames.txt");
        assertFalse(lines.isEmpty());
        for (String line : lines) {
            List<String> columns = List.of(line.split("\t", -1));
            assertContainsInOrder(
                    columns.subList(2, columns.size()), SampleFrames.fields(columns.get(0), columns.get(1)));
        }
    }

    /** A group request's operation decides what its fields mean, which the random frames do not show. */
    @Test
    void shouldDecodeTheHeartbeatOfAnIncrementalGroup() throws Exception {
        String frame = NEWEST.lines("reconcile.txt").get(0);
        String today = SampleFrames.frame(SampleFrames.reconcile());

        assertEquals(today, SampleFrames.frame(assertInstanceOf(Reconcile.class, SampleFrames.groupRequest(frame))));
    }

    @Test
    void shouldKeepTheMarksWithinFields() throws IOException {
        List<String> frames = NEWEST.lines("marks.txt");
        int joins = SampleMarks.SUBSCRIPTIONS.size();

        for (int i = 0; i < joins; i++) {
            Join join = assertInstanceOf(Join.class, SampleFrames.groupRequest(frames.get(i)));
            assertEquals(
                    SampleFrames.frame(SampleMarks.join(SampleMarks.SUBSCRIPTIONS.get(i))), SampleFrames.frame(join));
            assertEquals(
                    Set.of("orders"),
                    ConsumerProtocol.decodeSubscriptionStrictly(
                            join.protocols().get(0).content()));
        }
        assertTrue(SampleFrames.groupReply(frames.get(joins)).hasMemberDetails());
        Map<String, Long> counters = SampleFrames.counters(frames.get(joins + 1));
        for (ReplicaNotice notice : SampleMarks.NOTICES) {
            assertEquals(List.of(notice), ReplicaNotice.decode(notice.kind(), notice.broker(), counters));
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldKeepEveryFieldOfCoordinationValues(ReleasedFiles release) throws IOException {
        release.extract("killed", directory);
        assertRoundTrip("/brokers/ids/.*", (key, value) -> MetadataJson.encode(MetadataJson.decodeBroker(key, value)));
        assertRoundTrip(
                ".*/(orders|ledger|single|table|__groups)/topic",
                (key, value) -> MetadataJson.encode(MetadataJson.decodeTopic(key, value)));
        assertRoundTrip(".*/state", (key, value) -> MetadataJson.encode(MetadataJson.decodePartition(key, value)));
        assertRoundTrip(
                "/brokers/tombstones/.*",
                (key, value) -> MetadataJson.encode(MetadataJson.decodeTombstone(key, value)));
        assertRoundTrip(
                "/controller",
                (key, value) -> MetadataJson.encodeController(MetadataJson.decodeController(key, value)));
        assertRoundTrip(
                "/producer_ids|/controller_epoch|/brokers/incarnations/.*",
                (key, value) -> MetadataJson.encodeNumber(MetadataJson.decodeNumber(key, value)));
    }

    private void assertRoundTrip(String keys, BiFunction<String, byte[], byte[]> codec) throws IOException {
        List<String[]> entries = Files.readAllLines(directory.resolve("live-entries.txt")).stream()
                .map(line -> line.split(" ", 2))
                .filter(entry -> entry[0].matches(keys))
                .toList();
        assertFalse(entries.isEmpty(), keys);
        for (String[] entry : entries) {
            String encoded = new String(codec.apply(entry[0], entry[1].getBytes(UTF_8)), UTF_8);
            if (entry[0].endsWith("/topic")) {
                assertTrue(topicFields(encoded).containsAll(topicFields(entry[1])), entry[1] + " became " + encoded);
            } else {
                assertContainsInOrder(List.of(entry[1].split("[{},]+", 0)), List.of(encoded.split("[{},]+", 0)));
            }
        }
    }

    /**
     * Returns the fields and settings, wherever the release has stored those. The numbers for retention count only
     * without {@code config}, beside which they were a copy for release 0.1.
     */
    private static List<String> topicFields(String json) {
        String counted = json.contains("\"config") ? json.replaceAll("\"retention\\.\\w+\":-?\\d+", "") : json;
        return List.of(counted.replaceAll("\"config2?\":|\"", "").split("[{},]+", 0));
    }
}
