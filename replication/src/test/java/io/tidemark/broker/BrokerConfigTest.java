package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.internal.BrokerSetting;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.TlsConfig;
import io.tidemark.coordination.TlsStore;
import io.tidemark.log.LogConfig;
import io.tidemark.log.TimestampType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BrokerConfigTest {
    // The defaults are the ones which the documentation promises; a default that can lose data is a bug.
    @Test
    void shouldHaveSafeDefaults() {
        BrokerConfig config = valid().build();

        assertEquals(Duration.ofSeconds(6), config.sessionTtl());
        assertEquals(Duration.ofSeconds(10), config.replicaLagMax());
        assertEquals(2, config.minIsr());
        assertEquals(1 << 30, config.segmentBytes());
        assertEquals(4096, config.indexIntervalBytes());
        assertEquals(1 << 20, config.batchBytesMax());
        assertEquals("127.0.0.1", config.host());
        assertEquals("127.0.0.1", config.advertisedHost());
        assertEquals(0, config.port());
    }

    @Test
    void shouldReportTheModeForALossOfCoordination() {
        assertEquals(OnCoordinationLoss.CONTINUE_SAFE, valid().build().onCoordinationLoss());
        for (OnCoordinationLoss mode : OnCoordinationLoss.values()) {
            Properties properties = everyKey();
            properties.setProperty("on.coordination.loss", mode.name());

            assertEquals(mode, BrokerConfig.from(properties).onCoordinationLoss());
            assertEquals(mode, valid().onCoordinationLoss(mode).build().onCoordinationLoss());
        }
    }

    @Test
    void shouldListAllProblemsAtOnceWhenValuesAreOutOfRange() {
        BrokerConfig.Builder builder = BrokerConfig.builder()
                .brokerId(-5)
                .coordination("")
                .port(70_000)
                .minIsr(0)
                .segmentBytes(5000)
                .batchBytesMax(6000);

        String message = problems(builder);

        assertTrue(message.startsWith("invalid broker configuration: "), message);
        assertTrue(message.contains("brokerId must be between 0 and 2147483647: brokerId=-5"), message);
        assertTrue(message.contains("dataDirectory must be set"), message);
        assertTrue(message.contains("coordination must be set; give a URI such as zk://"), message);
        assertTrue(message.contains("port must be between 0 and 65535: port=70000"), message);
        assertTrue(message.contains("minIsr must be between 1 and 100: minIsr=0"), message);
        assertTrue(message.contains("batchBytesMax must not exceed segmentBytes: batchBytesMax=6000"), message);
        assertTrue(message.lines().count() == 1, message);
    }

    // A lag time below the session's time to live would shrink the ISR for pauses which the session survives.
    @Test
    void shouldRejectReplicaLagWhenItIsShorterThanTheSession() {
        String message = problems(valid().sessionTtl(Duration.ofSeconds(8)).replicaLagMax(Duration.ofSeconds(7)));

        assertTrue(message.contains("replicaLagMax=PT7S, sessionTtl=PT8S"), message);
    }

    @Test
    void shouldRejectACommentThatIsJoinedToTheAdvertisedHost() {
        String message = problems(valid().advertisedHost("db7#east"));

        assertTrue(message.contains("must be one host name or IP address"), message);
    }

    @Test
    void shouldRequireAnAdvertisedHostWhenTheHostIsAWildcard() {
        String message = problems(valid().host("0.0.0.0"));

        assertTrue(message.contains("advertisedHost=0.0.0.0; set it explicitly when host=0.0.0.0"), message);
        assertEquals(
                "db7", valid().host("0.0.0.0").advertisedHost("db7").build().advertisedHost());
    }

    @Test
    void shouldRejectCoordinationWhenItHasNoScheme() {
        assertTrue(
                problems(valid().coordination("nowhere")).contains("coordination has no scheme: coordination=nowhere"));
        assertTrue(problems(valid().coordination("zk://a b")).contains("coordination is not a valid URI: "));
    }

    private static Properties everyKey() {
        Properties properties = new Properties();
        properties.setProperty("broker.id", "7");
        properties.setProperty("data.directory", "/tmp/x");
        properties.setProperty("coordination", "local:");
        properties.setProperty("host", "0.0.0.0");
        properties.setProperty("advertised.host", "db7");
        properties.setProperty("coordination.tls.trust.file", "ca.pem");
        properties.setProperty("coordination.tls.verify.hostname", "false");
        properties.setProperty("port", "9092");
        properties.setProperty("lanes", "3");
        properties.setProperty("rack", "r1");
        properties.setProperty("session.ttl.ms", "3000");
        properties.setProperty("replica.lag.max.ms", "4000");
        properties.setProperty("replica.lag.max.records", "4000");
        properties.setProperty("min.isr", "1");
        properties.setProperty("segment.bytes", "1048576");
        properties.setProperty("index.interval.bytes", "512");
        properties.setProperty("batch.bytes.max", "65536");
        properties.setProperty("timestamp.type", "APPEND_TIME");
        properties.setProperty("timestamp.difference.max.ms", "60000");
        properties.setProperty("retention.ms", "-1");
        properties.setProperty("retention.bytes", "1000000000000");
        properties.setProperty("data.bytes.max", "-1");
        properties.setProperty("delete.topic.enable", "false");
        properties.setProperty("reserve.bytes", "5000000000");
        properties.setProperty("scrub.interval.ms", "86400000");
        properties.setProperty("flush.interval.ms", "1000");
        properties.setProperty("recovery.threads", "9");
        properties.setProperty("start.timeout.ms", "2000");
        properties.setProperty("close.timeout.ms", "1500");
        properties.setProperty("on.coordination.loss", "CONTINUE_ACKS_ALL");
        properties.setProperty("auto.leader.rebalance.enable", "false");
        properties.setProperty("leader.imbalance.percent", "25");
        properties.setProperty("leader.rebalance.interval.ms", "3000");
        properties.setProperty("leader.election.wait.time.ms", "7000");
        return properties;
    }

    @Test
    void shouldReadEveryKeyWhenMadeFromProperties() {
        BrokerConfig config = BrokerConfig.from(everyKey());

        assertEquals(
                BrokerConfig.builder()
                        .brokerId(7)
                        .dataDirectory(Path.of("/tmp/x"))
                        .coordination("local:")
                        .coordinationSecurity(CoordinationSecurity.none()
                                .with(TlsConfig.ofTrust(TlsStore.of(Path.of("ca.pem")))
                                        .withoutHostnameCheck()))
                        .host("0.0.0.0")
                        .advertisedHost("db7")
                        .port(9092)
                        .lanes(3)
                        .rack("r1")
                        .sessionTtl(Duration.ofSeconds(3))
                        .replicaLagMax(Duration.ofSeconds(4))
                        .replicaLagMaxRecords(BrokerConfig.KAFKA_08_LAG_RECORDS)
                        .onCoordinationLoss(OnCoordinationLoss.CONTINUE_ACKS_ALL)
                        .minIsr(1)
                        .deleteTopicEnable(false)
                        .segmentBytes(1048576)
                        .indexIntervalBytes(512)
                        .batchBytesMax(65536)
                        .timestamps(defaults -> new TimestampConfig(TimestampType.APPEND_TIME, Duration.ofMinutes(1)))
                        .retentionAge(LogConfig.FOREVER)
                        .retentionBytes(1_000_000_000_000L)
                        .dataBytesMax(LogConfig.UNLIMITED)
                        .reserveBytes(5_000_000_000L)
                        .scrubInterval(Duration.ofDays(1))
                        .flushInterval(Duration.ofSeconds(1))
                        .recoveryThreads(9)
                        .threading(ThreadingMode.DEDICATED)
                        .startTimeout(Duration.ofSeconds(2))
                        .closeTimeout(Duration.ofMillis(1500))
                        .controller(defaults ->
                                new ControllerConfig(false, 25, Duration.ofSeconds(3), Duration.ofSeconds(7)))
                        .build(),
                config);
    }

    // The password is in a file, and neither it nor a user in the URI is ever shown.
    @Test
    void shouldReadCredentialsFromAFile(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("credentials"), "user=alice\npassword=hush-31\n");
        Properties properties = new Properties();
        properties.setProperty("broker.id", "7");
        properties.setProperty("data.directory", "/tmp/x");
        properties.setProperty("coordination", "zk://127.0.0.1/test");
        properties.setProperty("coordination.credentials.file", file.toString());

        BrokerConfig config = BrokerConfig.from(properties);

        Credentials credentials = config.coordinationSecurity().credentials().orElseThrow();
        assertEquals("alice", credentials.user());
        assertEquals("hush-31", credentials.password().reveal());
        assertFalse(config.toString().contains("hush-31"), config.toString());
        properties.setProperty("coordination", "zk://alice:hush-31@127.0.0.1/test");
        properties.setProperty(
                "coordination.credentials.file", directory.resolve("none").toString());
        assertRejectedWithout("hush-31", "credentials cannot be read: file=" + directory.resolve("none"), properties);
        properties.remove("coordination.credentials.file");
        assertRejectedWithout("hush-31", "coordination must not contain user info", properties);
    }

    private static void assertRejectedWithout(String secret, String expected, Properties properties) {
        String message =
                String.valueOf(assertThrows(IllegalArgumentException.class, () -> BrokerConfig.from(properties))
                        .getMessage());
        assertTrue(message.contains(expected), message);
        assertFalse(message.contains(secret), message);
    }

    // A misspelt key must not be taken as "use the default".
    @Test
    void shouldRejectPropertiesWhenAKeyIsUnknownOrAValueIsNotANumber() {
        Properties properties = new Properties();
        properties.setProperty("broker.ids", "7");
        properties.setProperty("port", "http");

        String message =
                String.valueOf(assertThrows(IllegalArgumentException.class, () -> BrokerConfig.from(properties))
                        .getMessage());

        assertTrue(message.contains("unknown key: key=broker.ids (did you mean 'broker.id'?)"), message);
        assertTrue(message.contains("port must be a whole number: port=http"), message);
    }

    @Test
    void shouldBeAValueThatIsIndependentOfItsBuilder() {
        BrokerConfig.Builder builder = valid().host("first");
        BrokerConfig first = builder.build();
        BrokerConfig second = builder.host("second").build();
        assertEquals("first", first.host());
        assertEquals("second", second.advertisedHost());
        assertNotEquals(first, second);
        assertEquals(first.hashCode(), valid().host("first").build().hashCode());
        assertTrue(first.toString().startsWith("BrokerConfig[brokerId=1, dataDirectory=data, "), first.toString());
    }

    @Test
    void shouldHaveAnAccessorForEverySetting() throws ReflectiveOperationException {
        BrokerConfig config = BrokerConfig.from(everyKey());
        for (BrokerSetting<?> setting : BrokerSetting.all()) {
            Object value = BrokerConfig.class.getMethod(setting.name()).invoke(config);
            assertTrue(config.toString().contains(setting.name() + "=" + value), setting.name());
        }
    }

    private static BrokerConfig.Builder valid() {
        return BrokerConfig.builder().brokerId(1).dataDirectory(Path.of("data")).coordination("local:");
    }

    private static String problems(BrokerConfig.Builder builder) {
        return String.valueOf(
                assertThrows(IllegalArgumentException.class, builder::build).getMessage());
    }
}
