package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.ConsumerRebalanceListener;
import io.tidemark.client.IncrementalRebalanceListener;
import io.tidemark.client.TidemarkException;
import io.tidemark.testing.TestDeadline;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupCodec;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member that is too large for a message or for its group gets an error, and does not just lose its connection. */
final class LargeSubscriptionTest {
    private static final int MIB = 1 << 20;

    /** 4,177 names of 249 characters and one of this length take exactly 1 MiB with the longest mark. */
    private static final int LAST_NAME_MAX = 121;

    @TempDir
    Path root;

    private static List<String> topics(int lastLength) {
        List<String> names = new ArrayList<>();
        IntStream.range(0, 4177).forEach(i -> names.add("%0249d".formatted(i)));
        names.add("x".repeat(lastLength));
        return names;
    }

    private static Consumer member(Client client) {
        return client.consumer(ConsumerConfig.builder().groupId("g").build());
    }

    @Test
    void shouldRejectASubscriptionAboveTheLimitAndKeepTheFormerOne() {
        try (Cluster cluster = new Cluster(root);
                Consumer consumer = member(cluster.start(1).client())) {
            consumer.subscribe(topics(LAST_NAME_MAX));
            consumer.subscribe("t");

            var failure =
                    assertThrows(IllegalArgumentException.class, () -> consumer.subscribe(topics(LAST_NAME_MAX + 1)));

            assertTrue(failure.getMessage().contains("bytes=1048577, max=1048576"), failure::getMessage);
            assertEquals(Set.of("t"), consumer.subscription());
        }
    }

    @Test
    @Tag("long")
    void shouldFailThePollIfTheLargestSubscriptionDoesNotFitInItsGroup() {
        for (var listener : List.of(new ConsumerRebalanceListener() {}, new IncrementalRebalanceListener() {})) {
            try (Cluster cluster = new Cluster(root.resolve(listener.getClass().getName()));
                    Client client = Client.connect(cluster.start(1).address());
                    Consumer consumer = member(client)) {
                consumer.subscribe(topics(LAST_NAME_MAX), listener);

                var failure = assertThrows(TidemarkException.class, () -> consumer.poll(TestDeadline.DEADLINE));

                assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, failure.reason(), failure::getMessage);
            }
        }
    }

    @Test
    void shouldNotEncodeAnAssignmentThatTheBrokerCannotRead() {
        GroupCodec.encode(new MessageWriter(), 0, sync(MIB));
        assertThrows(IllegalArgumentException.class, () -> GroupCodec.encode(new MessageWriter(), 0, sync(MIB + 1)));
    }

    private static GroupRequest sync(int bytes) {
        return new GroupRequest.Sync(
                "g", GroupRequest.Membership.NONE, List.of(new GroupRequest.Entry("m", new byte[bytes])));
    }

    // With a higher batch.bytes.max, the coordinator can store such a member.
    @Test
    void shouldReplyWithAnErrorInsteadOfAMemberThatTheClientCannotRead() {
        assertEquals(ErrorCode.NONE, received(MIB, MIB).code());
        assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, received(MIB + 1, 0).code());
        assertEquals(ErrorCode.GROUP_MAX_SIZE_REACHED, received(0, MIB + 1).code());
    }

    private static GroupReply received(int subscription, int assignment) {
        var member = new GroupReply.Member("m", "", "", new byte[subscription], new byte[assignment]);
        MessageWriter writer = new MessageWriter();
        GroupCodec.encode(writer, 0, GroupReply.OK.withGroups(List.of(), List.of(member)));
        return GroupCodec.decode(new MessageReader().groupReply(writer.buffer(), 0, writer.length()));
    }
}
