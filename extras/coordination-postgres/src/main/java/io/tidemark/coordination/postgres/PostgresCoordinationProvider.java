package io.tidemark.coordination.postgres;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationProvider;
import java.net.URI;

/** Serves {@code postgresql://HOST[:PORT][,HOST[:PORT]]/DATABASE[/CLUSTER][?schema=NAME&user=NAME]}. */
public final class PostgresCoordinationProvider implements CoordinationProvider {
    /** For {@link java.util.ServiceLoader}. */
    public PostgresCoordinationProvider() {}

    @Override
    public String scheme() {
        return "postgresql";
    }

    @Override
    public Coordination open(URI uri, CoordinationConfig config) {
        PostgresAddress address = PostgresAddress.parse(uri);
        return new PostgresCoordination(new Hosts(address, config), address.location(), config);
    }
}
