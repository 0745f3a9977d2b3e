package io.tidemark.broker.internal.http;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.TopicUsage;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.Replica;
import io.tidemark.partition.StateVersion;
import io.tidemark.wire.GroupsTopic;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class TopicStatusTest {
    @Test
    void shouldShowTheSettingsInEffectForTheGroupsTopic() throws Exception {
        var topic = new TopicState(GroupsTopic.NAME, new UUID(GroupsTopic.ID_HIGH, 1), 1, 3, 1, Durability.REPLICATED);
        var raised = PartitionState.initial(List.of(1), List.of(new Replica(1, 1)), 2, Durability.FSYNCED, 1);
        ClusterImage image = ClusterImage.empty("c").toBuilder()
                .topic(topic)
                .partition(new PartitionId(topic.topicId(), 0), new VersionedState(raised, new StateVersion(1, 1, 1)))
                .build();
        var settings = new TopicSettings(BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(Path.of("unused"))
                .coordination("local:")
                .build());
        StringWriter text = new StringWriter();
        try (JsonGenerator json = new JsonFactory().createGenerator(text)) {
            json.writeStartObject();
            var described = new TopicDescription(topic.name(), topic.topicId(), List.of(), Map.of(), false);
            new TopicStatus(settings, Map.of(), Map.of())
                    .write(json, new TopicUsage(described, List.of(), null, null), image);
            json.writeEndObject();
        }
        assertTrue(text.toString().contains("\"minIsr\":2,\"durability\":\"FSYNCED\""), text::toString);
    }
}
