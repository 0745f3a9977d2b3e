package io.tidemark.backup.internal.write;

import static io.tidemark.backup.internal.Store.round;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.internal.LoggedWarnings;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.security.Principal;
import io.tidemark.security.SecurityConfig;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The backup's principal may use only the topics and groups with certain names. */
@Tag("slow")
class WithdrawnRightsTest extends OneBroker {
    private volatile Predicate<String> allowed = name -> true;
    private Client client;

    @BeforeEach
    void restrict() {
        cluster.brokers.stop(1);
        final SecurityConfig security = SecurityConfig.builder()
                .authorizer((principal, right, type, name) -> !principal.name().equals("backup") || allowed.test(name))
                .build();
        cluster.brokers.start(
                cluster.brokers.config(1).lanes(2).security(security).build(), CoordinationConfig.builder());
        cluster.reconnect();
        client = cluster.brokers.broker(1).client(ClientConfig.builder().build(), new Principal("backup"));
        cluster.admin().createTopic("secrets", 2, 1);
        cluster.fill("secrets", "a", 10);
        cluster.fill("orders", "a", 10);
        cluster.commit("audit", "secrets", 4);
        cluster.commit("billing", "orders", 5);
    }

    @AfterEach
    void closeClient() {
        client.close();
    }

    private Backup.Builder backup() {
        return store.backup().interval(Duration.ofMillis(200));
    }

    @Test
    void shouldKeepATopicAsBehindUntilItIsExcluded() throws InterruptedException {
        final BackupDescription earlier = backup().runOnce(client);
        final List<String> records = cluster.dump("secrets");
        allowed = name -> !name.equals("secrets");

        final BackupDescription point = backup().runOnce(client);

        assertEquals(2, point.behind().size());
        assertTrue(point.behind().get(0).reason().contains("--exclude"), point::toString);
        assertEquals(earlier.completeUpTo(), point.completeUpTo());
        assertEquals(List.of(), point.deleted());
        assertEquals(List.of("audit", "billing"), point.groups());
        assertEquals(records, store.restored(cluster, "secrets", point));
        assertEquals(List.of(), backup().exclude("secrets").runOnce(client).behind());
    }

    @Test
    void shouldContinueATopicWhoseRightReturnsAndNoticeItsDeletionWithoutIt() throws InterruptedException {
        try (Writer writer = store.writer(client)) {
            round(writer);
            allowed = name -> !name.equals("secrets");
            cluster.fill("secrets", "b", 10);
            assertEquals(2, round(writer).behind().size());
            allowed = name -> true;
            assertEquals(cluster.dump("secrets"), store.restored(cluster, "secrets", round(writer)));
        }
        allowed = name -> !name.equals("secrets");
        cluster.admin().deleteTopic("secrets");

        final BackupDescription point = backup().interval(Duration.ofSeconds(1)).runOnce(client);

        assertEquals(List.of(), point.behind());
        assertEquals("secrets", point.deleted().get(0).name());
    }

    @Test
    void shouldKeepADeniedGroupAndFollowTheOthers() throws InterruptedException {
        cluster.commit("gone", "orders", 1);
        backup().runOnce(client);
        allowed = name -> !name.equals("audit");
        cluster.admin().deleteConsumerGroup("gone");
        cluster.commit("shipping", "orders", 7);

        try (LoggedWarnings warnings = new LoggedWarnings(Rights.class)) {
            final BackupDescription point = backup().runOnce(client);

            assertEquals(List.of(), point.behind());
            assertEquals(List.of("audit", "billing", "shipping"), point.groups());
            assertEquals(1, warnings.lines.size());
            assertTrue(warnings.lines.get(0).contains("groups=[audit]"), warnings.lines::toString);
        }
    }

    @Test
    void shouldNotCountAnOldTopicAsCompleteBeforeItsCopy() throws InterruptedException {
        allowed = name -> !name.equals("secrets");
        try (Writer writer = store.writer(client)) {
            assertNotNull(round(writer).completeUpTo());
            allowed = name -> true;
            writer.endCopiesWhen(() -> true);

            assertNull(round(writer).completeUpTo());

            writer.endCopiesWhen(() -> false);
            assertNotNull(round(writer).completeUpTo());
        }
    }

    @Test
    void shouldWarnButBackUpAPartOfTheCluster() throws InterruptedException {
        allowed = name -> name.equals("orders") || name.equals("billing");
        try (LoggedWarnings warnings = new LoggedWarnings(Rights.class)) {
            final BackupDescription point = backup().runOnce(client);
            assertEquals(List.of(), point.behind());
            assertEquals(List.of("orders"), point.topics());
            allowed = name -> true;
            backup().runOnce(client);

            assertEquals(1, warnings.lines.size());
            assertTrue(warnings.lines.get(0).contains("all topics and groups"), warnings.lines::toString);
        }
    }
}
