package io.tidemark.coordination.zk;

import io.tidemark.coordination.CoordinationContract;
import io.tidemark.coordination.CoordinationFixture;
import io.tidemark.coordination.HostSafetyCases;
import io.tidemark.coordination.IdleContract;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The contract on a real server. */
@Tag("slow")
@Tag("sample-zookeeper")
class ZkContractTest extends CoordinationContract implements IdleContract, HostSafetyCases {
    @TempDir
    Path directory;

    @Override
    public int losses() {
        return Boolean.getBoolean("tidemark.long") ? LOSSES : 20;
    }

    @Override
    public int restarts() {
        return Boolean.getBoolean("tidemark.long") ? RESTARTS : 4;
    }

    @Override
    protected CoordinationFixture openFixture() {
        return new ZkFixture(directory);
    }
}
