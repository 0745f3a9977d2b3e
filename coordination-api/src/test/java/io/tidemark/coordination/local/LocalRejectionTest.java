package io.tidemark.coordination.local;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.RejectionContract;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;

/** The in-memory store has no authentication, so {@link LocalFaults} rejects its clients. */
final class LocalRejectionTest extends RejectionContract {
    private final LocalStore store = LocalStore.create();
    private final List<Coordination> clients = new ArrayList<>();
    private boolean rejects;

    @AfterAll
    void close() {
        store.close();
    }

    @Override
    protected Coordination openClient(CoordinationConfig.Builder config) {
        Coordination client = store.connect(config.build());
        clients.add(client);
        reconnect(client);
        return client;
    }

    @Override
    protected void reconnect(Coordination client) {
        store.faults().disconnect(client);
        if (rejects) {
            store.faults().reject(client);
        } else {
            store.faults().heal(client);
        }
    }

    @Override
    protected List<Fault> rejections() {
        return List.of(new Fault("rejected login", () -> rejects = true, () -> {
            rejects = false;
            clients.forEach(this::reconnect);
        }));
    }
}
