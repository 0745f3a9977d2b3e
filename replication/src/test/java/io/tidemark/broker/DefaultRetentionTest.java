package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Client;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.coordination.Await;
import io.tidemark.log.LogConfig;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Topics without a retention of their own, on a broker with a size limit. */
@Tag("slow")
class DefaultRetentionTest {
    private static final byte[] VALUE = new byte[50_000];

    // The ledger's records are the oldest, so they go first unless the broker ranks the two topics differently.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldSpareOnlyAChosenUnlimitedRetentionInAFlood(boolean isChosenOnTheBroker, @TempDir Path root) {
        BrokerConfig.Builder config = BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(root)
                .coordination("local:")
                .dataBytesMax(40L * VALUE.length);
        NewTopic.Builder ledger = small("ledger");
        NewTopic.Builder clicks = small("clicks");
        if (isChosenOnTheBroker) {
            config.retentionAge(LogConfig.FOREVER);
            clicks.setting("retention.ms", "30d");
        } else {
            ledger.setting("retention.ms", "-1");
        }
        try (Broker broker = Broker.start(config.build());
                Client client = broker.client();
                Producer producer = client.producer()) {
            client.admin().createTopic(ledger.build());
            client.admin().createTopic(clicks.build());
            send(producer, "ledger", 30);
            send(producer, "clicks", 30);

            Await.until(() -> "the deletion of clicks", () -> start(client, "clicks") >= 10);
            assertEquals(0, start(client, "ledger"));
        }
    }

    private static NewTopic.Builder small(String name) {
        return NewTopic.builder(name).partitions(1).setting("segment.bytes", "128KiB");
    }

    private static void send(Producer producer, String topic, int count) {
        for (int i = 0; i < count; i++) {
            producer.send(topic, null, VALUE).join();
        }
    }

    private static long start(Client client, String topic) {
        return client.admin()
                .topicUsage(List.of(topic))
                .get(0)
                .partitions()
                .get(0)
                .startOffset();
    }
}
