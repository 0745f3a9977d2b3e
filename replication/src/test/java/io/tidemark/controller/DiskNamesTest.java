package io.tidemark.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicConfig;
import io.tidemark.metadata.image.VersionedState;
import io.tidemark.partition.Durability;
import io.tidemark.partition.StateVersion;
import io.tidemark.wire.GroupsTopic;
import io.tidemark.wire.Schema;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Topics are created on broker 1, whose disk is case-sensitive. Broker 2 joins with another kind of disk. */
class DiskNamesTest {
    private static final BrokerRegistration FIRST = Fixtures.broker(1, 1, 1);

    private final RecordedControl out = new RecordedControl();
    private final ControllerCore core = new ControllerCore(7, ControllerSettings.DEFAULT, new Random(1), out, true);
    private long requestId;

    @BeforeEach
    void start() {
        core.start(ClusterImage.empty("c").toBuilder()
                .brokers(Fixtures.brokers(FIRST))
                .build());
    }

    private void join(FileNames names) {
        BrokerRegistration second = new BrokerRegistration(
                2,
                1,
                1,
                1,
                "h",
                1,
                1,
                "",
                "s",
                BrokerRegistration.Status.RUNNING,
                Schema.VERSION,
                null,
                0,
                0,
                names,
                /* knowsLostEntries= */ false,
                "",
                null);
        core.onBrokers(Fixtures.brokers(FIRST, MetadataJson.decodeBroker("2", MetadataJson.encode(second))));
    }

    private static CreateTopic topic(String name) {
        return new CreateTopic(
                name, 1, 1, 1, Durability.REPLICATED, Placement.SPREAD, List.of(List.of(1)), TopicConfig.DEFAULT);
    }

    private static PartitionChanges moveToSecond(String... topics) {
        return new PartitionChanges(
                PartitionChanges.Kind.REASSIGN,
                List.of(topics).stream()
                        .map(topic -> new PartitionChanges.Target(topic, 0, List.of(2)))
                        .toList());
    }

    private void assertBegins(ControllerRequest request) {
        core.admin(++requestId, request);
        assertFalse(
                out.replies.containsKey(requestId), () -> out.reply(requestId).toString());
    }

    private void create(String name) {
        assertBegins(topic(name));
        core.onTopicStored(
                requestId,
                out.creations.get(out.creations.size() - 1).states().stream()
                        .map(state -> new VersionedState(state, new StateVersion(1, 1, 1)))
                        .toList());
    }

    private void assertRejected(ControllerRequest request, String reason) {
        core.admin(++requestId, request);
        String message = assertInstanceOf(AdminResult.Rejected.class, out.reply(requestId))
                .message();
        assertTrue(message.contains(reason), message);
    }

    @Test
    void shouldRejectAnotherSpellingOfAStoredOrPendingTopic() {
        join(FileNames.CASE_INSENSITIVE);
        create("orders");
        assertRejected(topic("Orders"), "topic=Orders, existing=orders, caseInsensitiveBrokers=[2]");
        assertBegins(topic("Bills"));
        assertRejected(topic("bills"), "existing=Bills");
        assertBegins(topic("aux.events"));
    }

    @Test
    void shouldRememberABrokerThatIsDownUntilItReturnsWithAnotherDisk() {
        join(FileNames.CASE_INSENSITIVE);
        create("orders");
        core.onBrokers(Fixtures.brokers(FIRST));
        assertRejected(topic("Orders"), "differs in case only");
        join(FileNames.CASE_SENSITIVE);
        create("Orders");
    }

    @Test
    void shouldFreeTheOtherSpellingsWhenADeletionIsDone() {
        join(FileNames.WINDOWS);
        create("orders");
        assertBegins(new DeleteTopic("orders", Optional.empty()));
        long deletion = requestId;
        core.admin(++requestId, topic("Orders"));
        assertInstanceOf(AdminResult.Busy.class, out.reply(requestId));
        core.onTopicDeleted(deletion);
        create("Orders");
    }

    @Test
    void shouldKeepOlderNamesButNotMoveThemToADiskThatCannotStoreThem() {
        create("orders");
        create("Orders");
        create("nul.x");
        join(FileNames.WINDOWS);
        assertRejected(topic("aux.events"), "windowsBrokers=[2]");
        assertRejected(moveToSecond("nul.x"), "choose another broker");
        assertRejected(moveToSecond("orders", "Orders"), "choose another broker");
        assertBegins(moveToSecond("orders"));
    }

    @Test
    void shouldGiveTheGroupsTopicANameThatTheDiskCanStore() {
        join(FileNames.CASE_INSENSITIVE);
        create(GroupsTopic.NAME.toUpperCase(Locale.ROOT));
        assertBegins(new CreateGroupsTopic(1));
        assertEquals(2, out.creations.size());
        assertNotEquals(GroupsTopic.NAME, out.creations.get(1).topic().name());
    }
}
