package io.tidemark.sim;

import io.tidemark.conductor.session.StoreOpener;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.local.LocalFaults;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;

/** The coordination clients of one process. An outage also affects the clients that are opened while it lasts. */
final class SimLinks implements StoreOpener {
    private final SimProcess process;
    private final List<SimStore> stores;
    /** Includes closed clients, whose delayed requests can still arrive. */
    private final List<SimCoordination> clients = new ArrayList<>();

    private final Map<SimStore, BiConsumer<LocalFaults, Coordination>> outages = new HashMap<>();

    SimLinks(SimProcess process, List<SimStore> stores) {
        this.process = process;
        this.stores = stores;
    }

    SimCoordination connect(SimStore store) {
        SimCoordination client = new SimCoordination(process, store);
        clients.add(client);
        outages.getOrDefault(store, (faults, inner) -> {}).accept(store.faults(), client.inner());
        return client;
    }

    @Override
    public CompletionStage<Coordination> open(String uri) {
        SimStore store =
                stores.stream().filter(each -> each.uri.equals(uri)).findFirst().orElseThrow();
        CompletableFuture<Coordination> opened = new CompletableFuture<>();
        process.run(process.world.parameters().coordinationNs(), () -> opened.complete(connect(store)));
        return opened;
    }

    @Override
    public void close(Coordination client) {
        client.close();
    }

    /** Returns the open clients of some stores. */
    List<SimCoordination> to(List<SimStore> some) {
        return clients.stream()
                .filter(client -> some.contains(client.store) && !client.isClosed())
                .toList();
    }

    /** Starts an outage, which the process either notices at once or only by timeouts. */
    void cut(List<SimStore> some, boolean isNoticed) {
        BiConsumer<LocalFaults, Coordination> outage = isNoticed ? LocalFaults::disconnect : LocalFaults::partition;
        some.forEach(store -> outages.put(store, outage));
        to(some).forEach(client -> client.inject(outage));
    }

    void heal(List<SimStore> some) {
        some.forEach(outages::remove);
        to(some).forEach(client -> client.inject(LocalFaults::heal));
    }

    /** Ends every fault, and delivers what was delayed. */
    void healAll() {
        clients.forEach(client -> client.inject(LocalFaults::clear));
        heal(stores);
        for (SimCoordination client : clients) {
            client.inject(LocalFaults::releaseDeliveries);
            client.deliverDelayed();
        }
    }

    void closeAll() {
        to(stores).forEach(SimCoordination::close);
    }
}
