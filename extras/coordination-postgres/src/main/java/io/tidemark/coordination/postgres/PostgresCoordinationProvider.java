package io.tidemark.coordination.postgres;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationProvider;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.internal.UriLogin;
import java.net.URI;

/** Serves {@code postgresql://[USER[:PASSWORD]@]HOST[:PORT][,HOST[:PORT]]/DATABASE[/CLUSTER][?PARAMETERS]}. */
public final class PostgresCoordinationProvider implements CoordinationProvider {
    /** For {@link java.util.ServiceLoader}. */
    public PostgresCoordinationProvider() {}

    @Override
    public String scheme() {
        return "postgresql";
    }

    @Override
    public Coordination open(URI uri, CoordinationConfig config) {
        UriLogin login = UriLogin.of(uri.toString());
        PostgresAddress address = PostgresAddress.parse(login);
        CoordinationSecurity security = login.addTo(new CoordinationSecurity(config.credentials(), config.tls()));
        return new PostgresCoordination(new Hosts(address, config, security), address.location(), config);
    }
}
