package io.tidemark.tools.compat;

import static io.tidemark.tools.compat.SampleNativeGroups.GROWN;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.broker.Broker;
import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.Consumer;
import io.tidemark.client.Listener;
import io.tidemark.coordination.Await;
import io.tidemark.log.TopicPartition;
import io.tidemark.tools.compat.SampleNativeGroups.Callbacks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The groups of {@link SampleIncrementalGroup}, {@link SampleNativeGroups}, {@link SampleRetries} and
 * {@link SampleKeys} continue where a release has left them.
 */
@Tag("slow")
@Timeout(180)
class ReleasedGroupsTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(from = "SEVENTH")
    void shouldKeepTheMembersAndPartitionsOfAnIncrementalGroup(ReleasedFiles release) throws Exception {
        release.extract("incremental", directory);
        try (Broker broker = SampleIncrementalGroup.start(directory)) {
            assertEquals(expected("groups.txt"), SampleGroups.describe(broker.client()));
            assertEquals(expected("members.txt"), SampleIncrementalGroup.describe(broker));

            List<String> values = new ArrayList<>();
            try (KafkaConsumer<String, String> member = SampleIncrementalGroup.staticMember(broker)) {
                Await.until(() -> "a record", () -> {
                    member.poll(Duration.ofMillis(10)).forEach(record -> values.add(record.value()));
                    return !values.isEmpty();
                });
            }
            assertEquals(expected("next.txt"), values);
        }
    }

    @ParameterizedTest
    @EnumSource(from = "NINTH")
    void shouldAssignOnlyForTheNativeMembersThatAllowedIt(ReleasedFiles release) throws IOException {
        release.extract("native-groups", directory);
        try (Broker broker = SampleBroker.start(directory)) {
            Client client = broker.client();
            assertEquals(expected("groups.txt"), SampleGroups.describe(client));
            // A group with a classic record becomes incremental at the coordinator's next check.
            awaitMembers(expected("members.txt"), client);

            // The other member does not poll, so a rebalance of the whole group would not end.
            try (Consumer member = SampleNativeGroups.member(client, GROWN, Callbacks.INCREMENTAL)) {
                assertEquals(expected("next.txt"), readOneEach(List.of(member)));
            }
        }
    }

    /** Release 0.8 also assigned for members without callbacks. Their groups get a leader, and rebalance once. */
    @Test
    void shouldContinueAnIncrementalGroupWithAMemberWithoutCallbacks() throws IOException {
        ReleasedFiles.EIGHTH.extract("native-groups", directory);
        try (Broker broker = SampleBroker.start(directory)) {
            Client client = broker.client();
            assertEquals(expected("groups.txt"), SampleGroups.describe(client));
            awaitMembers(
                    expected("members.txt").stream()
                            .map(line -> line.startsWith("only-INCREMENTAL ")
                                    ? line
                                    : line.replace(" coordinator ", " leader "))
                            .toList(),
                    client);

            try (Consumer first = SampleNativeGroups.member(client, GROWN, Callbacks.NONE);
                    Consumer second = SampleNativeGroups.member(client, GROWN, Callbacks.INCREMENTAL)) {
                assertEquals(List.of("unread-0", "unread-1"), readOneEach(List.of(first, second)));
            }
        }
    }

    private static void awaitMembers(List<String> members, Client client) {
        Await.until(
                () -> members + ", got " + SampleNativeGroups.describe(client),
                () -> members.equals(SampleNativeGroups.describe(client)));
    }

    /** Polls until there are as many values as members, and returns them sorted. */
    private static List<String> readOneEach(List<Consumer> members) {
        List<String> values = new ArrayList<>();
        Await.until(() -> "a record for each member, got " + values, () -> {
            for (Consumer member : members) {
                member.poll(Duration.ofMillis(10)).forEach(record -> values.add(SampleCluster.text(record.value())));
            }
            return values.size() >= members.size();
        });
        return values.stream().sorted().toList();
    }

    @ParameterizedTest
    @EnumSource(from = "SEVENTH")
    void shouldGiveEachWaitingRecordItsNextAttempt(ReleasedFiles release) throws IOException {
        release.extract("retries", directory);
        List<String> handled = new CopyOnWriteArrayList<>();
        try (Broker broker = SampleBroker.start(directory);
                Listener listener = SampleRetries.listen(broker.client(), SampleRetries.SHORT, SampleRetries.SHORT)
                        .start(message -> handled.add(SampleRetries.line(message, message.attempt())))) {
            List<String> waiting = expected("waiting.txt");
            Await.until(
                    () -> handled + " " + listener.status(),
                    () -> handled.size() >= waiting.size() && listener.waiting() == 0);

            assertEquals(waiting, handled.stream().sorted().toList());
        }
    }

    @ParameterizedTest
    @EnumSource(from = "NINTH")
    void shouldHandleOnlyTheUnfinishedRecordsOfEachKey(ReleasedFiles release) throws IOException {
        release.extract("keys", directory);
        TopicPartition partition = new TopicPartition(SampleKeys.ORDERS.name(), 0);
        List<String> handled = new CopyOnWriteArrayList<>();
        try (Broker broker = SampleBroker.start(directory);
                Consumer consumer = broker.client().consumer();
                Listener listener = SampleKeys.listen(broker.client()).start(message -> handled.add(message.value()))) {
            Admin admin = broker.client().admin();
            long end = consumer.endOffsets(List.of(partition)).get(partition);
            Await.until(
                    () -> "the last commit: " + listener.status(),
                    () -> admin.listConsumerGroupOffsets(SampleKeys.GROUP)
                                    .get(partition)
                                    .offset()
                            == end);

            assertEquals(SampleKeys.OPEN, handled.stream().sorted().toList());
        }
    }

    private List<String> expected(String name) throws IOException {
        return Files.readAllLines(directory.resolve(name));
    }
}
