package io.tidemark.text;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.ProducerConfig;
import io.tidemark.metadata.image.TopicConfig;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class UnitTest {
    private static final String BROKER = "broker.id=1 data.directory=d coordination=local: ";

    @ParameterizedTest
    @CsvSource(textBlock = """
            retention.ms,    7d,       604800000
            retention.ms,    7 Days,   604800000
            retention.ms,    1m,       60000
            retention.ms,    500MS,    500
            retention.ms,    1.5h,     5400000
            retention.ms,    1h30m,    5400000
            retention.ms,    PT1H30M,  5400000
            retention.ms,    100000w,  60480000000000
            retention.ms,    -1,       -1
            idle.yield.us,   0.5ms,    500
            retention.bytes, 10MB,     10485760
            retention.bytes, 1m,       1048576
            data.bytes.max,  1.5GiB,   1610612736
            buffer.memory,   4Gi,      4294967296
            rack,            7d,       7d
            """)
    void shouldConvertToTheUnitOfTheKey(String key, String text, String plain) {
        assertEquals(plain, Unit.toPlain(key, text));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            retention.ms,    1M,             could mean months
            retention.ms,    P1M,            with a unit
            retention.ms,    -1d,            0 or more
            retention.ms,    PT-1S,          with a unit
            retention.ms,    0.5ms,          whole number of milliseconds
            retention.ms,    1.5,            with a unit
            retention.ms,    1h30,           with a unit
            retention.ms,    1m1h,           with a unit
            retention.ms,    1GiB,           with a unit
            retention.ms,    1e3,            with a unit
            retention.ms,    '1,5h',         with a unit
            retention.ms,    999999999999d,  at most
            retention.bytes, 8388608TiB,     at most
            retention.bytes, 7d,             KiB
            retention.bytes, 1G1M,           KiB
            retention.bytes, 0.1KiB,         whole number of bytes
            """)
    void shouldRejectWhatIsNotExact(String key, String text, String expected) {
        assertRejected(expected, () -> Unit.toPlain(key, text));
        assertRejected(key + "=" + text, () -> new TopicConfig(Map.of(key, text)));
        assertRejected(key + "=" + text, () -> BrokerConfig.from(properties(BROKER + key + "=" + text)));
    }

    @Test
    void shouldReadBrokerKeysUnderBothNames() {
        assertEquals(
                BrokerConfig.from(properties(BROKER + "retention.ms=5400000 segment.bytes=1048576 segment.ms=86400000"
                        + " cleaner.memory.bytes=2048 leader.rebalance.interval.ms=90000 idle.yield.us=1000"
                        + " security.reload.interval.ms=5000")),
                BrokerConfig.from(properties(BROKER + "log.retention.hours=90m retention.ms=1.5h log.segment.bytes=1M"
                        + " segment.ms=1d log.cleaner.dedupe.buffer.size=2k leader.rebalance.interval.ms=90s"
                        + " idle.yield.us=1ms security.reload.interval.ms=5s")));
        assertRejected(
                "too large: segment.bytes=4GiB", () -> BrokerConfig.from(properties(BROKER + "segment.bytes=4GiB")));
        assertRejected("number of hours", () -> BrokerConfig.from(properties(BROKER + "log.retention.hours=1y")));
        assertRejected("whole number", () -> BrokerConfig.from(properties(BROKER + "num.partitions=1k")));
    }

    @Test
    void shouldReadClientKeys() {
        Properties given = properties("request.timeout.ms=2m linger.ms=1s queue.buffering.max.ms=1000"
                + " batch.size=64KiB max.partition.fetch.bytes=2MB");

        assertEquals(Duration.ofMinutes(2), ClientConfig.from(given).requestTimeout());
        assertEquals(Duration.ofSeconds(1), ProducerConfig.from(given).linger());
        assertEquals(64 << 10, ProducerConfig.from(given).batchBytes());
        assertEquals(2 << 20, ConsumerConfig.from(given).fetchMaxBytes());
        assertRejected("batch.size=4GiB", () -> ProducerConfig.from(properties("batch.size=4GiB")));
        assertRejected("linger.ms=1M", () -> ProducerConfig.from(properties("linger.ms=1M")));
    }

    private static void assertRejected(String expected, Executable call) {
        String message = assertThrows(IllegalArgumentException.class, call).getMessage();
        assertTrue(message.contains(expected), message);
    }

    private static Properties properties(String pairs) {
        Properties properties = new Properties();
        for (String pair : pairs.split(" ", -1)) {
            String[] parts = pair.split("=", 2);
            properties.setProperty(parts[0], parts[1]);
        }
        return properties;
    }
}
