package io.tidemark.coordination.local;

import io.tidemark.coordination.CoordinationContract;
import io.tidemark.coordination.CoordinationFixture;
import io.tidemark.coordination.HostSafetyCases;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;

/** The contract on the durable in-process back end, on a virtual clock. */
final class LocalDurableContractTest extends CoordinationContract implements HostSafetyCases {
    @TempDir
    Path directory;

    @Override
    protected CoordinationFixture openFixture() {
        return LocalFixture.durable(new DiskDirectory(directory));
    }
}
