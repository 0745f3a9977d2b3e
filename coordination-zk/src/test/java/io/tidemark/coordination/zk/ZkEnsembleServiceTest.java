package io.tidemark.coordination.zk;

import io.tidemark.coordination.CoordinationFixture;
import io.tidemark.coordination.EnsembleClients;
import io.tidemark.coordination.ServiceSuite;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** The service contract on a shared three-server ensemble. */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ResourceLock("ensemble of processes")
class ZkEnsembleServiceTest extends ServiceSuite {
    private ZkEnsemble ensemble;
    private int cases;

    @BeforeAll
    void open(@TempDir Path directory) {
        ensemble = new ZkEnsemble(directory);
    }

    @AfterAll
    void closeEnsemble() {
        ensemble.close();
    }

    @Override
    protected CoordinationFixture openFixture() {
        cases++;
        return new EnsembleClients(ensemble, "/case-" + cases);
    }
}
