package io.tidemark.backup.internal.restore;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.backup.internal.Leaders;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.consumer.BatchReader;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.TopicPartition;
import io.tidemark.wire.GroupOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The offsets after a restored partition's last record. KafkaJS passes them only as a part of that record's batch. */
@Tag("slow")
class RestoredTailTest extends OneBroker {
    @Test
    void shouldPutTheLastMarkerIntoAFullBatch() throws InterruptedException {
        transact(250, 1_000, true);

        assertEquals(List.of("250 records up to 251"), restoredBatches(251));
    }

    @Test
    void shouldKeepALongAbortedTailApart() throws InterruptedException {
        transact(5, 1, true);
        transact(500, 1, false);

        assertEquals(List.of("5 records up to 5", "0 records up to 507"), restoredBatches(507));
    }

    private void transact(int records, int bytes, boolean commits) {
        try (Producer producer = cluster.client()
                .producer(ProducerConfig.builder().transactionalId("shop").build())) {
            producer.beginTransaction();
            for (int i = 0; i < records; i++) {
                var unused = producer.send("orders", 0, null, new byte[bytes]);
            }
            producer.flush();
            if (commits) {
                producer.commitTransaction();
            } else {
                producer.abortTransaction();
            }
        }
    }

    private List<String> restoredBatches(long end) throws InterruptedException {
        await("the last marker", () -> cluster.dump("orders").get(0).equals("# 0.." + end));
        store.backup().runOnce(cluster.client());
        store.restore().topic("orders", "copy").plan(cluster.client()).run();

        final List<String> batches = new ArrayList<>();
        final BatchReader.Handler handler = new BatchReader.Handler() {
            @Override
            public void onBatch(TopicPartition partition, RecordBatch batch, boolean isAborted) {
                batches.add(batch.recordCount() + " records up to " + batch.nextOffset());
            }

            @Override
            public void onFailure(TopicPartition partition, TidemarkException failure) {
                throw failure;
            }
        };
        final UUID id = cluster.admin().describeTopic("copy").topicId();
        try (BatchReader reader = Leaders.openReader(cluster.client(), IsolationLevel.READ_UNCOMMITTED)) {
            reader.assign(
                    Map.of(new TopicPartition("copy", 0), new BatchReader.Position(id, 0, -1, GroupOffset.UNCHECKED)));
            await("the last batch", () -> {
                reader.poll(TimeUnit.MILLISECONDS.toNanos(10), handler);
                return batches.stream().anyMatch(batch -> batch.endsWith(" " + end));
            });
        }
        return batches;
    }
}
