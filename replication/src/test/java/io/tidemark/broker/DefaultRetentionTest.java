package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A start without {@code retention.ms} does not shorten the retention. */
class DefaultRetentionTest {
    private static final Duration WEEK = Duration.ofDays(7);

    @TempDir
    Path directory;

    private void runWith(Duration age) {
        Broker.start(SingleBroker.config(directory).retentionAge(age).build()).close();
    }

    private Duration withoutTheKey() {
        try (LogStore store = LogStore.open(directory, LogStoreConfig.builder().build())) {
            return DefaultRetention.resolve(
                            SingleBroker.config(directory).build(),
                            store.replicas().life())
                    .retentionAge();
        }
    }

    @Test
    void shouldKeepALongerRetentionUntilTheKeyChangesIt() {
        assertEquals(WEEK, withoutTheKey());
        for (Duration longer : new Duration[] {LogConfig.FOREVER, Duration.ofDays(30)}) {
            runWith(longer);
            Broker.start(SingleBroker.config(directory).build()).close();
            assertEquals(longer, withoutTheKey());
        }
        runWith(WEEK);
        assertEquals(WEEK, withoutTheKey());
        runWith(Duration.ofHours(1));
        assertEquals(WEEK, withoutTheKey());
    }

    @Test
    void shouldDeleteNothingIfTheFileIsCorrupt() throws IOException {
        runWith(Duration.ofDays(30));
        Files.writeString(directory.resolve("tidemark.retention"), "version=1\nretentionAge=PT1S\n");
        assertEquals(LogConfig.FOREVER, withoutTheKey());
    }
}
