package io.tidemark.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.ListenerStatus;
import io.tidemark.client.ListenerStatus.Failure;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ListenerHealthTest {
    @Test
    void shouldBoundTheDetailsAndShowAStoppedPartitionFirst() {
        List<Failure> failures = new ArrayList<>();
        for (int partition = 0; partition < 20; partition++) {
            failures.add(new Failure(partition, 7, 3, new IOException("down"), true, true));
        }
        failures.add(new Failure(20, -1, 0, new IOException("halted"), true));
        ListenerStatus status = new ListenerStatus("t", "g", ListenerStatus.State.STUCK, List.of(), failures, 0, 0);

        HealthCheck.Result health = HealthCheck.withListeners(new HealthCheck.Result("UP", Map.of()), List.of(status));

        Map<?, ?> listener = (Map<?, ?>) ((List<?>) health.details().get("listeners")).get(0);
        List<?> shown = (List<?>) listener.get("failures");
        assertEquals(List.of(20, 1), List.of(shown.size(), listener.get("omittedFailures")));
        assertEquals(20, ((Map<?, ?>) shown.get(0)).get("partition"));
        assertEquals(true, ((Map<?, ?>) shown.get(1)).get("onlyKey"));
    }
}
