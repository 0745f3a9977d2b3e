package io.tidemark.conductor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.controller.ControllerRequest;
import io.tidemark.controller.TopicDefaults;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.wire.AdminCommand;
import io.tidemark.wire.AdminOperation;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The creations that the Kafka port of 0.9 sends during a rolling upgrade. */
class AdminCommandsTest {
    @Test
    void shouldCreateATopicByUseWithTheDefaults() {
        assertEquals(create(Map.of()), create(Map.of("by.use", "")));
    }

    @Test
    void shouldCreateNothingForTheReportOfARejectedCreation() {
        assertThrows(IllegalArgumentException.class, () -> create(Map.of("rejected", "")));
    }

    private static ControllerRequest create(Map<String, String> settings) {
        return AdminCommands.toRequest(
                new AdminCommand(AdminOperation.CREATE_TOPIC.code(), 1000, "orders", settings, List.of()),
                new TopicDefaults(1, 1, 2, TopicConfig.DEFAULT, Map.of()));
    }
}
