package io.tidemark.coordination;

import java.net.URI;
import java.util.Optional;

/**
 * A back end factory, discovered by {@link java.util.ServiceLoader}. Must be stateless and have a public no-argument
 * constructor.
 */
public interface CoordinationProvider {
    /** Returns the lower-case URI scheme of this back end, such as {@code zk}, {@code etcd} or {@code local}. */
    String scheme();

    /**
     * Opens a client, which connects in the background or on the first call. Leaks no thread on failure. Only an
     * in-process back end does I/O here, to read its directory.
     *
     * @param uri the service address, with the scheme {@link #scheme}
     * @param config the client settings
     * @return the client, which the caller must close
     * @throws IllegalArgumentException if the URI is invalid or a setting is unsupported by this back end
     * @throws CoordinationException if the directory of an in-process back end cannot be opened
     */
    Coordination open(URI uri, CoordinationConfig config);

    /**
     * Returns the hosts of the member with this id, and of the others. Does no I/O.
     *
     * @return by default empty
     * @throws IllegalArgumentException if the URI is invalid or has no such member
     */
    default Optional<MemberHosts> memberHosts(URI uri, int id) {
        return Optional.empty();
    }

    /**
     * Starts this host's member of the service, if the back end runs inside its users' processes. Does not wait for a
     * quorum. Leaks no thread on failure.
     *
     * @return the member, which the caller must close; by default empty
     * @throws IllegalArgumentException if the URI is invalid or does not fit the settings
     * @throws CoordinationException if the member cannot start
     */
    default Optional<CoordinationServer> serve(URI uri, CoordinationServer.Config config) {
        return Optional.empty();
    }

    /** Implements {@link Coordinations#members}. By default rejects the URI. */
    default CoordinationMembers members(URI uri, CoordinationConfig config) {
        throw notEmbedded();
    }

    /** Implements {@link Coordinations#forceNewEnsemble}. By default rejects the URI. */
    default void forceNewEnsemble(URI uri, CoordinationServer.Config config) {
        throw notEmbedded();
    }

    private IllegalArgumentException notEmbedded() {
        return new IllegalArgumentException(
                "this back end has no embedded members: scheme=" + scheme() + "; use a zk+embedded:// URI");
    }
}
