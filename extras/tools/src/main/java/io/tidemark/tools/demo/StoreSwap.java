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

/** The two services of {@code --swap}, and the live moves from the first to the second and back. */
final class StoreSwap implements CoordinationService {
    private static final int DRY_RUNS_MAX = 6;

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
     * @param watch watches the first service
     */
    Result run(PacedLoad load, ClusterWatch watch) {
        awaitDryRun();
        int warmUp = load.warmUp();
        int epochsBefore = leaderEpochs(watch);
        long controllerEpoch = watch.controllerEpoch();
        long gapMillis = Math.max(move(first, second, load), move(second, first, load));
        Machine.await(
                "a new controller and full ISRs after the moves",
                PacedLoad.TIMEOUT,
                () -> watch.controllerEpoch() > controllerEpoch && watch.isFullyInSync(DemoRun.PARTITIONS),
                load.diagnostics());
        return new Result(sent.acknowledged() - warmUp, gapMillis, leaderEpochs(watch) - epochsBefore);
    }

    /**
     * A broker's first request to the second service loads that client library, which takes seconds of CPU time. With
     * all brokers on one busy machine, that can outlast the command's wait, and abort a move.
     */
    private void awaitDryRun() {
        for (int run = 1; ; run++) {
            try {
                moveLive(first, second, MigrationOptions.defaults().withDryRun(true));
                return;
            } catch (CommandFailure failure) {
                if (run == DRY_RUNS_MAX) {
                    throw failure;
                }
                printer.step("waiting", "for all brokers to reach %s", name(second));
            }
        }
    }

    /** Returns the longest wait for an acknowledgement, in milliseconds. */
    private long move(String from, String to, PacedLoad load) {
        int acknowledgedBefore = sent.acknowledged();
        long gapMillis = load.during("the move to " + to, () -> moveLive(from, to, MigrationOptions.defaults()));
        printer.step(
                "moved",
                "the metadata from %s to %s while %,d records were acknowledged; longest wait %,d ms",
                name(from),
                name(to),
                sent.acknowledged() - acknowledgedBefore,
                gapMillis);
        return gapMillis;
    }

    private void moveLive(String from, String to, MigrationOptions options) {
        CoordinationConfig config = CoordinationConfig.builder().build();
        try (MetadataStore source = MetadataStore.open(from, config);
                MetadataStore target = MetadataStore.open(to, config)) {
            MetadataMigration.moveLive(source, target, options);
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
