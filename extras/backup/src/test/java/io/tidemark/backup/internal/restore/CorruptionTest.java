package io.tidemark.backup.internal.restore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.BackupVerification;
import io.tidemark.backup.Gap;
import io.tidemark.backup.Restore;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.backup.internal.Store;
import io.tidemark.client.RecordsLostException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Objects of the backup are corrupt or missing. */
@Tag("slow")
class CorruptionTest extends OneBroker {
    private BackupDescription first;

    @BeforeEach
    void backUp() throws InterruptedException {
        cluster.admin().createTopic("other", 1, 1);
        cluster.fillLarge("orders", "order", 20);
        cluster.fillLarge("other", "other", 5);
        first = store.backup().runOnce(cluster.client());
    }

    private BackupVerification verify() {
        return Backup.verify(store.location, (done, total) -> {}).get(0);
    }

    @Test
    void shouldFailOnlyTheRestoreThatNeedsACorruptObject() throws IOException {
        assertEquals(
                new BackupVerification(first.clusterId(), first.sizeBytes(), List.of(), true, List.of()), verify());
        Store.corrupt(store.directory, "order10.");
        final Restore.Builder request = store.restore().topic("orders", "copy");

        final BackupVerification found = verify();
        final String message = assertThrows(BackupException.class, request.plan(cluster.client())::run)
                .getMessage();
        final Restore.Result result =
                request.acceptLoss().plan(cluster.client()).run();

        final Gap gap = found.lost().get(0);
        assertFalse(found.isLastPointIntact());
        assertTrue(gap.fromOffset() <= 10 && gap.toOffset() > 10 && gap.toOffset() < 20, gap::toString);
        assertTrue(message.contains("key=objects/") && message.contains("--accept-loss"), message);
        assertEquals(List.of(gap), result.lost());
        final RecordsLostException lost = assertThrows(RecordsLostException.class, () -> cluster.dump("copy"));
        assertEquals(List.of(gap.fromOffset(), gap.toOffset()), List.of(lost.fromOffset(), lost.toOffset()));
        cluster.admin().deleteRecords("copy", 0, gap.toOffset());
        cluster.admin().deleteRecords("orders", 0, gap.toOffset());
        assertEquals(cluster.dump("orders"), cluster.dump("copy"));
        assertEquals(cluster.dump("other"), store.restored(cluster, "other", first));
    }

    @Test
    void shouldCopyAgainIfTheWriterFindsTheDamage() throws IOException, InterruptedException {
        Store.corrupt(store.directory, "order10.");

        final BackupDescription point = store.backup().runOnce(cluster.client());

        assertFalse(point.isDamaged());
        assertTrue(verify().isLastPointIntact());
        assertEquals(1, verify().problems().size());
        // The damage stays known, and causes no further copy.
        assertTrue(store.backup().runOnce(cluster.client()).sizeBytes() < point.sizeBytes() + 100_000);
        assertEquals(cluster.dump("orders"), store.restored(cluster, "orders", point));
    }

    @Test
    void shouldCopyAgainOnRequest() throws InterruptedException {
        final BackupDescription point = store.backup().copyAgain().runOnce(cluster.client());

        assertTrue(point.sizeBytes() > first.sizeBytes() + 2_500_000);
        assertEquals(cluster.dump("orders"), store.restored(cluster, "orders", point));
    }

    @Test
    void shouldUseAnEarlierPointOnlyIfTheLossIsAccepted() throws IOException, InterruptedException {
        cluster.fill("orders", "late", 1);
        store.backup().runOnce(cluster.client());
        final Path newest = Store.files(store.directory).stream()
                .filter(file -> file.toString().endsWith(".data"))
                .max(Comparator.naturalOrder())
                .orElseThrow();
        Files.delete(newest);
        final Restore.Builder request = store.restore().topic("orders", "copy");

        final String message = assertThrows(BackupException.class, () -> request.plan(cluster.client()))
                .getMessage();

        assertTrue(message.contains("--accept-loss"), message);
        assertFalse(verify().isLastPointIntact());
        assertEquals(
                first.lastPoint(),
                request.acceptLoss().plan(cluster.client()).topics().get(0).point());
        assertEquals(
                cluster.dump("orders"),
                store.restored(cluster, "orders", store.backup().runOnce(cluster.client())));
    }
}
