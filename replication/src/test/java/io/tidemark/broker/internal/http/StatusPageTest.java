package io.tidemark.broker.internal.http;

import static io.tidemark.broker.internal.http.Chromium.select;
import static io.tidemark.broker.internal.http.Chromium.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerState;
import io.tidemark.broker.internal.ClusterSample;
import io.tidemark.log.thread.Runner;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.StorageReport;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metrics.internal.Traffic;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.transport.http.HttpAddress;
import io.tidemark.transport.http.HttpReply;
import io.tidemark.transport.http.HttpServer;
import io.tidemark.wire.GroupsTopic;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The page in headless Chromium, with the real server and JSON, for generated metadata of 2,000 partitions. */
@Tag("slow")
class StatusPageTest {
    private static final int PARTITIONS = 2000;
    private static final long HOUR_MS = 3_600_000;
    private static final UUID COMPACTED = new UUID(2, 2);
    private static final TopicSettings SETTINGS = new TopicSettings(BrokerConfig.builder()
            .brokerId(1)
            .dataDirectory(Path.of("unused"))
            .coordination("local:")
            .retentionBytes(1L << 30)
            .build());

    private final HttpReply page = StatusPage.load();
    private volatile HttpReply cluster = status(500);
    private final HttpServer server = new HttpServer(
            HttpAddress.parse("127.0.0.1:0"),
            Duration.ofHours(1),
            path -> CompletableFuture.completedStage(path.equals("/api/cluster") ? cluster : page),
            Runnable::run,
            Throwable::printStackTrace);
    private final Thread thread = new Thread(() -> server.run(new Runner("http")));
    private Chromium browser;

    private static HttpReply status(long highWatermark) {
        return status(image(), highWatermark, 0, 1);
    }

    private static ClusterImage image() {
        Map<Integer, List<Integer>> troubled = Map.of(1999, List.of(3), 1500, List.of(2), 1000, List.of(1, 2));
        return Images.of(1, PARTITIONS, partition -> troubled.getOrDefault(partition, List.of(1, 2, 3))).toBuilder()
                .offlineReasons(Map.of(Images.id(1999), "[waiting]"))
                .build();
    }

    /** Adds the internal topic and a compacted topic, whose name is a property of every JavaScript object. */
    private static ClusterImage withMoreTopics(UUID compactedId) {
        ClusterImage image = image();
        ClusterImage.Builder builder = image.toBuilder();
        var config = new TopicConfig(Map.of(
                "cleanup.policy", "compact", "retention.ms", "604800000", "preallocate", "true", "segment.ms", "-1"));
        for (TopicState topic : List.of(
                new TopicState(GroupsTopic.NAME, new UUID(GroupsTopic.ID_HIGH, 1), 1, 3, 2, Durability.REPLICATED),
                new TopicState("constructor", compactedId, 1, 3, 2, Durability.REPLICATED).configured(config))) {
            builder.topic(topic)
                    .partition(
                            new PartitionId(topic.topicId(), 0),
                            image.partition(Images.id(0)).orElseThrow());
        }
        return builder.build();
    }

    /** Every partition but the offline one ends at {@code end}, and every topic has had as many KiB produced. */
    private static HttpReply status(ClusterImage image, long end, long startTimeMs, long elapsedMs) {
        long nowMs = 2 * HOUR_MS + elapsedMs;
        Map<PartitionId, Long> ends = new HashMap<>();
        image.forEachPartition((id, state) -> ends.put(id, end));
        ends.remove(Images.id(1999));
        Map<UUID, Traffic.Counts> traffic = new HashMap<>();
        image.topics().forEach(topic -> traffic.put(topic.topicId(), new Traffic.Counts(end, end * 1024, 0, 0)));
        List<ClusterSample.Offset> offsets = new ArrayList<>();
        offsets.add(new ClusterSample.Offset("orders", Images.id(777), 200, 300, 0));
        image.topic("constructor")
                .ifPresent(topic -> offsets.add(
                        new ClusterSample.Offset(topic.name(), new PartitionId(topic.topicId(), 0), 1, 7, 0)));
        var group = new ClusterSample.Group(Images.MARKUP + "\n" + (char) 0x202e, "Stable", 1, 2, offsets);
        var starting = new ClusterSample.Group(
                "starting", "Stable", 1, 1, List.of(new ClusterSample.Offset("orders", Images.id(778), -1, 9, 60_000)));
        var lags = Map.of(Images.id(1500), 400L, Images.id(1000), 100L);
        var sample = new ClusterSample(
                nowMs,
                Map.of(Images.id(0), 100L),
                ends,
                lags,
                List.of(group, starting),
                true,
                0,
                Map.of(2, Optional.empty()),
                usage(ends.keySet(), group.id(), nowMs));
        var running = new BrokerState(BrokerState.Status.RUNNING, "", Optional.empty());
        var topics = new TopicStatus(SETTINGS, Map.of(Images.id(0), 1L << 30, Images.id(1), 1L << 29), traffic);
        var self = new ClusterStatus.Self(
                1, startTimeMs, running, Map.of("coordination.connected", 1L), topics, List.of());
        var change = new LeadershipHistory.Change(1, "orders", List.of(1500), 3, 2);
        return new ClusterStatus(self, image, sample, List.of(change), nowMs).reply();
    }

    /** Broker 1 reports the sizes of two partitions, and every record is an hour old. */
    private static ClusterSample.Usage usage(Set<PartitionId> online, String group, long nowMs) {
        var sizes = Map.of(Images.id(0), 2L << 30, Images.id(1), 1L << 29);
        var storage = new StorageReport(
                3L << 30, new StorageReport.Disk(3L << 30, 1L << 30, 5L << 30), Long.MAX_VALUE, 1L << 30, "", sizes);
        long storedMs = nowMs - HOUR_MS;
        return new ClusterSample.Usage(
                Map.of(1, storage),
                online.stream().collect(Collectors.toMap(id -> id, id -> storedMs)),
                Map.of(group, Instant.ofEpochMilli(storedMs)));
    }

    @BeforeEach
    void open(@TempDir Path directory) throws Exception {
        thread.start();
        browser = new Chromium(directory);
        browser.open("http://127.0.0.1:" + server.awaitAddress().getPort() + "/");
    }

    @AfterEach
    void close() throws Exception {
        server.stop();
        thread.join();
        if (browser != null) {
            browser.close();
        }
    }

    // One test, because starting the browser takes most of the time.
    @Test
    void shouldPresentALargeClusterWithHostileNames() throws Exception {
        browser.await("1–25 of 2000", text("#partitions .range"));
        checkProblemsComeFirst();
        checkNamesAreText();
        checkPagingAndSorting();
        checkColorSchemes();
        checkRefreshKeepsTheFilter();
        checkInternalTopicsComeLast();
        checkTopicView();
        checkNavigation();
        checkResetsAndDeletion();
        checkHealthyInternalPartitionsAreHidden();
        checkStaleData();
        assertEquals(List.of(), browser.errors());
    }

    private void checkProblemsComeFirst() throws Exception {
        String notices = browser.evaluate(text("#notices"));
        assertTrue(notices.contains("a broker is down: broker=3") && notices.contains("Partial data"), notices);
        assertTrue(notices.contains("cannot read a broker's state: broker=2, address=host:2"), notices);
        assertTrue(notices.contains("no leader for orders-1999: [waiting]"), notices);
        assertTrue(notices.contains("starting is stuck in orders-778 before its first commit, for at least 1 min"));
        assertEquals("starting|Stable, stuck|orders|1|1|9|?", browser.evaluate(row("groups", 0)));
        assertEquals("25", browser.evaluate(select("#partitions tbody") + ".rows.length"));
        assertEquals("orders-1999|offline[waiting]|–|123|?|?|?", browser.evaluate(row("partitions", 0)));
        assertEquals("orders-1500|below min ISR|2|123|500|400|–", browser.evaluate(row("partitions", 1)));
        assertEquals("orders-1000|under-replicated|1|123|500|100|–", browser.evaluate(row("partitions", 2)));
        assertEquals("3", browser.evaluate(text("#partitions tr:nth-child(3) .out-of-sync")));
        assertEquals("25%", browser.evaluate(select("#partitions tr:nth-child(3) .bar span") + ".style.width"));
        assertTrue(browser.evaluate(row("changes", 0)).endsWith("|orders-1500|3 → 2"));
        assertEquals("ReleaseMixed2 × 0.9.0, 1 × unknown", browser.evaluate(text("#summary div:last-child")));
    }

    private void checkNamesAreText() throws Exception {
        assertEquals("2|running|host:2|" + Images.MARKUP + "|1|0.9.0|–|?|?|?", browser.evaluate(row("brokers", 2)));
        assertTrue(browser.evaluate(row("brokers", 1)).endsWith("|3 GiB|1 GiB|75 %"));
        assertEquals(
                Images.MARKUP + "\\u000a\\u202e|Stable|orders|1|2|300|1 h ago", browser.evaluate(row("groups", 1)));
        assertEquals("0 undefined", browser.evaluate("document.images.length + ' ' + window.injected"));
    }

    private void checkPagingAndSorting() throws Exception {
        click("#partitions .next");
        assertEquals("orders-22", browser.evaluate(text("#partitions td")));
        click("#problems");
        assertEquals("1–3 of 3", browser.evaluate(text("#partitions .range")));
        click("#problems");
        click("#partitions th:last-child button");
        assertEquals("orders-1999", browser.evaluate(text("#partitions td")), "an unknown lag may be the largest");
        assertEquals("orders-777", browser.evaluate(text("#partitions tr:nth-child(2) td")));
    }

    private void checkColorSchemes() throws Exception {
        String background = "getComputedStyle(document.body).backgroundColor";
        browser.preferColorScheme("light");
        String light = browser.evaluate(background);
        browser.preferColorScheme("dark");
        assertNotEquals(light, browser.evaluate(background));
    }

    private void checkRefreshKeepsTheFilter() throws Exception {
        browser.evaluate(select("#filter") + ".focus()");
        browser.type("ORDERS-12");
        browser.await("1–25 of 111", text("#partitions .range"));
        click("#partitions .next");
        cluster = status(600);
        browser.await("600", text("#partitions td.number"));
        assertEquals("26–50 of 111", browser.evaluate(text("#partitions .range")));
        assertEquals("ORDERS-12", browser.evaluate("document.activeElement.value"));
        browser.evaluate("location.reload()");
        browser.await("1–25 of 111", text("#partitions .range"));
    }

    private void checkInternalTopicsComeLast() throws Exception {
        go("#");
        browser.evaluate(select("#topics a") + ".focus()");
        show(status(withMoreTopics(COMPACTED), 700, 0, 2001), "700");
        assertEquals(
                "orders|offline|2,000|3|≥ 1,399,200|≥ 99,950|≥ 2.5 GiB|1.0 GiB per partition|?",
                browser.evaluate(row("topics", 0)));
        assertEquals("constructor|online|1|3|700|?|?|compact|1 h ago", browser.evaluate(row("topics", 1)));
        for (int direction = 0; direction < 2; direction++) {
            click("#topics th button");
            assertTrue(browser.evaluate(row("topics", 2)).startsWith("__groups|onlineinternal|"));
            assertEquals("orders", browser.evaluate("document.activeElement.textContent"), "focus follows its row");
        }
        assertEquals("orders-0", browser.evaluate(text("#partitions tr:nth-child(5) td")), "after constructor-0");
    }

    private void checkTopicView() throws Exception {
        browser.pressEnter();
        browser.await("H2 orders", "document.activeElement.tagName + ' ' + document.activeElement.textContent");
        assertEquals(
                "true false",
                browser.evaluate(select("#topics") + ".hidden + ' ' + " + select("#settings") + ".hidden"));
        assertTrue(browser.evaluate(text("#topic-cluster")).contains("≥ 1,399,200in 1,999 of 2,000 partitions"));
        assertTrue(browser.evaluate(text("#topic-cluster")).startsWith("Offsets"));
        assertEquals("On broker 1 only, which leads 1,998 of 2,000 partitions", browser.evaluate(text("#local-title")));
        assertEquals(
                "Size1.5 GiBreplicas of 2 of 2,000 partitionsFrom producers50 KiB/s50 records/s"
                        + "To consumers0 B/s0 records/s",
                browser.evaluate(text("#topic-local")));
        assertEquals("1999|offline[waiting]|–|123|?|?|?|?|?|?", browser.evaluate(row("topic-partitions", 0)));
        assertEquals("0|online|1|123|100|700|50|2 GiB|?|–", browser.evaluate(row("topic-partitions", 3)));
        assertEquals(Images.MARKUP + "\\u000a\\u202e|Stable|2|300", browser.evaluate(row("topic-groups", 1)));
        assertEquals("starting|Stable, stuck|1|9", browser.evaluate(row("topic-groups", 0)));
        assertTrue(browser.evaluate(text("#settings"))
                .contains("retention.bytes1073741824 (1 GiB per partition)its brokers"));
        browser.resize(320, 600);
        assertEquals("true", browser.evaluate("document.documentElement.scrollWidth <= 320"));
    }

    private void checkNavigation() throws Exception {
        browser.evaluate("history.back()");
        browser.await("A orders", "document.activeElement.tagName + ' ' + document.activeElement.textContent");
        go("#topic=" + URLEncoder.encode(Images.MARKUP + "x".repeat(300), StandardCharsets.UTF_8));
        assertTrue(browser.evaluate(text("#topic-title h2")).startsWith(Images.MARKUP));
        assertTrue(browser.evaluate(text("#missing")).contains("knows no topic"));
        assertEquals(
                "true", browser.evaluate("document.documentElement.scrollWidth <= 320 && !document.images.length"));

        go("#topic=constructor");
        browser.evaluate("window.isOld = true; location.reload()");
        browser.await("1–1 of 1", "!window.isOld && " + text("#topic-partitions .range"));
        assertEquals("cleanup.policy|compact|topic", browser.evaluate(row("settings", 0)));
        assertEquals("preallocate|true|topic, no effect", browser.evaluate(row("settings", 1)));
        assertEquals("retention.ms|604800000 (7 d)|topic, no effect", browser.evaluate(row("settings", 2)));
        assertEquals("segment.ms|-1 (no limit)|topic", browser.evaluate(row("settings", 3)));
        assertFalse(browser.evaluate(text("#settings")).contains("retention.bytes"));
        assertTrue(browser.evaluate(row("topic-groups", 0)).endsWith("|7"), "the lag in this topic only");
    }

    private void checkResetsAndDeletion() throws Exception {
        show(status(withMoreTopics(COMPACTED), 800, 0, 3001), "800");
        assertEquals("100 100 KiB/s", rates());
        show(status(withMoreTopics(COMPACTED), 10, 0, 4001), "10");
        assertEquals("? ?/s", rates(), "counters that went back");
        show(status(withMoreTopics(COMPACTED), 900, 5000, 5001), "900");
        assertEquals("? ?/s", rates(), "a restarted broker");
        show(status(withMoreTopics(new UUID(3, 3)), 950, 5000, 6001), "950");
        assertEquals("? ?/s", rates(), "another topic of the same name");
        show(status(600), "600");
        assertEquals(
                "false true",
                browser.evaluate(select("#missing") + ".hidden + ' ' + " + select("#settings") + ".hidden"));
        click("#back");
        browser.await("false", select("#topics") + ".hidden");
    }

    private void checkHealthyInternalPartitionsAreHidden() throws Exception {
        ClusterImage healthy = withMoreTopics(COMPACTED);
        show(status(healthy, 610, 0, 1), "610");
        go("#filter=__groups");
        assertEquals("1–1 of 1", browser.evaluate(text("#partitions .range")));
        go("#filter=");
        assertEquals("1–25 of 2001", browser.evaluate(text("#partitions .range")), "orders and constructor-0");

        ClusterImage underReplicated = image().toBuilder()
                .topic(healthy.topic(GroupsTopic.NAME).orElseThrow())
                .partition(
                        new PartitionId(new UUID(GroupsTopic.ID_HIGH, 1), 0),
                        healthy.partition(Images.id(1000)).orElseThrow())
                .build();
        show(status(underReplicated, 600, 0, 1), "600");
        assertEquals("1–25 of 2001", browser.evaluate(text("#partitions .range")), "orders and __groups-0");
    }

    private String rates() throws Exception {
        return browser.evaluate(
                text("#topic-cluster div:nth-child(2) dd") + " + ' ' + " + text("#topic-local div:nth-child(2) dd"));
    }

    /** Refreshes the page without waiting for its timer. */
    private void show(HttpReply reply, String highWatermark) throws Exception {
        cluster = reply;
        browser.evaluate("refresh()");
        browser.await(highWatermark, "cluster.partitions[0].highWatermark");
    }

    private void go(String hash) throws Exception {
        browser.evaluate(
                "window.isShown = false; addEventListener('hashchange', () => isShown = true); location.hash = '" + hash
                        + "'");
        browser.await("true", "isShown");
    }

    private void checkStaleData() throws Exception {
        server.stop();
        browser.await("stale", text("#verdict"));
        assertEquals("600", browser.evaluate(text("#partitions tr:nth-child(2) td.number")));
    }

    private void click(String selector) throws Exception {
        browser.evaluate(select(selector) + ".click()");
    }

    private static String row(String table, int index) {
        return "[..." + select("#" + table + " tbody") + ".rows[" + index
                + "].cells].map(c => c.textContent).join('|')";
    }
}
