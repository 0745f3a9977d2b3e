package io.tidemark.tools.demo;

import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.cluster.Launcher;
import java.util.Map;

/** The coordination service and path that a run uses. */
interface CoordinationService {
    /** Returns a service of one child process, which stores its data in the run directory. */
    static CoordinationService managed(Ensemble.Backend backend, ProgressPrinter printer) {
        return launcher -> startServer(backend, launcher, printer).uri();
    }

    static Ensemble startServer(Ensemble.Backend backend, Launcher launcher, ProgressPrinter printer) {
        Ensemble ensemble = new Ensemble(backend, launcher, 1).start();
        printer.step("started", "%s on 127.0.0.1:%d", backend.title(), ensemble.port(1));
        return ensemble;
    }

    /** Prepares the service and returns the URI for brokers. */
    String start(Launcher launcher);

    /** Returns the {@link CoordinationSecurity} settings for brokers. */
    default Map<String, String> security() {
        return Map.of();
    }

    /** Deletes the run's keys, unless the service ends with the run. Idempotent. */
    default void deleteKeys() {}
}
