package io.tidemark.kafka;

import static io.tidemark.kafka.KafkaFixture.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HeartbeatIntervalTest {
    @Test
    void shouldShortenTheIntervalOnlyForKafkasJavaClient(@TempDir Path root) {
        try (KafkaFixture cluster = KafkaFixture.start(root, 1)) {
            cluster.client().admin().createTopic("t", 12, 1);
            // The first member never releases its partitions, so all later ones wait for theirs.
            join(cluster, "owner");
            String javaClient = new ApiVersionsRequest.Builder().build().data().clientSoftwareName();
            assertEquals(500, join(cluster, javaClient));
            for (String software : List.of("librdkafka", "confluent-kafka-python", "unknown", "")) {
                assertEquals(5000, join(cluster, software), software);
            }
        }
    }

    /** Returns the new member's heartbeat interval. A client without a name sends no ApiVersions. */
    private static int join(KafkaFixture cluster, String software) {
        try (KafkaSocket socket = cluster.connect(1)) {
            if (!software.isEmpty()) {
                var hello = new ApiVersionsRequestData()
                        .setClientSoftwareName(software)
                        .setClientSoftwareVersion("1");
                socket.call(hello, 3, ApiVersionsResponseData.class);
            }
            var request = new ConsumerGroupHeartbeatRequestData()
                    .setGroupId("readers")
                    .setMemberId("member-" + software)
                    .setRebalanceTimeoutMs(300_000)
                    .setSubscribedTopicNames(List.of("t"))
                    .setTopicPartitions(List.of());
            var reply = new AtomicReference<ConsumerGroupHeartbeatResponseData>();
            await("the member to join", () -> {
                socket.call(new FindCoordinatorRequestData().setKey("readers"), 3, FindCoordinatorResponseData.class);
                reply.set(socket.call(request, 1, ConsumerGroupHeartbeatResponseData.class));
                return reply.get().errorCode() == Errors.NONE.code();
            });
            return reply.get().heartbeatIntervalMs();
        }
    }
}
