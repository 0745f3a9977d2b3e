package io.tidemark.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Admin;
import io.tidemark.client.TidemarkException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.TxnResult;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.partition.PartitionId;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real broker that knows a topic, but not the state of each partition. */
@Tag("slow")
final class MissingStateTest {
    @Test
    void shouldNeverDescribeOnlySomePartitions(@TempDir Path root) {
        BrokerConfig config = SingleBroker.config(root).build();
        try (LocalStore store = LocalStore.create();
                Coordination coordination = store.connect(CoordinationConfig.defaults())) {
            Key key;
            try (Broker broker = Broker.start(config, coordination)) {
                Admin admin = broker.client().admin();
                admin.createTopic("t", 3, 1);
                admin.createTopic("other", 1, 1);
                key = MetadataKeys.partitionState(
                        "t", new PartitionId(admin.describeTopic("t").topicId(), 1));
                broker.client().producer().send("t", 1, null, new byte[1]).join();
            }
            byte[] state = replace(coordination, key, "{".getBytes(UTF_8));

            try (Broker broker = Broker.start(config, coordination)) {
                Admin admin = broker.client().admin();
                TidemarkException failure = assertThrows(TidemarkException.class, () -> admin.describeTopic("t"));
                assertTrue(failure.getMessage().contains("lacks the state of a partition"), failure.getMessage());
                assertEquals(1, admin.describeTopic("other").partitions().size());

                replace(coordination, key, state);
                assertEquals(
                        1,
                        broker.client()
                                .producer()
                                .send("t", 1, null, new byte[1])
                                .join()
                                .offset());
                assertEquals(3, admin.describeTopic("t").partitions().size());
            }
        }
    }

    /** Returns the previous value. */
    private static byte[] replace(Coordination coordination, Key key, byte[] value) {
        Entry entry = coordination
                .get(key, ReadMode.LINEARIZABLE)
                .toCompletableFuture()
                .join()
                .orElseThrow();
        Txn txn = Txn.builder().update(key, value, entry.version()).build();
        assertInstanceOf(
                TxnResult.Committed.class,
                coordination.commit(txn).toCompletableFuture().join());
        return entry.value();
    }
}
