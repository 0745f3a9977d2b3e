package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.log.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Consumers without callbacks can act on their first assignment, because their group rebalances as a whole. */
@Tag("slow")
class PlainConsumerRebalanceTest extends ListenerCase {
    private static final int PARTITIONS = 12;
    private static final Duration POLL = Duration.ofMillis(1);

    @BeforeEach
    void addPartitions() {
        client.admin().addPartitions("in", PARTITIONS);
    }

    @Test
    void shouldKeepTheSeekOfANewMember() {
        sendToEachPartition("old");
        try (Consumer added = replaceTwoStoppedMembers()) {
            added.seekToEnd();
            List<String> read = new ArrayList<>();
            await("all partitions", () -> {
                read.addAll(values(added.poll(POLL)));
                return added.assignment().size() == PARTITIONS;
            });
            added.assignment().forEach(name -> assertEquals(1, added.position(name), name.toString()));

            sendToEachPartition("new");
            await("the new records", () -> read.addAll(values(added.poll(POLL))) && read.size() >= PARTITIONS);
            assertEquals(Collections.nCopies(PARTITIONS, "new"), read);
        }
    }

    @Test
    void shouldKeepThePauseOfANewMember() {
        try (Consumer added = replaceTwoStoppedMembers()) {
            added.pause(added.assignment());
            pollUntil(List.of(added), () -> added.assignment().size() == PARTITIONS);

            assertEquals(added.assignment(), added.paused());
        }
    }

    @Test
    void shouldLeaveNoPartitionUnassignedOnceEveryMemberHasSome() {
        List<Consumer> members = new ArrayList<>();
        while (members.size() < 6) {
            members.add(subscribe(config()));
            pollUntil(members, () -> haveAssignments(members));

            assertEquals(
                    IntStream.range(0, PARTITIONS).boxed().toList(),
                    members.stream()
                            .flatMap(member -> member.assignment().stream())
                            .map(TopicPartition::partition)
                            .sorted()
                            .toList());
        }
        members.forEach(Consumer::close);
    }

    /** Returns a new member at its first assignment. The sessions of its predecessors have ended one by one. */
    private Consumer replaceTwoStoppedMembers() {
        // A static member does not leave when it closes. The ranges follow the order of the instance ids.
        try (Consumer first = subscribe(config().groupInstanceId("a").sessionTimeout(Duration.ofSeconds(1)));
                Consumer second = subscribe(config().groupInstanceId("b").sessionTimeout(Duration.ofMillis(500)))) {
            pollUntil(
                    List.of(first, second),
                    () -> first.assignment().size() == PARTITIONS / 2
                            && second.assignment().size() == PARTITIONS / 2);
        }
        Consumer added = subscribe(config());
        pollUntil(List.of(added), () -> haveAssignments(List.of(added)));
        return added;
    }

    private static ConsumerConfig.Builder config() {
        return ConsumerConfig.builder().groupId("g").heartbeatInterval(Duration.ofMillis(20));
    }

    private Consumer subscribe(ConsumerConfig.Builder config) {
        Consumer consumer = client.consumer(config.build());
        consumer.subscribe("in");
        return consumer;
    }

    private void sendToEachPartition(String value) {
        IntStream.range(0, PARTITIONS).forEach(partition -> send(partition, value));
    }

    private static boolean haveAssignments(List<Consumer> members) {
        return members.stream().noneMatch(member -> member.assignment().isEmpty());
    }

    private static void pollUntil(List<Consumer> members, BooleanSupplier condition) {
        await("the assignments", () -> {
            members.forEach(member -> member.poll(POLL));
            return condition.getAsBoolean();
        });
    }
}
