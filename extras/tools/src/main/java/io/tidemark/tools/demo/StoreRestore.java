package io.tidemark.tools.demo;

import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.system.Machine;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The service of {@code --restore}. Its backup is older than the demo's topics, so the demo can read its records back
 * only if the brokers repair the metadata.
 */
final class StoreRestore implements CoordinationService {
    private final Ensemble.Backend backend;
    private final ProgressPrinter printer;
    private @Nullable Ensemble service;

    StoreRestore(Ensemble.Backend backend, ProgressPrinter printer) {
        this.backend = backend;
        this.printer = printer;
    }

    @Override
    public String start(Launcher launcher) {
        service = CoordinationService.startServer(backend, launcher, printer);
        return service.uri();
    }

    void backUp() {
        Objects.requireNonNull(service).backUp();
        printer.step("backed up", "the files of %s, before any topic exists", backend.title());
    }

    void restore(PacedLoad load, ClusterWatch watch) {
        load.warmUp();
        long controllerEpoch = watch.controllerEpoch();
        long gapMillis = load.during("the restore", () -> {
            Objects.requireNonNull(service).restore();
            printer.step("restored", "the backup under load: %s has lost topic %s", backend.title(), DemoRun.TOPIC);
            Machine.await(
                    "a new controller and full ISRs after the restore",
                    PacedLoad.TIMEOUT,
                    () -> watch.controllerEpoch() > controllerEpoch && watch.isFullyInSync(DemoRun.PARTITIONS),
                    load.diagnostics());
        });
        printer.step("repaired", "the brokers rebuilt the metadata from their disks; longest wait %,d ms", gapMillis);
    }
}
