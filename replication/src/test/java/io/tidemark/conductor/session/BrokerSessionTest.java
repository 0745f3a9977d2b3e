package io.tidemark.conductor.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.conductor.cluster.CoordinationCalls;
import io.tidemark.conductor.cluster.Records;
import io.tidemark.conductor.controller.VirtualCluster;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.log.StorageException;
import io.tidemark.log.replica.MetadataCheckpoint;
import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.wire.Schema;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

class BrokerSessionTest {
    private final VirtualCluster cluster = new VirtualCluster();

    @AfterEach
    void close() {
        cluster.close();
    }

    // An empty store: the first broker names the cluster and takes incarnation 1.
    @Test
    void shouldCreateTheClusterAndRegisterWhenTheStoreIsEmpty() {
        Subject subject = new Subject(cluster, 1, "storage-1");

        cluster.await("registered", () -> subject.registered.size() == 1);

        Registration registration = subject.registered.get(0);
        assertEquals(1, registration.broker().incarnation());
        assertEquals(1, registration.broker().intactSince());
        assertEquals(
                registration.clusterId(),
                cluster.entry(MetadataKeys.CLUSTER_ID).orElseThrow().valueText());
        assertEquals(registration.clusterId(), subject.directory.cluster.orElseThrow());
        BrokerRegistration stored = stored(1);
        assertEquals(registration.broker(), stored);
        assertEquals(
                "1",
                cluster.entry(MetadataKeys.brokerIncarnation(1)).orElseThrow().valueText());
    }

    // CO-01: the broker's own previous session has not ended at the store when the process comes back.
    @Test
    void shouldReplaceItsOwnStaleRegistrationWhenTheProcessRestarts() {
        Subject before = new Subject(cluster, 1, "storage-1");
        cluster.await("registered", () -> before.registered.size() == 1);
        cluster.faults().partition(before.client);

        Subject after = new Subject(cluster, 1, "storage-1");
        after.directory.incarnation = 1;
        after.isOtherServing = null;
        cluster.await("registered again", () -> after.registered.size() == 1);

        assertTrue(cluster.nowNs() < 1_000_000_000L + VirtualCluster.TTL.toNanos(), "it waited for the old session");
        assertEquals(2, after.registered.get(0).broker().incarnation());
        assertEquals(2, stored(1).incarnation());
        // The old session's end must not take the new registration away.
        cluster.advance(VirtualCluster.TTL.multipliedBy(2));
        assertEquals(2, stored(1).incarnation());
    }

    // R12b: a killed cluster of release 0.8, in which broker 2 is replaced and broker 3 stays down.
    @Test
    void shouldWaitUntilNoOutdatedBrokerIsRegistered() {
        cluster.put(MetadataKeys.CLUSTER_ID, "c1");
        List.of(1, 2, 3).forEach(this::registerOutdated);
        Subject first = new Subject(cluster, 1, "storage-1");
        first.directory.incarnation = 1;
        cluster.advance(Duration.ofSeconds(30));
        assertTrue(cluster.entry(MetadataKeys.brokerId(1)).isEmpty());
        assertWaitsFor("[2, 3]", first);

        Subject second = new Subject(cluster, 2, "storage-2");
        second.directory.incarnation = 1;
        cluster.advance(Duration.ofSeconds(30));
        assertWaitsFor("[3]", first);
        assertWaitsFor("[3]", second);

        cluster.delete(MetadataKeys.brokerId(3));
        cluster.advance(Duration.ofMillis(200));
        assertEquals(2, stored(1).incarnation());
        assertEquals(2, stored(2).incarnation());
    }

    @Test
    void shouldReportAnOutdatedBrokerThatKeepsARunningOneFromRegisteringAgain() {
        Subject subject = new Subject(cluster, 1, "storage-1");
        cluster.await("registered", () -> subject.registered.size() == 1);
        registerOutdated(2);

        cluster.delete(MetadataKeys.brokerId(1));

        cluster.await("waiting", () -> subject.waiting.contains("brokers=[2]"));
        cluster.delete(MetadataKeys.brokerId(2));
        cluster.await("registered again", () -> subject.registered.size() == 2);
    }

    @Test
    void shouldBeginNoRepairBesideAnOutdatedBroker() {
        cluster.put(MetadataKeys.CLUSTER_ID, "c1");
        cluster.put(MetadataKeys.CONTROLLER_EPOCH, "4");
        registerOutdated(2);
        Subject subject = new Subject(cluster, 1, "storage-1");
        subject.directory.epoch = 9;
        cluster.advance(Duration.ofSeconds(30));
        assertWaitsFor("[2]", subject);
        assertNull(subject.rollback);

        cluster.delete(MetadataKeys.brokerId(2));

        cluster.await("a repair", () -> subject.rollback != null);
    }

    private void registerOutdated(int broker) {
        String current = new String(MetadataJson.encode(Records.broker(broker, 1)), StandardCharsets.UTF_8);
        cluster.put(MetadataKeys.brokerId(broker), current.replaceFirst("(?<=schemaVersion.:)\\d+", "6"));
    }

    private static void assertWaitsFor(String brokers, Subject subject) {
        assertEquals(List.of(), subject.registered);
        assertNull(subject.rejected);
        String message =
                String.valueOf(subject.failures.get(subject.failures.size() - 1).getMessage());
        assertTrue(message.contains("brokers=" + brokers + "; " + Schema.UPGRADE_STEP), message);
    }

    @Test
    void shouldRejectACurrentCopyOnceThePausedOriginalReplies() {
        Subject copy = copyOfRegistered(1);
        copy.isOtherServing = null;
        cluster.advance(VirtualCluster.TTL.multipliedBy(2));
        assertEquals(List.of(), copy.registered);

        copy.isOtherServing = true;
        cluster.await("rejected", () -> copy.rejected != null);

        assertTrue(String.valueOf(copy.rejected).startsWith("broker id is in use by another copy"), copy.rejected);
        assertEquals(1, stored(1).incarnation());
    }

    @Test
    void shouldReplaceTheRegistrationOfAMovedDirectoryWhenItsAddressDoesNotServe() {
        Subject moved = copyOfRegistered(1);

        cluster.await("registered", () -> moved.registered.size() == 1);

        assertEquals(2, stored(1).incarnation());
    }

    @Test
    void shouldNeverReplaceTheRegistrationOfALaterIncarnation() {
        Subject copy = copyOfRegistered(0);

        cluster.advance(VirtualCluster.TTL.multipliedBy(2));

        assertEquals(List.of(), copy.registered);
        assertEquals(1, stored(1).incarnation());
        assertTrue(copy.failures.get(0) instanceof RegistrationBlockedException, copy.failures::toString);
    }

    @Test
    void shouldRecordALossWhenAnotherCopyRegistersTheSameIncarnationFirst() {
        cluster.put(MetadataKeys.CLUSTER_ID, "c1");
        Subject subject = new Subject(cluster, 1, "storage-1");
        subject.isOtherServing = true;
        BrokerRegistration winner = new BrokerRegistration(
                1,
                1,
                1,
                1,
                "10.0.0.9",
                7001,
                1,
                "",
                "storage-1",
                BrokerRegistration.Status.RUNNING,
                Schema.VERSION,
                null,
                0,
                0,
                FileNames.CASE_SENSITIVE,
                /* knowsLostEntries= */ false,
                "",
                null);
        subject.directory.beforeBegin = () ->
                cluster.put(MetadataKeys.brokerId(1), new String(MetadataJson.encode(winner), StandardCharsets.UTF_8));

        cluster.await("rejected", () -> subject.rejected != null);

        assertEquals(winner, stored(1));
        assertEquals(-1, subject.directory.intactSince);
    }

    /** Registers broker 1 under incarnation 1, and starts another on a copy of its directory. */
    private Subject copyOfRegistered(long incarnationInCopy) {
        Subject original = new Subject(cluster, 1, "storage-1");
        cluster.await("registered", () -> original.registered.size() == 1);
        Subject copy = new Subject(cluster, 1, "storage-1");
        copy.directory.incarnation = incarnationInCopy;
        copy.directory.mayBeCopy = true;
        return copy;
    }

    // CO-01: two brokers with one id must not keep replacing each other.
    @Test
    void shouldFailToStartWhenTheIdIsInUseByAnotherDirectory() {
        Subject other = new Subject(cluster, 1, "storage-other");
        cluster.await("registered", () -> other.registered.size() == 1);

        Subject subject = new Subject(cluster, 1, "storage-1");
        subject.isOtherServing = true;
        cluster.await("rejected", () -> subject.rejected != null);

        String text = String.valueOf(subject.rejected);
        assertTrue(
                text.startsWith("broker id is in use by another data directory: brokerId=1, host=10.0.0.1, port=7001,"
                        + " storageId=storage-other, ownStorageId=storage-1; give each broker its own id"),
                text);
        assertEquals(BrokerSession.State.CLOSED, subject.session.state());
        cluster.advance(VirtualCluster.TTL);
        assertEquals(1, stored(1).incarnation());
        assertEquals("storage-other", stored(1).storageId());
    }

    // The predecessor's address refuses the connection, or its host is gone and nothing replies.
    @ParameterizedTest
    @NullSource
    @ValueSource(booleans = false)
    void shouldWaitForTheRegistrationOfADeadPredecessorToEnd(Boolean probed) {
        Subject before = new Subject(cluster, 1, "storage-wiped");
        cluster.await("registered", () -> before.registered.size() == 1);
        Subject after = new Subject(cluster, 1, "storage-1");
        after.isOtherServing = probed;

        cluster.advance(Duration.ofSeconds(30));
        assertEquals("storage-wiped", stored(1).storageId());
        assertTrue(after.failures.get(0) instanceof RegistrationBlockedException, after.failures::toString);
        int attempts = after.failures.size();
        cluster.await("the start of a backoff", () -> after.failures.size() > attempts);
        cluster.faults().partition(before.client);
        cluster.faults().expireSession(before.registered.get(0).session());
        cluster.advance(Duration.ofMillis(200));

        assertNull(after.rejected);
        assertEquals("storage-1", stored(1).storageId());
        assertEquals(2, stored(1).incarnation());
    }

    @Test
    void shouldStopServingWhileAnotherDirectoryHoldsItsId() {
        Subject subject = new Subject(cluster, 1, "storage-1", true);
        cluster.await("registered", () -> subject.registered.size() == 1);
        cluster.faults().disconnect(subject.client);
        Subject other = new Subject(cluster, 1, "storage-other");
        cluster.await("replaced", () -> other.registered.size() == 1);

        cluster.faults().heal(subject.client);
        cluster.await("fenced", () -> subject.lost.size() == 1);
        assertTrue(subject.lost.get(0).contains("in use by another data directory"), subject.lost::toString);
        other.session.close().toCompletableFuture().join();

        cluster.await("registered again", () -> subject.registered.size() == 2);
        assertEquals(3, stored(1).incarnation());
    }

    @Test
    void shouldReportALossBeforeItClosesTheSession() {
        Subject subject = new Subject(cluster, 1, "storage-1");
        cluster.await("registered", () -> subject.registered.size() == 1);

        subject.session.lose("the disk rejects writes");

        assertTrue(subject.wasRegisteredWhenLost);
        assertNull(subject.session.registration());
    }

    @Test
    void shouldRegisterAgainAfterADiskErrorHasPassed() {
        Subject subject = new Subject(cluster, 1, "storage-1");
        cluster.await("registered", () -> subject.registered.size() == 1);
        subject.directory.failure = new StorageException("Input/output error");
        subject.session.lose("a log has failed");
        cluster.await("two attempts", () -> subject.failures.size() >= 2);

        subject.directory.failure = null;

        cluster.await("registered again", () -> subject.registered.size() == 2);
        assertNull(subject.rejected);
    }

    @Test
    void shouldRegisterAgainAfterAMalformedValueWasRepaired() {
        Subject subject = new Subject(cluster, 1, "storage-1");
        cluster.await("registered", () -> subject.registered.size() == 1);
        cluster.put(MetadataKeys.CONTROLLER_EPOCH, "seven");
        subject.session.lose("a log has failed");
        cluster.await("two attempts", () -> subject.failures.size() >= 2);
        assertTrue(subject.failures.get(0) instanceof MetadataFormatException, subject.failures::toString);

        cluster.put(MetadataKeys.CONTROLLER_EPOCH, "7");

        cluster.await("registered again", () -> subject.registered.size() == 2);
        assertNull(subject.rejected);
    }

    @Test
    void shouldNotTakeAMalformedCheckpointForARollback() {
        Subject subject = new Subject(cluster, 1, "storage-1");
        cluster.await("registered", () -> subject.registered.size() == 1);
        cluster.put(MetadataKeys.brokerCheckpoint(1), "seven");
        RollbackDetector detector = new RollbackDetector(
                1,
                subject.client,
                new CoordinationCalls(cluster.queue("detector")),
                subject.directory,
                List::of,
                subject);
        cluster.onTick(now -> detector.tick(subject.session.registration(), now));
        detector.changed();
        cluster.await("two attempts", () -> subject.failures.size() >= 2);

        cluster.put(MetadataKeys.brokerCheckpoint(1), "7");

        cluster.await("a checkpoint", detector::hasWritten);
        assertNull(subject.rejected);
    }

    // CO-01: the registration commits, but its reply is lost.
    @Test
    void shouldFindItselfRegisteredWhenTheReplyToTheRegistrationIsLost() {
        cluster.put(MetadataKeys.CLUSTER_ID, "c1");
        Subject subject = new Subject(cluster, 1, "storage-1");
        cluster.faults().dropNextReply(subject.client);

        cluster.await("registered", () -> subject.registered.size() == 1);

        assertEquals(1, subject.registered.get(0).broker().incarnation());
        assertEquals(
                cluster.entry(MetadataKeys.brokerId(1)).orElseThrow().version(),
                subject.registered.get(0).version());
        assertEquals(
                cluster.entry(MetadataKeys.brokerIncarnation(1)).orElseThrow().version(),
                subject.registered.get(0).counterVersion());
    }

    // The directory has persisted an incarnation that never registered, and must not reuse it.
    @Test
    void shouldRegisterUnderAHigherIncarnationWhenTheRequestIsLost() {
        cluster.put(MetadataKeys.CLUSTER_ID, "c1");
        Subject subject = new Subject(cluster, 1, "storage-1");
        cluster.faults().dropNextRequest(subject.client);

        cluster.await("registered", () -> subject.registered.size() == 1);

        assertEquals(2, stored(1).incarnation());
    }

    @Test
    void shouldTakeANewIncarnationWhenTheSessionExpires() {
        Subject subject = new Subject(cluster, 1, "storage-1");
        cluster.await("registered", () -> subject.registered.size() == 1);

        cluster.faults().expireSession(subject.registered.get(0).session());
        cluster.settle();

        assertEquals(1, subject.lost.size());
        assertTrue(subject.lost.get(0).contains("the session ended"), subject.lost.get(0));
        assertNull(subject.session.registration());
        cluster.await("registered again", () -> subject.registered.size() == 2);
        assertEquals(2, subject.registered.get(1).broker().incarnation());
        // The process kept running, so no unflushed data was lost.
        assertEquals(1, subject.registered.get(1).broker().intactSince());
        assertEquals(1, subject.lost.size());
    }

    // In a silent network partition, the broker's own clock ends the lease.
    @Test
    void shouldLoseAndRegainTheRegistrationWhenTheNetworkIsSilentForLongerThanTheSession() {
        Subject subject = new Subject(cluster, 1, "storage-1");
        cluster.await("registered", () -> subject.registered.size() == 1);

        cluster.faults().partition(subject.client);
        cluster.advance(VirtualCluster.TTL.plusMillis(100));

        assertEquals(1, subject.lost.size());
        cluster.advance(Duration.ofSeconds(30));
        cluster.faults().heal(subject.client);
        cluster.await("registered again", () -> subject.registered.size() == 2);
        assertEquals(2, stored(1).incarnation());
    }

    // An operator deletes the registration by hand.
    @Test
    void shouldRegisterAgainWhenItsKeyIsDeleted() {
        Subject subject = new Subject(cluster, 1, "storage-1");
        cluster.await("registered", () -> subject.registered.size() == 1);

        cluster.delete(MetadataKeys.brokerId(1));
        cluster.settle();

        assertEquals(1, subject.lost.size());
        assertTrue(subject.lost.get(0).contains("the registration was deleted or replaced: key=/brokers/ids/1"));
        cluster.await("registered again", () -> subject.registered.size() == 2);
        assertEquals(2, stored(1).incarnation());
    }

    // A snapshot of the watch that is older than the registration proves nothing.
    @Test
    void shouldKeepTheRegistrationWhenAnOldViewDoesNotShowIt() {
        Subject subject = new Subject(cluster, 1, "storage-1");
        cluster.await("registered", () -> subject.registered.size() == 1);

        subject.session.ownKeySeen(
                Optional.empty(), subject.registered.get(0).version().createRevision() - 1);

        assertEquals(0, subject.lost.size());
        assertNotNull(subject.session.registration());
    }

    @Test
    void shouldNotRegisterIfARepairHasEndedSinceItsRead() {
        cluster.put(MetadataKeys.brokerCheckpoint(1), "5");
        Subject subject = new Subject(cluster, 1, "storage-1");
        subject.directory.saveMetadataCheckpoint(new MetadataCheckpoint(1, 5));
        subject.directory.beforeBegin = () -> cluster.put(MetadataKeys.brokerCheckpoint(1), "0");

        cluster.await("the evidence", () -> subject.rollback != null);

        assertEquals(List.of(), subject.registered);
    }

    @Test
    void shouldFindThatItsRegistrationWasDeletedBeforeTheReplyCame() {
        Subject subject = new Subject(cluster, 1, "storage-1");
        subject.directory.beforeBegin = () -> cluster.faults().holdDeliveries(subject.client);
        subject.onRegistered = () -> cluster.delete(MetadataKeys.brokerId(1));

        cluster.await("the end of the incarnation", () -> !subject.lost.isEmpty());

        assertTrue(subject.lost.get(0).startsWith("the registration was deleted"), subject.lost::toString);
    }

    @Test
    void shouldFailToStartWhenTheDirectoryBelongsToAnotherCluster() {
        cluster.put(MetadataKeys.CLUSTER_ID, "cluster-b");
        Subject subject = new Subject(cluster, 1, "storage-1");
        subject.directory.cluster = Optional.of("cluster-a");

        cluster.await("rejected", () -> subject.rejected != null);

        assertEquals(
                "data directory belongs to another cluster: dataDirectory=data, directoryClusterId=cluster-a,"
                        + " storeClusterId=cluster-b; check the coordination URI and its path, or use another "
                        + "data directory; isTaken=true",
                subject.rejected);
        assertTrue(cluster.entry(MetadataKeys.brokerId(1)).isEmpty());
    }

    @ParameterizedTest
    @CsvSource({
        "c2, isTaken=true",
        "moved cluster=c2 operation=x to=elsewhere, isTaken=true",
        "importing cluster=c2 operation=import from=file, isTaken=true",
        "importing cluster=c1 operation=import from=file, is incomplete"
    })
    void shouldWaitForItsOwnClusterOnceItHasRun(String stored, String reason) {
        cluster.put(MetadataKeys.CLUSTER_ID, "c1");
        Subject subject = new Subject(cluster, 1, "storage-1");
        cluster.await("registered", () -> subject.registered.size() == 1);

        cluster.put(MetadataKeys.CLUSTER_ID, stored);
        cluster.delete(MetadataKeys.brokerId(1));
        cluster.await("the reason", () -> subject.waiting.contains(reason));

        cluster.put(MetadataKeys.CLUSTER_ID, "c1");
        cluster.await("registered again", () -> subject.registered.size() == 2);
    }

    @Test
    void shouldWaitForABrokerThatHasTakenItsIdDuringAnOutage() {
        Subject subject = new Subject(cluster, 1, "storage-1", true);
        cluster.await("registered", () -> subject.registered.size() == 1);
        cluster.faults().disconnect(subject.client);
        Subject blank = new Subject(cluster, 1, "storage-2");
        cluster.await("the other", () -> blank.registered.size() == 1);

        subject.isOtherServing = true;
        cluster.faults().heal(subject.client);
        cluster.await("the reason", () -> subject.waiting.contains("stop that broker"));
        assertEquals(1, subject.lost.size());

        blank.session.close().toCompletableFuture().join();
        cluster.await("registered again", () -> subject.registered.size() == 2);
    }

    // The store was restored from an old backup: its controller epoch has gone back.
    @Test
    void shouldBeginARepairWhenTheStoreHasALowerControllerEpochThanTheDirectory() {
        cluster.put(MetadataKeys.CLUSTER_ID, "c1");
        cluster.put(MetadataKeys.CONTROLLER_EPOCH, "4");
        Subject subject = new Subject(cluster, 1, "storage-1");
        subject.directory.epoch = 9;

        cluster.await("a repair", () -> subject.rollback != null);

        String text = String.valueOf(subject.rollback);
        assertTrue(
                text.startsWith("the coordination service has gone back in time: key=/controller_epoch, storeEpoch=4,"
                        + " directoryEpoch=9, dataDirectory=data"),
                text);
    }

    @Test
    void shouldTryAgainWhenAFreezeBeginsBetweenTheReadsOfTheClusterIdAndTheEpoch() {
        cluster.put(MetadataKeys.CLUSTER_ID, "c1");
        cluster.put(MetadataKeys.CONTROLLER_EPOCH, "fenced by 'tidemark metadata' (see /cluster/id):4");
        Subject subject = new Subject(cluster, 1, "storage-1");
        cluster.await("a failed attempt", () -> !subject.failures.isEmpty());

        cluster.put(MetadataKeys.CONTROLLER_EPOCH, "4");

        cluster.await("registered", () -> !subject.registered.isEmpty());
        assertEquals(null, subject.rejected);
    }

    @Test
    void shouldFailToStartWhenTheDirectoryCannotPersistTheNewIncarnation() {
        Subject subject = new Subject(cluster, 1, "storage-1");
        subject.directory.failure = new StorageException("disk is full: file=x");

        cluster.await("rejected", () -> subject.rejected != null);

        assertEquals(
                "cannot persist the new incarnation in the data directory: disk is full: file=x", subject.rejected);
        assertTrue(cluster.entry(MetadataKeys.brokerId(1)).isEmpty());
    }

    @Test
    void shouldNotCreateAClusterForABoundDirectory() {
        Subject subject = new Subject(cluster, 1, "storage-1");
        subject.directory.cluster = Optional.of("c1");

        cluster.await("rejected", () -> subject.rejected != null);

        assertTrue(String.valueOf(subject.rejected).contains("has lost its metadata"), subject.rejected);
        assertTrue(cluster.entry(MetadataKeys.CLUSTER_ID).isEmpty());
    }

    @Test
    void shouldRepairABackupFromBeforeTheFirstCheckpoint() {
        cluster.put(MetadataKeys.CLUSTER_ID, "c1");
        cluster.put(MetadataKeys.brokerIncarnation(1), "3");
        Subject subject = new Subject(cluster, 1, "storage-1");
        subject.directory.checkpoint = new MetadataCheckpoint(4, 1);

        cluster.await("a repair", () -> subject.rollback != null);

        assertTrue(String.valueOf(subject.rollback).contains("stored=3, expected=4"), subject.rollback);
    }

    @Test
    void shouldNotBeginARepairFromACopyWhileTheOriginalServes() {
        Subject original = new Subject(cluster, 1, "storage-1");
        cluster.await("registered", () -> !original.registered.isEmpty());
        Subject copy = new Subject(cluster, 1, "storage-1");
        copy.directory.checkpoint = new MetadataCheckpoint(4, 9);
        copy.isOtherServing = true;

        cluster.await("rejected", () -> copy.rejected != null);

        assertEquals(null, copy.rollback);
    }

    // CO-07: the coordination service is down when the broker starts.
    @Test
    void shouldRetryWhenCoordinationCannotBeReached() {
        Subject subject = new Subject(cluster, 1, "storage-1");
        cluster.faults().disconnect(subject.client);
        cluster.advance(Duration.ofSeconds(20));

        assertEquals(0, subject.registered.size());
        assertTrue(
                subject.failures.size() >= 3 && subject.failures.size() <= 30, "attempts=" + subject.failures.size());
        assertTrue(subject.failures.get(0) instanceof ConnectionLostException);
        cluster.faults().heal(subject.client);
        cluster.await("registered", () -> subject.registered.size() == 1);
    }

    // K-06: the session expires in a long outage. The incarnation keeps serving, and ends before the next one
    // registers.
    @Test
    void shouldKeepTheIncarnationUntilTheNextOneBegins() {
        Subject subject = new Subject(cluster, 1, "storage-1", true);
        cluster.await("registered", () -> subject.registered.size() == 1);
        cluster.faults().disconnect(subject.client);
        cluster.await("lapsed", () -> subject.lapsed.size() == 1);
        cluster.advance(Duration.ofSeconds(60));
        assertEquals(List.of(), subject.lost);
        assertEquals(1, subject.lapsed.size());
        assertTrue(subject.failures.size() >= 3);

        subject.directory.beforeBegin = () -> assertEquals(List.of(), subject.lost);
        cluster.faults().heal(subject.client);
        cluster.await("registered again", () -> subject.registered.size() == 2);

        assertEquals(List.of(0, 1), subject.lostBefore);
        assertEquals(1, subject.lost.size());
    }

    @ParameterizedTest
    @CsvSource({"false, 1", "true, 2"})
    void shouldEndTheControllersTermAndResumeUnlessReplaced(boolean isReplaced, long incarnation) {
        Subject subject = new Subject(cluster, 1, "storage-1", true);
        subject.mayResume = true;
        cluster.await("registered", () -> subject.registered.size() == 1);
        cluster.faults().disconnect(subject.client);
        cluster.await("lapsed", () -> subject.lapsed.size() == 1);
        cluster.put(MetadataKeys.CONTROLLER, "another");
        cluster.put(MetadataKeys.CONTROLLER_EPOCH, "4");

        cluster.faults().heal(subject.client);
        cluster.await(
                "no controller", () -> cluster.entry(MetadataKeys.CONTROLLER).isEmpty());
        assertEquals(5, MetadataJson.numberOf(cluster.entry(MetadataKeys.CONTROLLER_EPOCH)));
        assertEquals(1, subject.registered.size());
        if (isReplaced) {
            subject.session.endLapse("replaced");
        }
        subject.refreshed.complete(true);

        cluster.await("registered again", () -> subject.registered.size() == 2);
        assertEquals(incarnation, stored(1).incarnation());
    }

    // A deleted registration ends the incarnation under every policy, because the service is reachable.
    @Test
    void shouldEndAnIncarnationThatWasDeleted() {
        Subject subject = new Subject(cluster, 1, "storage-1", true);
        cluster.await("registered", () -> subject.registered.size() == 1);

        cluster.delete(MetadataKeys.brokerId(1));
        cluster.await("lost", () -> subject.lost.size() == 1);

        assertEquals(List.of(), subject.lapsed);
    }

    @Test
    void shouldRemoveTheRegistrationWhenClosed() {
        Subject subject = new Subject(cluster, 1, "storage-1");
        cluster.await("registered", () -> subject.registered.size() == 1);

        subject.session.close().toCompletableFuture().join();

        assertTrue(cluster.entry(MetadataKeys.brokerId(1)).isEmpty());
        cluster.advance(Duration.ofSeconds(20));
        assertEquals(1, subject.registered.size());
        assertEquals(0, subject.lost.size());
    }

    // The counter changes between the read and the conditional write.
    @Test
    void shouldTakeTheNextNumberWhenTheCounterMovedMeanwhile() {
        cluster.put(MetadataKeys.CLUSTER_ID, "c1");
        Subject subject = new Subject(cluster, 1, "storage-1");
        subject.directory.beforeBegin = () -> cluster.put(MetadataKeys.brokerIncarnation(1), "41");

        cluster.await("registered", () -> subject.registered.size() == 1);

        assertEquals(42, subject.registered.get(0).broker().incarnation());
        assertEquals(42, subject.directory.incarnation);
    }

    private BrokerRegistration stored(int broker) {
        return MetadataJson.decodeBroker(
                "/brokers/ids/" + broker,
                cluster.entry(MetadataKeys.brokerId(broker)).orElseThrow().value());
    }
}
