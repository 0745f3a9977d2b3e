package io.tidemark.coordination.postgres;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.Await;
import io.tidemark.coordination.ContractCase;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.WatchView;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/** Opens clients, and closes them together. */
final class Clients implements AutoCloseable {
    static final Duration TTL = Duration.ofSeconds(4);

    private final List<Coordination> all = new CopyOnWriteArrayList<>();

    static CoordinationConfig.Builder patient() {
        return CoordinationConfig.builder().operationTimeout(Await.DEADLINE.dividedBy(2));
    }

    Coordination open(String uri) {
        return open(uri, patient());
    }

    Coordination open(String uri, CoordinationConfig.Builder config) {
        return add(Coordinations.open(uri, config.build()));
    }

    Coordination add(Coordination client) {
        all.add(client);
        return client;
    }

    /** Opens a session that owns a key. */
    static Session owning(Coordination client, String path, Duration ttl) {
        Session session = Await.value(client.openSession(ttl));
        ContractCase.createEphemeral(client, path, "owned", session);
        return session;
    }

    static WatchView watch(Coordination client) {
        WatchView view = new WatchView();
        Await.done(client.watch(Key.ROOT, view).ready());
        return view;
    }

    static void awaitKeys(WatchView view, String... paths) {
        Await.until(view::toString, () -> view.values().keySet().equals(Set.of(paths)));
    }

    static Txn creation(String path) {
        return Txn.builder().create(Key.of(path), new byte[1]).build();
    }

    static void assertSays(String text, Throwable failure) {
        assertTrue(failure.getMessage().contains(text), failure::toString);
    }

    @Override
    public void close() {
        all.forEach(Coordination::close);
    }
}
