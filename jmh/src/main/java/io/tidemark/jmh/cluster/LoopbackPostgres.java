package io.tidemark.jmh.cluster;

import io.tidemark.coordination.fixture.Ports;
import io.tidemark.coordination.postgres.fixture.LocalPostgres;
import java.nio.file.Path;

/** A PostgreSQL server on a free port, which fsyncs each commit and ends with this process. */
public final class LoopbackPostgres {
    private LoopbackPostgres() {}

    public static LocalPostgres start(Path directory) {
        return new LocalPostgres(directory.resolve("postgres"), Ports.findFree())
                .create()
                .start();
    }
}
