package io.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.internal.support.TypedProperties;
import io.tidemark.log.Compression;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Client properties under Kafka's old and new names. In the inputs, a space separates lines. */
class ClientPropertiesTest {
    @Test
    void shouldReadTheProducerKeysOfKafka08() {
        Properties old = lines("metadata.broker.list=a:1 producer.type=sync request.required.acks=1 acks=LEADER"
                + " compression.codec=1 serializer.class=Encoder queue.buffering.max.ms=5");

        assertEquals("a:1", new ClientProperties(old).target());
        assertEquals(
                ProducerConfig.builder()
                        .acks(Acks.LEADER)
                        .compression(Compression.GZIP)
                        .linger(Duration.ofMillis(5))
                        .build(),
                ProducerConfig.from(old));
    }

    @Test
    void shouldReadTheConsumerKeysOfKafka08() {
        Properties old = lines("zookeeper.connect=a:1/x group.id=g auto.offset.reset=largest auto.commit.enable=TRUE");

        assertEquals("zk://a:1/x", new ClientProperties(old).target());
        assertEquals(
                ConsumerConfig.builder()
                        .groupId("g")
                        .autoOffsetReset(OffsetReset.LATEST)
                        .enableAutoCommit(true)
                        .build(),
                ConsumerConfig.from(old));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            acks=all request.required.acks=1  | acks conflicts with request.required.acks
            request.required.acks=2           | request.required.acks=2, allowed
            ack=1                             | (did you mean 'acks'?)
            isolation.levle=read_committed    | (did you mean 'isolation.level'?)
            transaction.id=orders             | (did you mean 'transactional.id'?)
            transaction.timout.ms=5           | (did you mean 'transaction.timeout.ms'?)
            transaction.timeout.ms=soon       | transaction.timeout.ms=soon, allowed
            securty.protocol=SSL              | (did you mean 'security.protocol'?)
            sasl.oauthbearer.secret=hush      | unsupported security key
            """)
    void shouldRejectWhatMustNotBeIgnored(String text, String expected) {
        String message = assertThrows(IllegalArgumentException.class, () -> ProducerConfig.from(lines(text)))
                .toString();

        assertTrue(message.contains(expected), message);
        assertFalse(message.contains("hush"), message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            isolation.levle=read_committed | (did you mean 'isolation.level'?)
            isolation.level=read_commited  | allowed: read_committed, read_uncommitted
            isolation.level=               | allowed: read_committed, read_uncommitted
            """)
    void shouldRejectAMisspelledIsolationLevel(String text, String expected) {
        String message = assertThrows(IllegalArgumentException.class, () -> ConsumerConfig.from(lines(text)))
                .toString();

        assertTrue(message.contains(expected), message);
    }

    @ParameterizedTest
    @CsvSource({"read_committed,READ_COMMITTED", "READ_COMMITTED,READ_COMMITTED", "read_uncommitted,READ_UNCOMMITTED"})
    void shouldReadTheIsolationLevel(String text, IsolationLevel expected) {
        assertEquals(
                expected, ConsumerConfig.from(lines("isolation.level=" + text)).isolationLevel());
    }

    private static Properties lines(String text) {
        return TypedProperties.parse(text.replace(' ', '\n').getBytes(UTF_8), Path.of("typed.properties"));
    }
}
