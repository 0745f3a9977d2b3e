package io.tidemark.coordination.etcd;

import io.tidemark.coordination.CoordinationFixture;
import io.tidemark.coordination.EnsembleClients;
import io.tidemark.coordination.ServiceSuite;
import io.tidemark.testing.NeedsEtcd;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The service contract on a shared three-member cluster. */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@NeedsEtcd
class EtcdClusterServiceTest extends ServiceSuite {
    private EtcdCluster ensemble;
    private int cases;

    @BeforeAll
    void open(@TempDir Path directory) {
        ensemble = new EtcdCluster(directory);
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
