package io.tidemark.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggerConfiguration;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

final class ZooKeeperLoggingTest {
    private static final String ZOOKEEPER = "org.apache.zookeeper";
    private static final String LEARNER = ZOOKEEPER + ".server.quorum.Learner";

    private final Map<String, LogLevel> levels = new HashMap<>(Map.of("ROOT", LogLevel.INFO));
    private final LoggingSystem logging = new LoggingSystem() {
        @Override
        public void beforeInitialize() {}

        @Override
        public void setLogLevel(String name, LogLevel level) {
            levels.put(name, level);
        }

        @Override
        public LoggerConfiguration getLoggerConfiguration(String name) {
            return levels.containsKey(name) ? new LoggerConfiguration(name, levels.get(name), levels.get(name)) : null;
        }
    };

    @ParameterizedTest
    @CsvSource({
        "ROOT,                        INFO,  ERROR, OFF",
        "ROOT,                        DEBUG,      ,",
        "ROOT,                        OFF,        ,",
        "org.apache,                  INFO,       ,",
        "org.apache.zookeeper,        WARN,  WARN,",
        "org.apache.zookeeper.server, INFO,  ERROR,"
    })
    void shouldSetOnlyLevelsThatTheApplicationLeftOpen(
            String logger, LogLevel chosen, LogLevel ofZooKeeper, LogLevel ofLearner) {
        levels.put(logger, chosen);

        ZooKeeperLogging.applyDefaults(logging, "zk+embedded://h1,h2,h3/t");

        assertEquals(ofZooKeeper, levels.get(ZOOKEEPER));
        assertEquals(ofLearner, levels.get(LEARNER));
    }

    // This class path has no ZooKeeper back end, so the start ends after the levels are set.
    @Test
    @Tag("slow")
    void shouldApplyOnlyToAnApplicationThatUsesZooKeeper() {
        var runner = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(TidemarkAutoConfiguration.class))
                .withBean(LoggingSystem.class, () -> logging);

        runner.withPropertyValues("tidemark.client.bootstrap-servers=etcd://127.0.0.1:1/t")
                .run(context -> assertEquals(null, levels.get(ZOOKEEPER)));
        runner.withPropertyValues("tidemark.client.bootstrap-servers=zk://127.0.0.1:1/t")
                .run(context -> assertEquals(LogLevel.ERROR, levels.get(ZOOKEEPER)));
    }
}
