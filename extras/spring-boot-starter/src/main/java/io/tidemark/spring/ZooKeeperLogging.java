package io.tidemark.spring;

import java.util.List;
import java.util.Locale;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggerConfiguration;
import org.springframework.boot.logging.LoggingSystem;

/** Default levels for ZooKeeper, which logs hundreds of lines at each start. Tidemark logs the relevant events. */
final class ZooKeeperLogging {
    private static final String ZOOKEEPER = "org.apache.zookeeper";

    /** These log an error with a stack trace for a failed connection, which ZooKeeper then tries again. */
    private static final List<String> SILENCED =
            List.of(ZOOKEEPER + ".ClientCnxnSocketNetty", ZOOKEEPER + ".server.quorum.Learner");

    private ZooKeeperLogging() {}

    /** Sets the levels if the URI is ZooKeeper's, except those that the application has chosen. */
    static void applyDefaults(LoggingSystem logging, String coordination) {
        if (!coordination.toLowerCase(Locale.ROOT).matches("zk(\\+embedded)?://.*")) {
            return;
        }
        try {
            LoggerConfiguration root = logging.getLoggerConfiguration(LoggingSystem.ROOT_LOGGER_NAME);
            if (root == null || !List.of(LogLevel.INFO, LogLevel.WARN).contains(root.getEffectiveLevel())) {
                return;
            }
            SILENCED.forEach(name -> setUnlessChosen(logging, name, LogLevel.OFF));
            setUnlessChosen(logging, ZOOKEEPER, LogLevel.ERROR);
        } catch (UnsupportedOperationException notManaged) {
            // The application has turned Spring's logging system off.
        }
    }

    private static void setUnlessChosen(LoggingSystem logging, String logger, LogLevel level) {
        for (String name = logger; !name.isEmpty(); name = name.substring(0, Math.max(0, name.lastIndexOf('.')))) {
            LoggerConfiguration found = logging.getLoggerConfiguration(name);
            if (found != null && found.getConfiguredLevel() != null) {
                return;
            }
        }
        logging.setLogLevel(logger, level);
    }
}
