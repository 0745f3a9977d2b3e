package io.tidemark.conductor.session;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.Txn;
import io.tidemark.log.replica.MetadataCheckpoint;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.OutdatedRegistrations;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.metadata.move.Store;
import io.tidemark.partition.StoreRollback;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** What a broker reads before it registers, and the writes that are conditional on it. */
record RegistrationKeys(
        Optional<Entry> clusterId,
        Optional<Entry> broker,
        Optional<Entry> incarnation,
        Optional<Entry> controllerEpoch,
        Optional<Entry> checkpoint,
        long knownEpoch,
        MetadataCheckpoint knownCheckpoint,
        Optional<String> lostState,
        List<Integer> outdatedBrokers) {

    static CompletionStage<RegistrationKeys> read(
            Coordination coordination,
            BrokerDirectory directory,
            int brokerId,
            Supplier<CompletionStage<Optional<String>>> findLostState) {
        // Taken before the reads. If the store replies with controller epoch 8 and the broker then hears of epoch 9, a
        // healthy store would otherwise look restored, and the broker would begin a repair (R17).
        long knownEpoch = directory.controllerEpoch();
        MetadataCheckpoint knownCheckpoint = directory.metadataCheckpoint();
        var clusterId = get(coordination, MetadataKeys.CLUSTER_ID);
        var brokers = coordination
                .list(MetadataKeys.BROKER_IDS, ReadMode.LINEARIZABLE)
                .toCompletableFuture();
        var incarnation = get(coordination, MetadataKeys.brokerIncarnation(brokerId));
        var controllerEpoch = get(coordination, MetadataKeys.CONTROLLER_EPOCH);
        var checkpoint = get(coordination, MetadataKeys.brokerCheckpoint(brokerId));
        return CompletableFuture.allOf(clusterId, brokers, incarnation, controllerEpoch, checkpoint)
                .thenCombine(
                        findLostState.get(),
                        (done, lostState) -> new RegistrationKeys(
                                clusterId.join(),
                                brokers.join().find(MetadataKeys.brokerId(brokerId)),
                                incarnation.join(),
                                controllerEpoch.join(),
                                checkpoint.join(),
                                knownEpoch,
                                knownCheckpoint,
                                lostState,
                                OutdatedRegistrations.among(brokers.join().entries())));
    }

    private static CompletableFuture<Optional<Entry>> get(Coordination coordination, Key key) {
        return coordination.get(key, ReadMode.LINEARIZABLE).toCompletableFuture();
    }

    /** Returns the evidence that the store is older than the data directory (R17), or null. */
    @Nullable
    String rollback(BrokerProfile profile) {
        long epoch = MetadataJson.numberOf(controllerEpoch);
        if (epoch < knownEpoch) {
            return StoreRollback.message("key=" + MetadataKeys.CONTROLLER_EPOCH + ", storeEpoch=" + epoch
                    + ", directoryEpoch=" + knownEpoch + ", dataDirectory=" + profile.dataDirectory());
        }
        MetadataCheckpoint saved = knownCheckpoint;
        int id = profile.brokerId();
        // A rebuilt store has no checkpoints. Nor does a backup from before the first one, whose incarnation is lower.
        return checkpoint.isPresent()
                ? RollbackDetector.compare(MetadataKeys.brokerCheckpoint(id), checkpoint, saved.sequence())
                : RollbackDetector.compare(MetadataKeys.brokerIncarnation(id), incarnation, saved.incarnation());
    }

    /** The store must have a cluster id. */
    Optional<String> foreignProblem(BrokerDirectory directory, BrokerProfile profile) {
        String stored = StoreMarker.clusterIdOf(clusterId.orElseThrow());
        return directory
                .clusterId()
                .filter(known -> !known.equals(stored))
                .map(known -> "data directory belongs to another cluster: dataDirectory=" + profile.dataDirectory()
                        + ", directoryClusterId=" + known + ", storeClusterId=" + stored
                        + "; check the coordination URI and its path, or use another data directory");
    }

    /**
     * A checkpoint is saved after the store has it, so a crash can leave 20 on the disk and 21 in the store. Only 22 or
     * more is evidence of a reverted disk (R7b).
     */
    boolean missedCheckpoints() {
        return MetadataJson.numberOf(checkpoint) > knownCheckpoint.sequence() + 1;
    }

    /** Gives an empty store a random cluster id. */
    static Txn newCluster(RandomGenerator random) {
        UUID id = new UUID(random.nextLong(), random.nextLong());
        byte[] value = id.toString().getBytes(StandardCharsets.UTF_8);
        return Txn.builder().create(MetadataKeys.CLUSTER_ID, value).build();
    }

    Txn.Builder registrationOf(BrokerRegistration broker, Session with) {
        byte[] count = MetadataJson.encodeNumber(broker.incarnation());
        Txn.Builder txn = Store.put(
                        Txn.builder(), MetadataKeys.brokerIncarnation(broker.broker()), count, incarnation.orElse(null))
                .createEphemeral(MetadataKeys.brokerId(broker.broker()), MetadataJson.encode(broker), with);
        // If the broker pauses after the read and a whole repair runs without it, this key becomes 0. The broker must
        // then compare its logs before it registers (R41).
        checkpoint.ifPresent(read -> txn.check(read.key(), read.version()));
        return txn;
    }

    /** Also ends the controller's term, because a write in flight may rely on this broker's absence. */
    Txn.Builder resumptionOf(BrokerRegistration broker, Session with, Optional<Entry> controller) {
        Txn.Builder txn = registrationOf(broker, with);
        byte[] epoch = MetadataJson.encodeNumber(MetadataJson.numberOf(controllerEpoch) + 1);
        Store.put(txn, MetadataKeys.CONTROLLER_EPOCH, epoch, controllerEpoch.orElse(null));
        controller.ifPresent(key -> txn.delete(key.key(), key.version()));
        return txn;
    }
}
