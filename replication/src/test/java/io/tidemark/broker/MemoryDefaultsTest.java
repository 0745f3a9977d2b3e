package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.internal.MemoryDefaults;
import io.tidemark.broker.internal.MemoryShare;
import io.tidemark.security.SecurityConfig;
import io.tidemark.transport.NettyTransport;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The settings that follow from {@code memory.bytes}. */
class MemoryDefaultsTest {
    private static final long MIB = 1 << 20;

    private static BrokerConfig.Builder config(long memoryBytes) {
        return SingleBroker.config(Path.of("data")).memoryBytes(memoryBytes);
    }

    @Test
    void shouldDivideExactlyTheWhole() {
        assertEquals(
                64 * MIB,
                Stream.of(MemoryShare.values())
                        .filter(share -> share != MemoryShare.TRANSACTIONAL_IDS)
                        .mapToLong(share -> share.of(64 * MIB))
                        .sum());
    }

    @Test
    void shouldSetAsideWorkingMemoryFromTheReplies() {
        BrokerConfig large = config(256 * MIB).lanes(1).build();
        assertEquals(11 * MIB, MemoryDefaults.workingBytes(large.memoryBytes(), large.lanes()));
        assertEquals(
                Math.min(29 * MIB, NettyTransport.directMemoryMax() / 4),
                MemoryDefaults.replyBytes(large.memoryBytes(), large.lanes()));
        assertEquals(7 * MIB, MemoryDefaults.replyBytes(64 * MIB, 16));
    }

    @Test
    void shouldFollowTheHeapAndALowerLimitOnDirectMemory() {
        assertEquals(512 * MIB, MemoryDefaults.memoryBytes(1024 * MIB, 1024 * MIB));
        assertEquals(128 * MIB, MemoryDefaults.memoryBytes(1024 * MIB, 64 * MIB));
        assertEquals(16 * MIB, MemoryDefaults.memoryBytes(24 * MIB, MIB));
        assertTrue(MemoryDefaults.memoryBytes(Long.MAX_VALUE, Long.MAX_VALUE) > 0);
    }

    @Test
    void shouldDeriveOnlyTheSettingsThatAreNotGiven() {
        Properties properties = new Properties();
        properties.setProperty("broker.id", "1");
        properties.setProperty("data.directory", "data");
        properties.setProperty("coordination", "local:");
        properties.setProperty("memory.bytes", Long.toString(64 * MIB));
        properties.setProperty("cleaner.memory.bytes", "4096");

        BrokerConfig config = BrokerConfig.from(properties);

        assertEquals(4096, config.cleanerMemoryBytes());
        assertEquals(MemoryShare.GROUPS.of(64 * MIB), config.groupMemoryBytes());
        assertEquals(MemoryShare.REQUESTS.of(64 * MIB), config.requestMemoryBytes());
    }

    @Test
    void shouldAcceptTheWholeRangeAndNothingBelow() {
        assertEquals(16 * MIB, config(16 * MIB).build().memoryBytes());
        assertTrue(config(Long.MAX_VALUE).build().requestMemoryBytes() <= 512 * MIB);
        String message = assertThrows(IllegalArgumentException.class, config(16 * MIB - 1)::build)
                .getMessage();
        assertTrue(message.contains("memoryBytes"), message);
    }

    @Test
    void shouldDivideTheDefaultAmongBrokers() {
        assertEquals(MemoryDefaults.memoryBytes() / 3, BrokerConfig.memoryBytesForOneOf(3));
        assertEquals(16 * MIB, BrokerConfig.memoryBytesForOneOf(Integer.MAX_VALUE));
        assertThrows(IllegalArgumentException.class, () -> BrokerConfig.memoryBytesForOneOf(0));
    }

    @Test
    void shouldWarnAboutBudgetsThatDoNotFit() {
        BrokerConfig fitting = config(64 * MIB).build();
        BrokerConfig groups = config(64 * MIB).groupMemoryBytes(Long.MAX_VALUE).build();

        assertEquals(Optional.empty(), ConfigRules.memoryWarning(fitting, 76 * MIB, 20 * MIB));
        assertTrue(ConfigRules.memoryWarning(fitting, 76 * MIB - 1, 20 * MIB).isPresent());
        assertTrue(ConfigRules.memoryWarning(fitting, 76 * MIB, 20 * MIB - 1).isPresent());
        assertTrue(ConfigRules.memoryWarning(groups, 128 * MIB, 128 * MIB)
                .orElseThrow()
                .contains("group.memory.bytes=" + Long.MAX_VALUE));
    }

    @Test
    void shouldAllowFewerConnectionsWithTls() {
        Properties tls = new Properties();
        tls.setProperty("ssl.keystore.location", "k");

        assertEquals(
                config(16 * MIB).build().connectionsMax() / 3,
                MemoryDefaults.connectionsMax(16 * MIB, SecurityConfig.from(tls)));
    }
}
