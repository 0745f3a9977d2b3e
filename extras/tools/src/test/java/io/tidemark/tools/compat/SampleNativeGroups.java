package io.tidemark.tools.compat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.ConsumerRebalanceListener;
import io.tidemark.client.IncrementalRebalanceListener;
import io.tidemark.client.Producer;
import io.tidemark.client.internal.admin.ClientAdmin;
import io.tidemark.client.internal.admin.GroupDetails;
import io.tidemark.coordination.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * {@code native-groups.zip}: A broker with running groups of static native members, whose subscriptions have each mark.
 * A group with one member has had only its first rebalance, so its record is classic, and only the mark makes it
 * incremental.
 */
final class SampleNativeGroups {
    /**
     * Its second member has joined while the coordinator assigned, so its record is that of an incremental group. In
     * release 0.8 its first member has no callbacks.
     */
    static final String GROWN = "grown";

    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 2;
    private static final Duration POLL = Duration.ofMillis(10);

    /** How a member subscribes, which decides its mark. The name is also its default instance id. */
    enum Callbacks {
        NONE,
        INCREMENTAL,
        PLAIN
    }

    private SampleNativeGroups() {}

    /** Leaves the members running, so the process must be killed. Each partition has one record left to read. */
    static void write(Path directory) throws IOException {
        Client client = SampleBroker.start(directory).client();
        client.admin().createTopic(TOPIC, PARTITIONS, 1);
        List<Consumer> members = new ArrayList<>();
        for (Callbacks callbacks : Callbacks.values()) {
            members.add(member(client, "only-" + callbacks, callbacks));
        }
        Consumer first = member(client, GROWN, "first", Callbacks.INCREMENTAL);
        members.add(first);
        pollUntil(
                members,
                () -> members.stream().noneMatch(each -> each.assignment().isEmpty()));
        pollUntil(members, () -> details(client, GROWN).isIncremental());
        Consumer second = member(client, GROWN, Callbacks.INCREMENTAL);
        members.add(second);
        pollUntil(
                members,
                () -> Stream.of(first, second)
                        .allMatch(each -> each.assignment().size() == 1));

        sendToEachPartition(client, "read");
        for (Consumer member : members) {
            pollUntil(List.of(member), () -> member.assignment().stream().allMatch(each -> member.position(each) == 1));
            member.commit();
        }
        sendToEachPartition(client, "unread");
        Files.writeString(
                directory.resolve("next.txt"),
                "unread-" + second.assignment().iterator().next().partition());
        Files.write(directory.resolve("members.txt"), describe(client));
        Files.write(directory.resolve("groups.txt"), SampleGroups.describe(client));
    }

    static Consumer member(Client client, String group, Callbacks callbacks) {
        return member(client, group, callbacks.name(), callbacks);
    }

    private static Consumer member(Client client, String group, String instanceId, Callbacks callbacks) {
        Consumer member = client.consumer(ConsumerConfig.builder()
                .groupId(group)
                .groupInstanceId(instanceId)
                .sessionTimeout(Duration.ofMinutes(5))
                .enableAutoCommit(false)
                .build());
        switch (callbacks) {
            case NONE -> member.subscribe(TOPIC);
            case INCREMENTAL -> member.subscribe(List.of(TOPIC), new IncrementalRebalanceListener() {});
            case PLAIN -> member.subscribe(List.of(TOPIC), new ConsumerRebalanceListener() {});
        }
        return member;
    }

    private static void pollUntil(List<Consumer> members, BooleanSupplier condition) {
        Await.until(() -> "the members", () -> {
            members.forEach(member -> member.poll(POLL));
            return condition.getAsBoolean();
        });
    }

    private static void sendToEachPartition(Client client, String prefix) {
        try (Producer producer = client.producer()) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                Await.value(producer.send(TOPIC, partition, null, (prefix + "-" + partition).getBytes(UTF_8)));
            }
        }
    }

    /** Returns a sorted line for each member, which also says who assigns in its group. */
    static List<String> describe(Client client) {
        List<String> lines = new ArrayList<>();
        for (String group : client.admin().listConsumerGroups()) {
            GroupDetails details = details(client, group);
            String assigner = details.isIncremental() ? "coordinator" : "leader";
            details.description()
                    .members()
                    .forEach(member -> lines.add(group + " " + assigner + " " + details.assignor() + " "
                            + member.memberId() + " " + member.groupInstanceId() + " " + member.assignment()));
        }
        return lines.stream().sorted().toList();
    }

    private static GroupDetails details(Client client, String group) {
        return ((ClientAdmin) client.admin()).describeGroupDetails(group);
    }
}
