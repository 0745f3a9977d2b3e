package io.tidemark.conductor;

import io.tidemark.conductor.cluster.ClusterView;
import io.tidemark.conductor.cluster.Handshakes;
import io.tidemark.conductor.cluster.VersionedRecord;
import io.tidemark.conductor.controller.ControllerDriver;
import io.tidemark.conductor.session.BrokerDirectory;
import io.tidemark.controller.AdminResult;
import io.tidemark.controller.ControllerRequest;
import io.tidemark.controller.LogEnd;
import io.tidemark.partition.PartitionId;
import io.tidemark.partition.Replica;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Joins forwarded requests with the parts that answer them. Owned by the conductor. */
final class RequestHost implements ControlRequests.Host {
    /** Far above the ids that the first release counted up from 0. */
    private static final long PRODUCER_ID_MIN = 1L << 61;

    private final Desk desk;
    private final Lanes lanes;
    private final BrokerDirectory directory;

    /** Takes what a controller sent. */
    @FunctionalInterface
    interface FromController {
        /**
         * Takes records, and the news that topics are deleted.
         *
         * @param records maybe none
         * @param deleted ids of deleted topics, maybe none
         * @param isAll whether it has told of all topics now that it knows
         */
        void heard(List<VersionedRecord> records, List<UUID> deleted, boolean isAll);
    }

    /**
     * The parts that answer.
     *
     * @param view the known cluster
     * @param controller the office, if this broker has it
     * @param random the source of producer ids
     * @param hellos knows the incarnation
     * @param isRegistered whether the incarnation is alive
     * @param counters what the broker has counted
     * @param testify says whether a process was found dead
     * @param fromController is given what a controller sent
     * @param logEnds where the logs of this broker end
     */
    record Desk(
            ClusterView view,
            ControllerDriver controller,
            RandomGenerator random,
            Handshakes hellos,
            BooleanSupplier isRegistered,
            Supplier<Map<String, Long>> counters,
            BiConsumer<Replica, Consumer<Boolean>> testify,
            FromController fromController,
            Function<PartitionId, Optional<LogEnd>> logEnds) {}

    /**
     * Makes the host.
     *
     * @param desk the parts that answer
     * @param lanes take the answers
     * @param directory notes controller epochs
     */
    RequestHost(Desk desk, Lanes lanes, BrokerDirectory directory) {
        this.desk = desk;
        this.lanes = lanes;
        this.directory = directory;
    }

    @Override
    public void reply(long connectionId, byte[] message) {
        lanes.reply(connectionId, message);
    }

    @Override
    public boolean admin(ControllerRequest wish, long waitNs, Consumer<@Nullable AdminResult> result) {
        return desk.controller().admin(wish, waitNs, result);
    }

    /** Draws 61 random bits. A counter would repeat ids after a restore, and new batches would pass as duplicates. */
    @Override
    public long nextProducerId() {
        return PRODUCER_ID_MIN + desk.random().nextLong(PRODUCER_ID_MIN);
    }

    @Override
    public long controllerEpoch() {
        return desk.view().controllerEpoch();
    }

    @Override
    public void statesFromController(
            int broker, long epoch, List<VersionedRecord> records, List<UUID> deleted, boolean isAll) {
        if (epoch > desk.view().controllerEpoch()) {
            directory.controllerEpochSeen(epoch);
        }
        desk.view().controller(broker, epoch);
        desk.fromController().heard(records, deleted, isAll);
    }

    @Override
    public void testify(Replica process, Consumer<Boolean> verdict) {
        desk.testify().accept(process, verdict);
    }

    @Override
    public Optional<LogEnd> logEnd(PartitionId id) {
        return desk.logEnds().apply(id);
    }

    @Override
    public Map<String, Long> counters() {
        return desk.counters().get();
    }

    @Override
    public long incarnation() {
        return desk.isRegistered().getAsBoolean() ? desk.hellos().incarnation() : -1;
    }
}
