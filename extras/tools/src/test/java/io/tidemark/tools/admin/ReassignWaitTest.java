package io.tidemark.tools.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Admin;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.PartitionOutcome;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.admin.MoveTargets;
import io.tidemark.tools.system.Terminal;
import io.tidemark.wire.ErrorCode;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Waits for a move to broker 2 while brokers report views of different ages. */
class ReassignWaitTest {
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final Deque<TopicDescription> views = new ArrayDeque<>();

    /** A partition on one broker, which is moving unless {@code to} is that broker. */
    private static TopicDescription view(int epoch, int on, int to) {
        List<Integer> replicas = List.of(on);
        PartitionDescription partition = new PartitionDescription(
                0,
                on,
                1,
                0,
                epoch,
                replicas,
                List.of(),
                replicas,
                1,
                NewTopic.Durability.REPLICATED,
                on == to ? List.of() : List.of(to),
                on == to ? List.of() : replicas,
                "");
        return new TopicDescription("t", new UUID(1, 2), List.of(partition), Map.of(), false);
    }

    private boolean await(TopicDescription... reported) {
        views.addAll(List.of(reported));
        Admin admin = (Admin) Proxy.newProxyInstance(
                Admin.class.getClassLoader(),
                new Class<?>[] {Admin.class},
                (proxy, method, args) -> switch (method.getName()) {
                    case "describeTopics" -> List.of(view(5, 1, 1));
                    case "describeTopic" -> views.remove();
                    default -> List.of();
                });
        PrintStream print = new PrintStream(output, true, StandardCharsets.UTF_8);
        boolean isMoved = new ReassignWait(
                        new Terminal(InputStream.nullInputStream(), print, print, false, /* isPiped= */ false),
                        admin,
                        new MoveTargets(broker -> Map.of()))
                .await(
                        List.of(new PartitionMove("t", 0, List.of(2))),
                        List.of(new PartitionOutcome("t", 0, ErrorCode.NONE, "")),
                        60);
        assertEquals(0, views.size(), "views that were not read");
        return isMoved;
    }

    @Test
    void shouldIgnoreStaleViews() {
        assertTrue(await(view(2, 2, 2), view(5, 1, 1), view(6, 1, 2), view(5, 1, 1), view(8, 2, 2)));
    }

    @Test
    void shouldFailAfterACancellation() {
        assertFalse(await(view(6, 1, 2), view(7, 1, 1)));
        assertTrue(output.toString(StandardCharsets.UTF_8).contains("cancelled or replaced: topic=t, partition=0"));
    }

    @Test
    void shouldFailOnceTheTargetIsReplaced() {
        assertFalse(await(view(6, 1, 2), view(7, 1, 3)));
    }
}
