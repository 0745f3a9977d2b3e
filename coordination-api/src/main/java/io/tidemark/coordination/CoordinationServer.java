package io.tidemark.coordination;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One member of a coordination service that runs in this JVM, started by {@link Coordinations#serve}. Thread-safe. The
 * stages complete on the member's own thread, which their callbacks must not block.
 */
public interface CoordinationServer extends AutoCloseable {
    /**
     * The settings of a member, apart from the URI.
     *
     * @param id selects this host's member in the URI; a broker passes its id
     * @param directory where the member stores its data, which it locks
     * @param security the TLS files for the member's ports, and the credentials that its clients use
     * @param sessionTtl the TTL of the clients' sessions, within which the service should replace a silent leader
     * @param name the name of the member's thread
     * @param onFailure is called at most once, if the member stops by itself
     * @param clusterId returns the cluster that this host belongs to, once that is known; members of different clusters
     *     reject each other. It must not block.
     */
    record Config(
            int id,
            Path directory,
            CoordinationSecurity security,
            Duration sessionTtl,
            String name,
            Consumer<CoordinationException> onFailure,
            Supplier<Optional<String>> clusterId) {}

    /** Returns a stage that completes when the member first belongs to a quorum, and fails if it stops before. */
    CompletionStage<Void> joined();

    /**
     * Returns a stage that completes when the member has had no quorum for longer than an election takes. It is already
     * complete during such an outage.
     */
    CompletionStage<Void> outage();

    /** Describes what the member needs to reach a quorum, for an operator. */
    String waitingFor();

    /**
     * Returns the current members, with their states as this member knows them; only the leader knows all. Never
     * blocks.
     */
    List<EnsembleMember> members();

    /** Returns whether the member belongs to a quorum that serves a client. Never blocks. */
    boolean hasSessions();

    /** Returns the first cluster id that the host of any member brought, once this one has joined. */
    Optional<String> clusterId();

    /** Stops the member and waits a bounded time for its threads. Idempotent. Keeps the interrupt flag. */
    @Override
    void close();
}
