package io.tidemark.tools.compat;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.log.LogConfig;
import java.nio.file.Path;

/** A single broker with small segments, which keeps its metadata in its data directory. */
final class SampleBroker {
    private SampleBroker() {}

    static Broker start(Path directory) {
        return Broker.start(config(directory).build());
    }

    static BrokerConfig.Builder config(Path directory) {
        return BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory.resolve("broker-1"))
                .coordination("local:")
                .port(0)
                .lanes(1)
                .segmentBytes(4096)
                .batchBytesMax(2048)
                .retentionAge(LogConfig.FOREVER);
    }
}
