package io.tidemark.tools.demo;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.migration.MetadataMigration;
import io.tidemark.migration.MetadataStore;
import io.tidemark.migration.MigrationException;
import io.tidemark.migration.MigrationOptions;
import io.tidemark.partition.PartitionState;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.Worker;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.Supplier;

/** The two services of {@code --swap}, and the live moves from the first to the second and back. */
final class StoreSwap implements CoordinationService {
    /** A move uses half of its share of the records in this time. */
    private static final long HALF_SHARE_NS = TimeUnit.SECONDS.toNanos(10);

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final Ensemble.Backend home;
    private final SendLedger sent;
    private final ProgressPrinter printer;
    private String first = "";
    private String second = "";

    /**
     * The measurements of both moves.
     *
     * @param acknowledged the records that were acknowledged during a move
     * @param longestGapMillis the longest wait for an acknowledgement in any partition
     * @param leaderChanges the number of new leader epochs in all partitions
     */
    record Result(int acknowledged, long longestGapMillis, int leaderChanges) {}

    StoreSwap(Ensemble.Backend home, SendLedger sent, ProgressPrinter printer) {
        this.home = home;
        this.sent = sent;
        this.printer = printer;
    }

    @Override
    public String start(Launcher launcher) {
        first = CoordinationService.managed(home, printer).start(launcher);
        second = CoordinationService.managed(
                        home == Ensemble.Backend.ZK ? Ensemble.Backend.ETCD : Ensemble.Backend.ZK, printer)
                .start(launcher);
        return first;
    }

    /**
     * Moves there and back while less than half of the records are sent.
     *
     * @param sendUpTo continues the load, as {@link Workload#sendUpTo} does
     * @param watch watches the first service
     */
    Result run(IntConsumer sendUpTo, ClusterWatch watch, Supplier<String> diagnostics) {
        // The first records wait for connections and a producer id, which is not an effect of a move.
        int warmUp = sent.total() / 10;
        Machine.await(
                "the acknowledgement of the first records",
                Workload.ACKNOWLEDGE_TIMEOUT,
                () -> {
                    sendUpTo.accept(warmUp);
                    return sent.sent() == warmUp && sent.inFlight() == 0;
                },
                diagnostics);
        int epochsBefore = leaderEpochs(watch);
        long controllerEpoch = watch.controllerEpoch();
        long gapMillis = Math.max(move(first, second, sendUpTo), move(second, first, sendUpTo));
        Machine.await(
                "a new controller and full ISRs after the moves",
                TIMEOUT,
                () -> watch.controllerEpoch() > controllerEpoch && watch.isFullyInSync(DemoRun.PARTITIONS),
                diagnostics);
        return new Result(sent.acknowledged() - warmUp, gapMillis, leaderEpochs(watch) - epochsBefore);
    }

    /** Returns the longest wait for an acknowledgement, in milliseconds. */
    private long move(String from, String to, IntConsumer sendUpTo) {
        int sentBefore = sent.sent();
        int acknowledgedBefore = sent.acknowledged();
        int share = sent.total() / 5;
        long startNs = Machine.nanoTime();
        sent.takeRecentGapNs(startNs);
        try (Worker worker = Worker.named("demo-move")) {
            Worker.Task<?> move = worker.run(() -> moveLive(from, to));
            Machine.await(
                    "the move to " + to,
                    TIMEOUT,
                    () -> {
                        // The rate falls, so that the share lasts however long the move takes.
                        double elapsedNs = (double) (Machine.nanoTime() - startNs);
                        sendUpTo.accept(sentBefore + (int) (share * elapsedNs / (elapsedNs + HALF_SHARE_NS)));
                        return move.isDone();
                    },
                    () -> "");
            move.await(Duration.ZERO);
        }
        long gapMillis = TimeUnit.NANOSECONDS.toMillis(sent.takeRecentGapNs(Machine.nanoTime()));
        printer.step(
                "moved",
                "the metadata from %s to %s while %,d records were acknowledged; longest wait %,d ms",
                name(from),
                name(to),
                sent.acknowledged() - acknowledgedBefore,
                gapMillis);
        return gapMillis;
    }

    private void moveLive(String from, String to) {
        CoordinationConfig config = CoordinationConfig.builder().build();
        try (MetadataStore source = MetadataStore.open(from, config);
                MetadataStore target = MetadataStore.open(to, config)) {
            MetadataMigration.moveLive(source, target, MigrationOptions.defaults());
        } catch (MigrationException e) {
            throw new CommandFailure("the move to " + name(to) + " failed: " + e.getMessage(), e);
        }
    }

    private static String name(String uri) {
        return Ensemble.Backend.named(uri.substring(0, uri.indexOf(':')))
                .orElseThrow()
                .title();
    }

    private static int leaderEpochs(ClusterWatch watch) {
        return watch.states().values().stream()
                .mapToInt(PartitionState::leaderEpoch)
                .sum();
    }
}
