package io.tidemark.backup.internal.write;

import static io.tidemark.backup.internal.Store.round;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.BackupStatus;
import io.tidemark.backup.BackupVerification;
import io.tidemark.backup.Restore;
import io.tidemark.backup.internal.Cluster;
import io.tidemark.backup.internal.FaultyStore;
import io.tidemark.backup.internal.LoggedWarnings;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.backup.internal.RunClock;
import io.tidemark.backup.internal.Store;
import io.tidemark.backup.internal.restore.RestoreRun;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The first cluster is restored into others, which back up to the same location. */
@Tag("slow")
class BackupSuccessionTest extends OneBroker {
    private final List<Cluster> others = new ArrayList<>();
    private BackupDescription first;

    @BeforeEach
    void backUpFirst() throws InterruptedException {
        cluster.fill("orders", "a", 10);
        first = backUp(cluster);
    }

    @AfterEach
    void stopOthers() {
        others.forEach(Cluster::close);
    }

    private Cluster empty() {
        others.add(new Cluster(root.resolve("other" + others.size()), 1));
        return others.get(others.size() - 1);
    }

    /** Returns a new cluster that has the backup's records, and some of its own. */
    private Cluster restored() {
        final Cluster next = empty();
        store.restore().plan(next.client()).run();
        next.fill("orders", "b", 5);
        return next;
    }

    private BackupDescription backUp(Cluster source) throws InterruptedException {
        return store.backup().runOnce(source.client());
    }

    private BackupDescription backUp(Cluster source, Duration ahead) throws InterruptedException {
        return Writer.runOnce(source.client(), new RunClock(ahead).settings(store));
    }

    private static String idOf(Cluster source) {
        return source.admin().describeCluster().clusterId();
    }

    private Path originOf(String clusterId) {
        return store.directory.resolve("clusters/" + clusterId + ".origin");
    }

    private String choiceFor(Cluster target) {
        return store.restore().topic("orders", "copy").plan(target.client()).clusterId();
    }

    private static void assertHas(Object found, Object... parts) {
        for (Object part : parts) {
            assertTrue(found.toString().contains(part.toString()), () -> part + " is missing in " + found);
        }
    }

    private static void assertRejected(Restore.Builder request, Cluster target, Object... parts) {
        assertHas(assertThrows(BackupException.class, () -> request.plan(target.client())), parts);
    }

    private static void deleteAll(Path directory) throws IOException {
        for (Path file : Store.files(directory)) {
            Files.delete(file);
        }
    }

    @Test
    void shouldTakeTheNewestClusterAndTheFormerOnesForEarlierTimes() throws InterruptedException {
        final BackupDescription second = backUp(restored());
        final Cluster third = restored();
        final BackupDescription newest = backUp(third);
        final Cluster target = empty();

        for (BackupDescription point : List.of(first, second, newest)) {
            final Restore plan = store.restore().until(point.lastPoint()).plan(target.client());
            assertEquals(point.clusterId(), plan.clusterId());
            assertEquals(point.lastPoint(), plan.topics().get(0).point());
        }
        final Restore earlier =
                store.restore().until(newest.lastPoint().minusMillis(1)).plan(target.client());
        assertEquals(second.clusterId(), earlier.clusterId());
        assertRejected(store.restore().until(first.lastPoint().minusMillis(1)), target, "only from");
        final Restore plan = store.restore().plan(target.client());
        plan.run();

        assertEquals(third.dump("orders"), target.dump("orders"));
        assertHas(plan.notes(), second.clusterId(), newest.lastPoint());
        final List<BackupStatus> statuses = BackupStatus.read(store.location);
        assertEquals(second.clusterId(), statuses.get(0).restoredFrom());
        assertEquals(newest.clusterId(), statuses.get(1).succeededBy());
        assertEquals(second.clusterId(), statuses.get(2).succeededBy());
    }

    @Test
    void shouldTakeOnlyATopicThatNeverHadRecordsFromTheFormerCluster() throws InterruptedException {
        cluster.admin().createTopic("old", 1, 1);
        cluster.fill("old", "o", 7);
        final List<String> old = cluster.dump("old");
        backUp(cluster);
        cluster.admin().deleteTopic("old");
        backUp(cluster);
        final Cluster next = restored();
        next.admin().createTopic("old", 1, 1);
        final List<String> orders = next.dump("orders");
        backUp(next);
        next.admin().deleteTopic("orders");
        final Restore.Builder both = store.restore().topic("old").topic("orders");
        assertEquals(0, store.restore().plan(next.client()).topics().get(0).offsets());

        final Restore plan = both.plan(next.client());
        plan.run();

        assertEquals(old, next.dump("old"));
        assertEquals(orders, next.dump("orders"));
        assertHas(plan.notes(), "no records of old", "former cluster " + first.clusterId());
    }

    @Test
    void shouldCountARestoreOnlyFromItsFirstCompletePoint() throws InterruptedException {
        final Cluster next = empty();
        final Cluster target = empty();
        next.admin().createTopic("early", 1, 1);
        next.fill("early", "e", 1);
        try (Writer writer = store.writer(next)) {
            store.beforeCopy(() -> store.restore().plan(next.client()).run());
            round(writer);

            assertRejected(store.restore(), target, idOf(next), first.clusterId(), "choose one with --cluster");
            final Restore plan = store.restore().topic("orders").plan(target.client());
            assertEquals(first.clusterId(), plan.clusterId());
            assertHas(plan.notes(), idOf(next) + " is left out");
            assertEquals(
                    idOf(next),
                    store.restore().topic("early").plan(target.client()).clusterId());

            round(writer);
            assertEquals(idOf(next), choiceFor(target));
        }
    }

    /** Leaves a transaction open, so that the cluster's backup gets no complete point. */
    private static Producer holdBack(Cluster source) {
        final Producer producer = source.client()
                .producer(ProducerConfig.builder().transactionalId("open").build());
        producer.beginTransaction();
        producer.send(new ProducerRecord("orders", 0, null, Cluster.bytes("open")))
                .join();
        return producer;
    }

    @Test
    void shouldTakeAnIncompleteBackupOnceItHasMoreThanTheRestoredPoint() throws InterruptedException {
        cluster.admin().createTopic("events", 1, 1);
        cluster.fill("events", "a", 10);
        cluster.commit("billing", "events", 4);
        final Instant time = backUp(cluster).lastPoint();
        cluster.fill("events", "undone", 90);
        backUp(cluster);
        final Cluster next = empty();
        final Cluster target = empty();
        store.restore().until(time).plan(next.client()).run();
        final Instant ahead;
        try (Producer open = holdBack(next)) {
            try (Writer writer = store.writer(next)) {
                assertNull(writer.round(System.nanoTime()).completeUpTo());
            }
            assertEquals(
                    first.clusterId(),
                    store.restore().ifEmpty().plan(target.client()).clusterId());
            next.fill("events", "b", 20);
            try (Writer writer = store.writer(next)) {
                final BackupDescription point = writer.round(System.nanoTime());
                assertNull(point.completeUpTo());
                ahead = point.lastPoint();
            }

            assertEquals(
                    idOf(next),
                    store.restore().topic("events", "copy").plan(next.client()).clusterId());
            assertEquals(
                    idOf(next),
                    store.restore().until(ahead).plan(target.client()).clusterId());
            store.restore().ifEmpty().plan(target.client()).run();

            assertEquals(next.dump("events"), target.dump("events"));
            assertEquals(4, target.committed("billing", "events"));
            open.abortTransaction();
        }
        backUp(next);
        assertEquals(
                idOf(next),
                store.restore()
                        .until(ahead)
                        .topic("events", "copy")
                        .plan(next.client())
                        .clusterId());
    }

    @Test
    @Tag("long")
    void shouldAskOnceIfAnIncompleteBackupHasNewRecordsAndLacksRestoredOnes() throws InterruptedException {
        cluster.admin().createTopic("events", 1, 1);
        cluster.fill("events", "a", 10);
        backUp(cluster);
        final Cluster next = restored();
        final Cluster target = empty();
        next.admin().deleteTopic("events");
        try (Producer open = holdBack(next);
                Writer writer = store.writer(next)) {
            assertNull(writer.round(System.nanoTime()).completeUpTo());
            open.abortTransaction();
        }

        assertRejected(store.restore().ifEmpty(), target, idOf(next), first.clusterId(), "choose one with --cluster");
        assertEquals(idOf(next), choiceFor(target));
        assertEquals(
                first.clusterId(),
                store.restore().topic("events").plan(target.client()).clusterId());
        store.restore().cluster(first.clusterId()).plan(target.client()).run();
        backUp(target);
        assertEquals(idOf(target), choiceFor(empty()));
    }

    @Test
    void shouldRememberThatADamagedBackupWasPassedOver() throws InterruptedException, IOException {
        shouldRememberThatADamagedBackupWasPassedOver(true);
    }

    @ParameterizedTest
    @Tag("long")
    @ValueSource(booleans = false)
    void shouldRememberThatADamagedBackupWasPassedOver(boolean hasOrigin) throws InterruptedException, IOException {
        final BackupDescription damaged = backUp(restored());
        damage(damaged, "missing manifest");
        if (!hasOrigin) {
            Files.delete(originOf(damaged.clusterId()));
        }
        final Cluster third = empty();
        final Cluster target = empty();
        store.restore().cluster(first.clusterId()).plan(third.client()).run();
        backUp(third);

        final Restore plan = store.restore().ifEmpty().plan(target.client());

        assertEquals(idOf(third), plan.clusterId());
        assertHas(plan.notes(), "passed over", damaged.clusterId());
        assertHas(BackupStatus.read(store.location).get(0), "clusterId=" + idOf(third), "problems=[]");
        Files.delete(originOf(idOf(third)));
        final String offer = "--cluster " + idOf(third);
        assertRejected(store.restore(), target, offer);
        final List<BackupStatus> statuses = BackupStatus.read(store.location);
        assertHas(statuses.get(0), "clusterId=" + idOf(third), "a restore would fail", offer);
    }

    @Test
    void shouldNameTheLaterRecordsThatARestoreOfAnEarlierTimeLeftOut() throws InterruptedException {
        cluster.fill("orders", "later", 10);
        final Instant last = backUp(cluster).lastPoint();
        final Cluster next = empty();
        final String offer = "--cluster " + first.clusterId();
        store.restore().until(first.lastPoint()).plan(next.client()).run();
        backUp(next);
        next.admin().deleteTopic("orders");

        assertHas(store.restore().plan(next.client()).notes(), first.lastPoint(), last, offer);
        backUp(next);
        assertRejected(store.restore(), next, last, offer);
    }

    @Test
    @Tag("long")
    void shouldNameADeletedBackupToWhichATimeMayBelong() throws InterruptedException, IOException {
        final BackupDescription middle = backUp(restored());
        backUp(restored());
        deleteAll(Path.of(middle.location()));

        final Restore plan = store.restore().until(middle.lastPoint()).plan(empty().client());

        assertEquals(first.clusterId(), plan.clusterId());
        assertHas(plan.notes(), "point of " + first.lastPoint(), middle.clusterId() + "], whose backups are missing");
    }

    @Test
    void shouldLeaveOutAClusterThatHasOnlyAnUnfinishedRestore() throws InterruptedException {
        cluster.fillLarge("orders", "large", 30);
        cluster.commit("billing", "orders", 4);
        backUp(cluster);
        final Cluster half = empty();
        final Cluster target = empty();
        final Restore interrupted = store.restore()
                .onProgress((done, total) -> {
                    if (done > total / 2) {
                        throw new CancellationException();
                    }
                })
                .plan(half.client());
        assertThrows(CancellationException.class, interrupted::run);
        backUp(half);

        final Restore plan = store.restore().plan(target.client());

        assertEquals(first.clusterId(), plan.clusterId());
        assertHas(plan.notes(), idOf(half) + " is left out");
        assertHas(BackupStatus.read(store.location).get(0), "[orders] was unfinished", "problems=[]");
        half.admin().createTopic("own", 1, 1);
        half.fill("own", "o", 1);
        backUp(half);
        assertRejected(store.restore(), target, "topics=[orders, own], bytes=", "groups=0", "groups=1");
    }

    @Test
    void shouldChangeNoChoiceByADrillAndFailTheCheckOfAFork() throws InterruptedException {
        final Cluster staging = restored();
        final Cluster target = empty();
        assertEquals(first.clusterId(), choiceFor(target));
        assertEquals(1, BackupStatus.read(store.location).size());

        try (Writer living = store.writer(cluster)) {
            backUp(staging);
            cluster.fill("orders", "c", 1);
            round(living);
        }

        assertRejected(store.restore(), target, "has forked", "choose one with --cluster");
        assertEquals(first.clusterId(), choiceFor(cluster));
        assertEquals(idOf(staging), choiceFor(staging));
        assertEquals(
                first.clusterId(),
                store.restore().until(first.lastPoint()).plan(target.client()).clusterId());
        final List<BackupStatus> statuses = BackupStatus.read(store.location);
        assertHas(statuses.get(0).problems(), "a restore would fail", "tidemark backup choose");
        statuses.forEach(status -> assertHas(status.notes(), "forked"));

        for (Cluster chosen : List.of(staging, cluster, staging)) {
            Backup.choose(store.location, idOf(chosen));
            assertEquals(idOf(chosen), choiceFor(target));
            assertHas(BackupStatus.read(store.location).get(0), "clusterId=" + idOf(chosen), "problems=[]");
        }
        assertHas(assertThrows(BackupException.class, () -> backUp(cluster)), idOf(staging) + " has them");
    }

    private static void damage(BackupDescription backup, String what) throws IOException {
        final Path manifest = Path.of(backup.location(), "manifest");
        final Path lastObject = Store.files(Path.of(backup.location(), "objects")).stream()
                .max(Comparator.naturalOrder())
                .orElseThrow();
        final Path file = what.endsWith("manifest") ? manifest : lastObject;
        if (what.startsWith("missing")) {
            Files.delete(file);
        } else {
            Files.write(file, new byte[(int) Files.size(file)]);
        }
    }

    @Test
    void shouldOfferTheFormerClusterIfTheManifestIsMissing() throws InterruptedException, IOException {
        shouldOfferTheFormerClusterIfTheNewestIsDamaged("missing manifest", false);
    }

    @ParameterizedTest
    @Tag("long")
    @CsvSource({
        "missing manifest, true",
        "corrupt manifest, true",
        "corrupt manifest, false",
        "missing point, true",
        "missing point, false",
        "corrupt point, true",
        "corrupt point, false"
    })
    void shouldOfferTheFormerClusterIfTheNewestIsDamaged(String what, boolean hasOrigin)
            throws InterruptedException, IOException {
        final BackupDescription newest = backUp(restored());
        final Cluster target = empty();
        final String offer = "--cluster " + first.clusterId();
        if (!hasOrigin) {
            Files.delete(originOf(newest.clusterId()));
        }

        damage(newest, what);

        assertRejected(store.restore(), target, offer);
        assertRejected(store.restore().topic("orders"), target, offer);
        assertHas(BackupStatus.read(store.location).get(0).problems(), offer);
        assertHas(
                Backup.verify(store.location, (done, total) -> {}).stream()
                        .map(BackupVerification::problems)
                        .toList(),
                offer);
        store.restore().cluster(first.clusterId()).plan(target.client()).run();
        assertEquals(cluster.dump("orders"), target.dump("orders"));
    }

    private String verified() {
        return Backup.verify(store.location, (done, total) -> {}).stream()
                .flatMap(result -> result.problems().stream())
                .toList()
                .toString();
    }

    // No writer repairs a former cluster's backup, so it would fail 'verify' for ever.
    @Test
    void shouldNameTheDirectoryOfADamagedBackupOnlyIfAnIntactOneIsLater() throws InterruptedException, IOException {
        final BackupDescription newest = backUp(restored());
        final String advice = "delete the directory " + first.location();
        damage(first, "missing manifest");
        assertHas(verified(), advice);

        Files.delete(originOf(newest.clusterId()));
        final List<BackupStatus> statuses = BackupStatus.read(store.location);
        assertHas(statuses.get(0), "clusterId=" + newest.clusterId(), "a restore would fail");
        assertHas(statuses.get(1).problems(), advice);

        damage(newest, "missing manifest");
        assertFalse(verified().contains("delete"), this::verified);
        backUp(cluster, Duration.ofDays(-1));
        assertFalse(verified().contains("delete"), this::verified);
    }

    @Test
    void shouldNeedNoBackupOfASucceededCluster() throws InterruptedException, IOException {
        final BackupDescription newest = backUp(restored());
        final Cluster target = empty();

        damage(first, "corrupt manifest");
        damage(first, "missing point");
        assertEquals(newest.clusterId(), choiceFor(target));
        assertEquals(List.of(), BackupStatus.read(store.location).get(0).problems());
        deleteAll(Path.of(first.location()));
        assertEquals(newest.clusterId(), choiceFor(target));
        assertEquals(1, Backup.verify(store.location, (done, total) -> {}).size());

        damage(newest, "missing manifest");
        assertHas(store.restore().acceptLoss().plan(target.client()).notes(), "later ones may be lost");
    }

    @Test
    @Tag("long")
    void shouldAskIfTheRestoreCouldNotWriteItsOrigin() throws InterruptedException, IOException {
        final Cluster next = empty();
        try (FaultyStore.Faults faults = new FaultyStore.Faults(store.directory);
                LoggedWarnings warnings = new LoggedWarnings(RestoreRun.class)) {
            faults.fill();
            Restore.builder(faults.location()).plan(next.client()).run();
            assertHas(warnings.lines, "later restores will ask");
        }
        assertEquals(cluster.dump("orders"), next.dump("orders"));
        final BackupDescription unrelated = backUp(next);
        final Cluster target = empty();

        assertRejected(store.restore(), target, "choose one with --cluster");
        Files.writeString(originOf(unrelated.clusterId()), "version 1\n");
        assertRejected(store.restore(), target, "its checksum is wrong", "choose one with --cluster");
        deleteAll(Path.of(unrelated.location()));
        assertEquals(first.clusterId(), choiceFor(target));
    }

    @Test
    void shouldPutTheEntryAndTheOriginBack() throws InterruptedException, IOException {
        final Cluster next = restored();
        final Path entry = store.directory.resolve("clusters/" + idOf(next));
        try (Writer writer = store.writer(next)) {
            round(writer);
            final String origin = Files.readString(originOf(idOf(next)));
            Files.delete(entry);
            Files.delete(originOf(idOf(next)));

            round(writer);

            assertTrue(Files.exists(entry));
            assertEquals(origin, Files.readString(originOf(idOf(next))));
        }
    }

    @Test
    void shouldFindABackupWithoutItsEntry() throws IOException {
        deleteAll(store.directory.resolve("clusters"));

        assertEquals(first.clusterId(), choiceFor(cluster));
        try (FaultyStore.Faults bucket = new FaultyStore.Faults(store.directory)) {
            final Restore.Builder request = Restore.builder(bucket.location()).topic("orders", "copy");
            assertRejected(request, cluster, "give that id with --cluster");
            request.cluster(first.clusterId()).plan(cluster.client()).run();
        }
        assertEquals(cluster.dump("orders"), cluster.dump("copy"));
    }

    @SuppressWarnings("unchecked") // The store's hook declares no exception.
    private static <T extends Exception> void denyListing() throws T {
        throw (T) new AccessDeniedException("objects/");
    }

    @Test
    void shouldRestoreWithoutTheRightToListTheObjects() {
        try (FaultyStore.Faults bucket = new FaultyStore.Faults(store.directory)) {
            bucket.beforeListing = BackupSuccessionTest::denyListing;

            final Restore plan =
                    Restore.builder(bucket.location()).topic("orders", "copy").plan(cluster.client());
            plan.run();

            assertHas(plan.notes(), "cannot be listed");
            assertEquals(List.of(), BackupStatus.read(bucket.location()).get(0).problems());
        }
        assertEquals(cluster.dump("orders"), cluster.dump("copy"));
    }

    @Test
    @Tag("long")
    void shouldCountThePointsOfAWriterThatKnowsNoOrigin() throws InterruptedException, IOException {
        final Cluster next = restored();
        final byte[] unconfirmed = Files.readAllBytes(originOf(idOf(next)));
        final Instant early = backUp(next).lastPoint();
        Files.write(originOf(idOf(next)), unconfirmed);
        final Cluster target = empty();

        assertEquals(idOf(next), choiceFor(target));
        backUp(next);
        assertEquals(
                idOf(next), store.restore().until(early).plan(target.client()).clusterId());
    }

    @Test
    @Tag("long")
    void shouldReplaceTheNewestClusterByAnInterruptedRestoreOfAnEarlierTime() throws InterruptedException {
        cluster.fillLarge("orders", "large", 30);
        final Instant time = backUp(cluster).lastPoint();
        backUp(restored());
        final Cluster third = empty();
        final Restore interrupted = store.restore()
                .until(time)
                .onProgress((done, total) -> {
                    throw new CancellationException();
                })
                .plan(third.client());
        assertThrows(CancellationException.class, interrupted::run);

        store.restore().until(time).plan(third.client()).run();
        backUp(third);

        assertEquals(cluster.dump("orders"), third.dump("orders"));
        assertEquals(idOf(third), choiceFor(empty()));
    }

    @Test
    @Tag("long")
    void shouldNotBeMisdirectedByAClockThatWasAhead() throws InterruptedException {
        backUp(cluster, Duration.ofDays(60));
        assertHas(BackupStatus.read(store.location).get(0).problems(), "in the future");
        final Cluster next = restored();
        backUp(next, Duration.ofDays(30));
        assertHas(BackupStatus.read(store.location).get(0), "clusterId=" + idOf(next), "in the future");

        final BackupDescription newest = backUp(next);

        final Restore plan = store.restore().until(newest.lastPoint()).plan(empty().client());
        assertEquals(newest.clusterId(), plan.clusterId());
        assertEquals(List.of(), BackupStatus.read(store.location).get(0).problems());
    }

    @Test
    @Tag("long")
    void shouldNotBeMisdirectedByAClockThatWasBehind() throws InterruptedException {
        final Cluster next = restored();
        backUp(next, Duration.ofDays(-30));
        final Cluster target = empty();

        assertEquals(idOf(next), choiceFor(target));
        assertEquals(idOf(next), store.describe().clusterId());
        assertEquals(
                first.clusterId(),
                store.restore().until(first.lastPoint()).plan(target.client()).clusterId());
    }

    @Test
    void shouldPutAnUnrelatedClusterWithAFutureTimeLastAndNameAnOldDirectory()
            throws InterruptedException, IOException {
        final BackupDescription old = backUp(empty(), Duration.ofDays(-8));
        final BackupDescription ahead = backUp(empty(), Duration.ofDays(30));

        final List<BackupStatus> statuses = BackupStatus.read(store.location);

        assertEquals(
                List.of(first.clusterId(), old.clusterId(), ahead.clusterId()),
                statuses.stream().map(BackupStatus::clusterId).toList());
        assertEquals(List.of(), statuses.get(0).notes());
        assertHas(statuses.get(1).notes(), "delete the directory " + old.location());
        assertNull(statuses.get(1).succeededBy());
        assertFalse(statuses.get(2).problems().isEmpty());
        damage(first, "missing manifest");
        assertHas(BackupStatus.read(store.location).get(1).notes(), "keep the directory " + old.location());
    }
}
