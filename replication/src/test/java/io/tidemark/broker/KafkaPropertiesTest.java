package io.tidemark.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.internal.support.TypedProperties;
import io.tidemark.security.SecurityConfig;
import io.tidemark.security.SecurityProtocol;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Broker properties under Kafka's names. In the inputs, " & " separates lines. */
class KafkaPropertiesTest {
    private static final String BASE = "broker.id=1 & log.dirs=/data & zookeeper.connect=zk1:2181 & ";
    private static final String KRAFT = "process.roles=broker,controller & node.id=4 & log.dirs=/data"
            + " & controller.quorum.voters=4@localhost:9093 & controller.listener.names=CONTROLLER"
            + " & listeners=PLAINTEXT://:9092,CONTROLLER://:9093 & inter.broker.listener.name=PLAINTEXT"
            + " & advertised.listeners=PLAINTEXT://outside:19092,CONTROLLER://:9093"
            + " & listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL";

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            log.retention.hours=2                                 | retention.ms=7200000
            log.retention.hours=2 & log.retention.minutes=3       | retention.ms=180000
            log.retention.minutes=3 & log.retention.ms=4          | retention.ms=4
            log.retention.hours=-1                                | retention.ms=-1
            log.retention.hours=2147483647                        | retention.ms=-1
            log.retention.hours=1 & retention.ms=3600000          | retention.ms=3600000
            log.retention.bytes=-1 & queued.max.request.bytes=-1  | retention.bytes=-1
            log.flush.interval.ms=9223372036854775807             | flush.interval.ms=-1
            leader.imbalance.check.interval.seconds=300           | leader.rebalance.interval.ms=300000
            zookeeper.session.timeout.ms=18000                    | session.ttl.ms=18000 & replica.lag.max.ms=30000
            min.insync.replicas=3 & replica.lag.max.messages=9    | min.isr=3 & replica.lag.max.records=9
            log.message.timestamp.type=LogAppendTime              | timestamp.type=append_time
            log.roll.hours=1 & log.cleanup.policy=compact         | segment.ms=3600000 & cleanup.policy=compact
            log.message.timestamp.after.max.ms=9223372036854775807 | broker.id=1
            transactional.id.expiration.ms=604800000              | broker.id=1
            transactional.id.expiration.ms=9223372036854775807    | transactional.id.expiration.ms=-1
            max.connections.per.ip.overrides=                     | broker.id=1
            listeners=plaintext://[::1]:9092                      | host=::1 & port=9092
            delete.topic.enable=FALSE  & zookeeper.set.acl=false  | delete.topic.enable=false
            """)
    void shouldMeanTheSameAsTheOwnKeys(String kafka, String own) {
        assertEquals(BrokerConfig.from(lines(BASE + own)), BrokerConfig.from(lines(BASE + kafka)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            log.dirs=/a,/b                                | log.dirs must name one directory
            log.dirs="/a"                                 | without quotes
            log.retention.hours=1 & retention.ms=1        | log.retention.hours conflicts with retention.ms
            log.retention.hours=7x                        | log.retention.hours must be a whole number
            log.retention.huors=1                         | (did you mean 'log.retention.hours'?)
            transactional.id.expiraton.ms=1               | (did you mean 'transactional.id.expiration.ms'?)
            group.consumer.sesion.timeout.ms=9000         | (did you mean 'group.consumer.session.timeout.ms'?)
            transactional.id.expiration.ms=0              | is set by transactional.id.expiration.ms
            transactional.id.expiration.ms=never          | transactional.id.expiration.ms must be
            transactional.id.expiration.ms=               | transactional.id.expiration.ms must be
            group.consumer.session.timeout.ms=99          | is set by group.consumer.session.timeout.ms
            group.consumer.session.timeout.ms=1800001     | is set by group.consumer.session.timeout.ms
            log.segment.bytes=10                          | (from log.segment.bytes=10)
            log.segment.bytes=65536                       | segmentBytes is set by log.segment.bytes
            session.ttl.ms=20000                          | replicaLagMax is set by replica.lag.max.ms
            max.connections=0                             | connectionsMax is set by max.connections
            log.cleanup.policy=shred                      | unknown cleanup policy
            log.flush.interval.messages=1                 | durability=fsynced
            create.topic.policy.class.name=Policy         | unsupported Kafka feature
            process.roles=controller                      | no separate controller nodes
            zookeeper.connect=a:1/x,b:1/x                 | chroot only at the end
            zookeeper.connect=me:hush@a:1                 | zookeeper.connect must be
            listeners=PLAINTEXT://a:1 & port=2            | listeners conflicts with port
            listeners=PLAINTEXT://a:1,SSL://a:2           | must have one listener
            listeners=a:1                                 | must be NAME://HOST:PORT
            listeners=OUTSIDE://a:1                       | has no known protocol
            listeners=SSL://a:1                           | need ssl.keystore.location
            advertised.listeners=SASL_PLAINTEXT://a:1     | need sasl.credentials.file
            listener.security.protocol.map=PLAINTEXT:SSL  | need ssl.keystore.location
            inter.broker.listener.name=SSL                | need ssl.keystore.location
            zookeeper.ssl.keystore.password=hush          | unsupported security key
            controller.ssl.key=hush                       | unsupported security key
            ssl.keystore.pasword=hush                     | (did you mean 'ssl.keystore.password'?)
            hush-on-its-own-line                          | a line is not key=value
            a=1 & b=1 & c=1 & d=1 & e=1 & f=1 & g=1       | and 2 more
            """)
    void shouldRejectInOneShortLineWithoutSecrets(String text, String expected) {
        String message = problem(BASE + text);

        assertTrue(message.contains(expected), message);
        assertTrue(message.length() < 250, message);
        assertFalse(message.contains("hush"), message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '^', textBlock = """
            rack=north # zone           | rack has a comment
            rack=north #2nd floor       | rack has a comment
            rack=north ; zone           | rack has a comment
            rack= # none                | rack has a comment
            broker.rack='north'         | broker.rack starts with a quote
            advertised.host="h1"        | advertised.host starts with a quote
            kafka.advertised.host=h //x | kafka.advertised.host has a comment
            host.name=\u201Ch1\u201D    | host.name starts with a quote
            """)
    void shouldRejectACommentOrQuotesInAHostOrRack(String line, String expected) {
        String message = problem(BASE + line);

        assertTrue(message.contains(expected), message);
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '^',
            value = {"a#1", "Rack #1", "Rack #12B", "row 7", "jo's"})
    void shouldAcceptOtherRacks(String rack) {
        assertEquals(rack, BrokerConfig.from(lines(BASE + "rack=" + rack)).rack());
    }

    @Test
    void shouldWarnOnceOfTuningKeysAndSeparatelyOfFlushing() {
        GivenProperties given = new GivenProperties(
                lines(BASE + "num.io.threads=8 & transaction.state.log.min.isr=1 & log.flush.interval.messages=10000"
                        + " & zookeeper.connect=zk1:2181, zk2:2181/apps/log"),
                new Properties());

        assertEquals(
                "zk://zk1:2181,zk2:2181/apps/log", BrokerProperties.parse(given).coordination());
        assertEquals(2, given.warnings().size());
        assertTrue(given.warnings().get(0).contains("log.flush.interval.messages=10000"));
        assertTrue(given.warnings().get(1).endsWith("keys=[num.io.threads, transaction.state.log.min.isr]"));
    }

    @ParameterizedTest
    @CsvSource({"86400000,false", "86400001,true", "99999999999999999999,true", "-1,false", "long,false", "'',false"})
    void shouldWarnOfATransactionTimeoutAboveTheLimit(String value, boolean isAbove) {
        GivenProperties given =
                new GivenProperties(lines(BASE + "transaction.max.timeout.ms=" + value), new Properties());

        BrokerProperties.parse(given);

        assertEquals(isAbove, given.warnings().stream().anyMatch(warning -> warning.contains("24 hours")));
    }

    @Test
    void shouldLoadAKraftFileOnceItHasACoordinationService() {
        assertTrue(problem(KRAFT).contains("KRaft (process.roles) is not supported; set coordination"));

        BrokerConfig config = BrokerConfig.from(lines(KRAFT), lines("coordination=local:"));

        assertEquals(
                List.of(4, "0.0.0.0", 9092, "outside", 19092),
                List.of(
                        config.brokerId(),
                        config.host(),
                        config.port(),
                        config.advertisedHost(),
                        config.advertisedPort()));
    }

    @Test
    void shouldRequireTlsForAnSslListener() {
        SecurityConfig security = BrokerConfig.from(lines(BASE + "listeners=SSL://a:1 & ssl.keystore.location=a.pem"))
                .security();

        assertEquals(SecurityProtocol.SSL, security.protocol());
        assertFalse(security.allowPlaintext());
    }

    @Test
    void shouldLetOverridesWinUnderAnyName() {
        BrokerConfig config = BrokerConfig.from(
                lines(BASE + "log.dirs=/a,/b & log.retention.ms=5 & min.isr=1 & listeners=PLAINTEXT://a:1"),
                lines("data.directory=/c & log.retention.hours=1 & min.insync.replicas=3 & port=2"));

        assertEquals(
                List.of(Path.of("/c"), Duration.ofHours(1), 3, "a", 2),
                List.of(config.dataDirectory(), config.retentionAge(), config.minIsr(), config.host(), config.port()));
    }

    @Test
    void shouldReadNumbersAndAByteOrderMarkThatTheApplicationLeftIn() {
        Properties properties = lines(BASE);
        properties.put("\uFEFFmin.insync.replicas", 3);

        assertEquals(3, BrokerConfig.from(properties).minIsr());
    }

    private static String problem(String text) {
        return String.valueOf(assertThrows(IllegalArgumentException.class, () -> BrokerConfig.from(lines(text)))
                .getMessage());
    }

    private static Properties lines(String text) {
        return TypedProperties.parse(text.replace(" & ", "\r\n").getBytes(UTF_8), Path.of("typed.properties"));
    }
}
