package io.tidemark.coordination.zk;

import io.tidemark.coordination.EnsembleContract;
import io.tidemark.coordination.EnsembleFixture;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** The faults of single members, with three real servers. */
@ResourceLock("ensemble of processes")
@Tag("slow")
class ZkEnsembleTest extends EnsembleContract {
    @TempDir
    static Path directory;

    @Override
    protected EnsembleFixture openFixture() {
        return new ZkEnsemble(directory);
    }
}
