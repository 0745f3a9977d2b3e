package io.tidemark.coordination.etcd;

import io.tidemark.coordination.CoordinationContract;
import io.tidemark.coordination.CoordinationFixture;
import io.tidemark.coordination.HostSafetyCases;
import io.tidemark.coordination.IdleContract;
import io.tidemark.testing.NeedsEtcd;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The contract on real servers; each case has one for itself while it runs, and a prefix of its own. */
@Tag("slow")
@Tag("sample-etcd")
@NeedsEtcd
class EtcdContractTest extends CoordinationContract implements IdleContract, HostSafetyCases {
    private static EtcdServers servers;

    @TempDir
    Path guardedDirectory;

    @BeforeAll
    static void open(@TempDir Path directory) {
        servers = new EtcdServers(directory);
    }

    @AfterAll
    static void closeServers() {
        servers.close();
    }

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
        return new EtcdFixture(servers, guardedDirectory);
    }
}
