package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.OutcomeUnknownException;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.internal.TlsCache;
import io.tidemark.coordination.zk.ZkCoordinationProvider;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import io.tidemark.coordination.zk.embedded.Survey.NotYet;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reaches the members of an ensemble through their election ports and their client ports. Thread-safe. */
final class RemoteEnsemble implements MemberChanges.Ensemble {
    private static final long PAUSE_MS = 200;
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(8);

    private final MemberList uri;
    private final CoordinationConfig config;
    private final @Nullable TlsCache tls;

    RemoteEnsemble(MemberList uri, CoordinationConfig config) {
        this.uri = uri;
        this.config = config;
        tls = config.tls().map(TlsCache::new).orElse(null);
    }

    @Override
    public Greeting ask(Member member) throws IOException {
        return GreetingWire.ask(member, tls);
    }

    @Override
    public void updateChange(List<Member> servers, UnaryOperator<byte @Nullable []> change)
            throws NotYet, InterruptedException {
        URI serving = URI.create(servers.stream()
                .map(Member::toString)
                .collect(Collectors.joining(",", "zk://", uri.clientUri().getRawPath())));
        try (Coordination client = new ZkCoordinationProvider().open(serving, forOneAttempt())) {
            Optional<Entry> stored = result(client.get(Roster.CHANGE_KEY, ReadMode.LINEARIZABLE));
            byte[] value = change.apply(stored.map(Entry::value).orElse(null));
            if (value != null) {
                Txn.Builder write = stored.isEmpty()
                        ? Txn.builder().create(Roster.CHANGE_KEY, value)
                        : Txn.builder()
                                .update(Roster.CHANGE_KEY, value, stored.get().version());
                var unused = result(client.commit(write.build()));
            }
        }
    }

    @Override
    public void pause() throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
    }

    /** The change closes the connection, after which a long timeout would only delay the next survey. */
    private CoordinationConfig forOneAttempt() {
        return new CoordinationConfig(
                config.callbackExecutor(),
                ATTEMPT_TIMEOUT,
                config.connectTimeout(),
                config.nanoClock(),
                config.clientName(),
                config.callbackErrorHandler(),
                config.credentials(),
                config.tls());
    }

    private static <T> T result(CompletionStage<T> call) throws NotYet, InterruptedException {
        try {
            return call.toCompletableFuture().get();
        } catch (ExecutionException failed) {
            Throwable cause = failed.getCause();
            if (cause instanceof ConnectionLostException || cause instanceof OutcomeUnknownException) {
                throw new NotYet(String.valueOf(cause.getMessage()));
            }
            throw cause instanceof CoordinationException known
                    ? known
                    : new CoordinationException(failed.toString(), failed);
        }
    }
}
