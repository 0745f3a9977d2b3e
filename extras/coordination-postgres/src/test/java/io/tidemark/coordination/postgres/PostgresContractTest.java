package io.tidemark.coordination.postgres;

import io.tidemark.coordination.CoordinationContract;
import io.tidemark.coordination.CoordinationFixture;
import io.tidemark.coordination.HostSafetyCases;
import io.tidemark.coordination.IdleContract;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The contract on real servers. */
@Tag("slow")
class PostgresContractTest extends CoordinationContract implements IdleContract, HostSafetyCases {
    private static final Queue<TestServer> SERVERS = new ConcurrentLinkedQueue<>();

    @TempDir
    static Path directory;

    @AfterAll
    static void closeServers() {
        SERVERS.forEach(TestServer::close);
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
        return new PostgresFixture(SERVERS, directory);
    }
}
