package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerSetting;
import io.tidemark.log.LogConfig;
import io.tidemark.log.StorageException;
import io.tidemark.log.replica.BrokerLife;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a start without {@code retention.ms} from deleting records that the broker's earlier setting kept. */
final class DefaultRetention {
    private static final Logger LOG = LoggerFactory.getLogger(DefaultRetention.class);

    private DefaultRetention() {}

    /** Records a given retention, and returns the configuration to run with. */
    static BrokerConfig resolve(BrokerConfig config, BrokerLife directory) {
        Duration standard = BrokerSetting.RETENTION_AGE.defaultValue();
        Duration configured = config.retentionAge();
        try {
            Duration recorded = directory.retentionAge().orElse(standard);
            if (config.isGiven(BrokerSetting.RETENTION_AGE)) {
                // Only a retention above the default needs a record.
                Duration next = configured.compareTo(standard) > 0 ? configured : standard;
                if (!next.equals(recorded)) {
                    directory.recordRetentionAge(next);
                }
            } else if (recorded.compareTo(configured) > 0) {
                LOG.warn(
                        "broker {} keeps the retention of an earlier start: retention.ms={}; set the key to confirm or"
                                + " change it",
                        config.brokerId(),
                        recorded.equals(LogConfig.FOREVER) ? -1 : recorded.toMillis());
                return config.with(BrokerSetting.RETENTION_AGE, recorded);
            }
            return config;
        } catch (StorageException failed) {
            throw new BrokerStartException(
                    "the data directory cannot be used: brokerId=" + config.brokerId() + ": " + failed.getMessage(),
                    failed);
        }
    }
}
