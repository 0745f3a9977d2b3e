package io.tidemark.broker;

import static io.tidemark.broker.internal.http.Chromium.select;
import static io.tidemark.broker.internal.http.Chromium.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.internal.BrokerMetrics;
import io.tidemark.broker.internal.ClusterSampler;
import io.tidemark.broker.internal.Probes;
import io.tidemark.broker.internal.http.BrokerHttp;
import io.tidemark.broker.internal.http.Chromium;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.internal.admin.UsageFigures;
import io.tidemark.log.TopicPartition;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The page in headless Chromium, for three real brokers. Its clocks move only when the test says so. */
@Tag("slow")
class StatusPageClusterTest {
    private static final String LONG_NAME = "x".repeat(79);
    private static final long SAMPLE_PAUSE_NS = Duration.ofSeconds(1).toNanos();

    private final AtomicLong timeMs = new AtomicLong(System.currentTimeMillis());

    /** Moves with the test's refreshes. By real time, a slow browser would let the sampler end and forget each wait. */
    private final AtomicLong samplerNs = new AtomicLong();

    private Cluster cluster;
    private Client client;
    private ClusterSampler sampler;
    private BrokerHttp http;
    private Chromium browser;

    @BeforeEach
    void open(@TempDir Path directory) throws Exception {
        browser = new Chromium(directory);
        cluster = new Cluster(directory);
        Broker broker = cluster.start(1, config -> config.retentionAge(Duration.ofHours(1)));
        cluster.start(2, config -> config.retentionAge(Duration.ofDays(7)));
        // Keeps the topic of the groups at its min ISR when broker 2 stops.
        cluster.start(3, config -> config.retentionAge(Duration.ofDays(7)));
        client = broker.client();
        serve(broker, cluster.config(1).httpListen("127.0.0.1:0").build());
        browser.open("http://" + http.address() + "/");
        browser.await("function", "typeof refresh");
    }

    /** Does what a broker with {@code http.listen} does, but with the test's clocks. */
    private void serve(Broker broker, BrokerConfig config) throws ReflectiveOperationException {
        Field field = Broker.class.getDeclaredField("lifecycle");
        field.setAccessible(true);
        BrokerLifecycle lifecycle = (BrokerLifecycle) field.get(broker);
        BrokerMetrics metrics = lifecycle.metrics();
        ClientConfig reader = ClientConfig.builder().build();
        sampler = new ClusterSampler(config, metrics::image, () -> broker.client(reader), samplerNs::get, timeMs::get);
        http = new BrokerHttp(
                config, new Probes(broker::state, lifecycle::agents), List::of, Throwable::printStackTrace);
        http.start();
        http.attach(broker::state, broker::counters, metrics, sampler, System::nanoTime, timeMs::get);
    }

    @AfterEach
    void close() throws Exception {
        if (http != null) {
            http.close();
            sampler.close();
        }
        if (browser != null) {
            cluster.close();
            browser.close();
        }
    }

    // One test, because starting the browser and the cluster takes most of the time.
    @Test
    void shouldNotMisleadAnOperator() throws Exception {
        checkRetentionAndVerdictOfTheCommandLine();
        checkTimestampInTheFuture();
        checkLongNames();
        checkOnlyTimeWithMembersMakesAGroupStuck();
        checkUnknownFigures();
        checkStalenessAtTheEndOfThePage();
        assertEquals(List.of(), browser.errors());
    }

    private void checkRetentionAndVerdictOfTheCommandLine() throws Exception {
        create(NewTopic.builder("limited").assignment(List.of(List.of(1, 2))).setting("retention.bytes", "1073741824"));
        await("7d, 1.0 GiB per partition", cell("topics", "limited", "Retention"));
        assertEquals(
                "7d, 1.0 GiB per partition",
                UsageFigures.retentionText(
                        client.admin().topicUsage(List.of("limited")).get(0)));
        await("–", cell("topics", "limited", "Latest record"));
        await("healthy, with warnings", text("#verdict"));
        assertTrue(browser.evaluate(text("#notices .warn")).contains("defaults of retention.ms differ"));
        assertEquals("0", browser.evaluate("document.querySelectorAll('.bad').length"));

        browser.evaluate("location.hash = 'topic=limited'");
        browser.await("604800000 (7 d)", cell("settings", "retention.ms", "Value"));
        browser.await("1073741824 (1 GiB per partition)", cell("settings", "retention.bytes", "Value"));
        browser.evaluate("location.hash = ''");
    }

    private void checkTimestampInTheFuture() {
        send("limited", 0, Duration.ofMinutes(50));
        await("in 50 min", cell("topics", "limited", "Latest record"));
        commit("early", "limited");
        await("in 50 min", cell("groups", "early", "Oldest unread"));
    }

    private void checkLongNames() throws Exception {
        for (String name : List.of(LONG_NAME + 1, LONG_NAME + 2)) {
            create(NewTopic.builder(name).assignment(List.of(List.of(1))));
            commit(name, name);
            await("0", cell("groups", name, "Lag"));
        }
        for (int width : List.of(1280, 360)) {
            browser.resize(width, 600);
            for (String table : List.of("topics", "partitions", "groups")) {
                String row =
                        "[..." + select("#" + table + " tbody") + ".rows].find(r => r.textContent.startsWith('x'))";
                String name = row + ".cells[0]";
                String next = row + ".cells[1].firstChild";
                String where = table + " at " + width;
                assertEquals("true", browser.evaluate(name + ".scrollWidth <= " + name + ".clientWidth"), where);
                assertEquals("true", browser.evaluate(isInView(next, "right <= innerWidth")), where);
            }
        }
    }

    /** The group "late" has an offset. "failing" has none, so it lists no topic while it has no members. */
    private void checkOnlyTimeWithMembersMakesAGroupStuck() throws Exception {
        commit("late", "limited");
        await("1", cell("groups", "late", "Lag"));
        pass(4);
        whileConsuming(() -> {
            pass(1);
            assertFalse(browser.evaluate(text("#notices")).contains("stuck"));
        });
        pass(2);
        whileConsuming(() -> {
            pass(1);
            String notices = browser.evaluate(text("#notices"));
            assertTrue(notices.contains("late is stuck in limited-0 at offset 0, for at least 30 s"), notices);
            assertTrue(notices.contains("failing is stuck in limited-0 before its first commit, for at least 30 s"));
            checkOnlyStuckGroupsHaveProblems();
        });
    }

    private void checkOnlyStuckGroupsHaveProblems() throws Exception {
        browser.evaluate(select("#problems") + ".click()");
        assertEquals("failing,late", browser.evaluate(names("groups")));
        browser.evaluate("location.hash = 'topic=limited&problems=true'");
        browser.await("limited", "openTopic");
        assertEquals("failing,late", browser.evaluate(names("topic-groups")));
        browser.evaluate("location.hash = 'topic=limited'");
        browser.await("failing,late,early", names("topic-groups"));
        browser.evaluate("location.hash = ''");
    }

    private void checkUnknownFigures() throws Exception {
        create(NewTopic.builder("split").assignment(List.of(List.of(1), List.of(2))));
        create(NewTopic.builder("gone").assignment(List.of(List.of(2))));
        for (int partition : List.of(0, 0, 1)) {
            send("split", partition, Duration.ofMinutes(-1));
        }
        commit("partial", "split");
        commit("blind", "gone");
        await("3", cell("groups", "partial", "Lag"));
        cluster.close(2);

        await("≥ 2", cell("groups", "partial", "Lag"));
        await("?", cell("groups", "blind", "Lag"));
        assertEquals("?", browser.evaluate(cell("groups", "partial", "Oldest unread")));
        assertEquals("?", browser.evaluate(cell("topics", "split", "Latest record")));
        assertEquals("?", browser.evaluate(cell("partitions", "split-1", "Group lag")));
        await("partial,blind,early,late", names("groups") + ".split(',', 4).join()");
        browser.evaluate("location.hash = 'topic=split'");
        browser.await("≥ 2", cell("topic-groups", "partial", "Lag in this topic"));
        browser.evaluate("location.hash = ''");
        browser.await("true", "openTopic === null");
    }

    private void checkStalenessAtTheEndOfThePage() throws Exception {
        String notice = isInView(select("#staleness"), "top >= 0 && box.height > 0 && box.bottom <= innerHeight");
        String color = "getComputedStyle(" + select("#partitions .good") + ").color";
        String green = browser.evaluate(color);
        browser.evaluate("scrollTo(0, document.body.scrollHeight)");
        assertEquals("false true", browser.evaluate(notice + " + ' ' + (scrollY > innerHeight)"));

        browser.evaluate(select("#auto") + ".click()");
        assertEquals("true", browser.evaluate(notice), "paused");
        browser.evaluate(select("#auto") + ".click()");
        assertEquals("false", browser.evaluate(notice));

        http.close();
        await("true", notice);
        assertTrue(browser.evaluate(text("#staleness")).contains("This data is stale"));
        assertFalse(browser.evaluate(color).equals(green));
    }

    private interface Check {
        void run() throws Exception;
    }

    /** Runs the check while the groups "late" and "failing" each have a member that commits nothing. */
    private void whileConsuming(Check check) throws Exception {
        try (Consumer late = join("late");
                Consumer failing = join("failing")) {
            Cluster.await("the assignments", () -> {
                late.poll(Duration.ofMillis(10));
                failing.poll(Duration.ofMillis(10));
                return !late.assignment().isEmpty() && !failing.assignment().isEmpty();
            });
            await("2", "cluster.groups.filter(group => group.members && group.lag).length");
            check.run();
        }
        await("0", "cluster.groups.filter(group => group.members).length");
    }

    private Consumer join(String group) {
        Consumer consumer = client.consumer(
                ConsumerConfig.builder().groupId(group).enableAutoCommit(false).build());
        consumer.subscribe("limited");
        return consumer;
    }

    /** Shows samples that are 15 s apart, which is the most that counts between two. */
    private void pass(int samples) {
        for (int i = 0; i < samples; i++) {
            await("true", "cluster.sampleTimeMs === " + timeMs.addAndGet(15_000));
        }
    }

    private void create(NewTopic.Builder builder) {
        NewTopic topic = builder.minIsr(1).build();
        client.admin().createTopic(topic);
        cluster.awaitSettled(topic.name());
    }

    private void send(String topic, int partition, Duration ahead) {
        ProducerRecord record = new ProducerRecord(topic, partition, null, new byte[1]);
        client.producer()
                .send(record.withTimestamp(timeMs.get() + ahead.toMillis()))
                .join();
    }

    private void commit(String group, String topic) {
        client.admin().alterConsumerGroupOffsets(group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0)));
    }

    /** Refreshes the page without waiting for its timer, and one reply at a time. */
    private void await(String expected, String script) {
        browser.await(expected, "refresh().then(() => " + script + ")", () -> samplerNs.addAndGet(SAMPLE_PAUSE_NS));
    }

    private static String isInView(String node, String condition) {
        return "(range => (range.selectNode(" + node + "), box = range.getBoundingClientRect(), box." + condition
                + "))(new Range())";
    }

    private static String names(String table) {
        return "[..." + select("#" + table + " tbody") + ".rows].map(row => row.cells[0].textContent).join()";
    }

    private static String cell(String table, String name, String column) {
        String rows = select("#" + table + " table") + ".rows";
        return "[..." + rows + "].find(row => row.cells[0].textContent === '" + name + "')?.cells[[..." + rows
                + "[0].cells].findIndex(cell => cell.textContent === '" + column + "')].textContent";
    }
}
