package io.tidemark.sim;

import io.tidemark.coordination.local.LocalStore;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Whole brokers and clients in one thread: their production classes, stepped one agent at a time in an order that the
 * seed gives, over simulated time, network, disks and coordination.
 */
final class SimCluster implements AutoCloseable {
    private static final long STORE_TICK_NS = 20_000_000L;
    /** Says in the thread's logging context that nothing is to be logged; see logback-test.xml. */
    private static final String SIMULATED = "simulated";

    static {
        // What a thread says before logging has begun is forgotten, and runs begin in several threads at once.
        LoggerFactory.getILoggerFactory();
    }

    private final SimWorld world;
    private final SimNetwork network;
    private final LocalStore store;
    private final List<SimBroker> brokers = new ArrayList<>();
    private final List<SimClient> clients = new ArrayList<>();
    private final EmbeddedHosts hosts = new EmbeddedHosts(this);
    private final History history = new History();
    private final Oracle oracle;
    private Runnable judge = () -> {};
    private int producers;
    private int clientNumber;

    SimCluster(long seed, Knobs knobs, boolean prints) {
        if (!prints) {
            MDC.put(SIMULATED, "true");
        }
        world = new SimWorld(seed, knobs, prints);
        network = new SimNetwork(world);
        store = LocalStore.create(world.scheduler()::nowNs);
        oracle = new Oracle(this);
        for (int id = 1; id <= knobs.brokers(); id++) {
            brokers.add(new SimBroker(this, id, oracle));
        }
        tickStore();
    }

    private void tickStore() {
        store.tick();
        world.scheduler().after(STORE_TICK_NS, this::tickStore);
    }

    SimWorld world() {
        return world;
    }

    SimNetwork network() {
        return network;
    }

    LocalStore store() {
        return store;
    }

    Oracle oracle() {
        return oracle;
    }

    History history() {
        return history;
    }

    List<SimBroker> brokers() {
        return brokers;
    }

    SimBroker broker(int id) {
        return brokers.get(id - 1);
    }

    List<SimClient> clients() {
        return clients;
    }

    EmbeddedHosts hosts() {
        return hosts;
    }

    /** The clients that run in processes of their own, and the embedded ones. */
    List<SimClient> allClients() {
        List<SimClient> all = new ArrayList<>(clients);
        all.addAll(hosts.clients());
        return all;
    }

    int clientCount() {
        return clients.size();
    }

    int nextProducer() {
        return ++producers;
    }

    /** Kills a client; another one begins in its place, on a machine of its own. */
    void replaceClient(int index) {
        SimClient killed = clients.get(index);
        killed.kill();
        SimClient next = newClient();
        clients.set(index, next);
        next.start();
        next.work();
    }

    SimClient addClient() {
        SimClient client = newClient();
        clients.add(client);
        client.start();
        return client;
    }

    private SimClient newClient() {
        StringBuilder bootstrap = new StringBuilder();
        for (SimBroker broker : brokers) {
            bootstrap.append(bootstrap.isEmpty() ? "" : ",").append(broker.address());
        }
        SimMachine machine = new SimMachine("c" + ++clientNumber);
        network.add(machine);
        return new SimClient(this, machine, machine.host, bootstrap.toString(), network::factory);
    }

    /** A broker's disk crashed inside a step: its process is gone. */
    void crashed(SimBroker broker) {
        world.trace().line("broker " + broker.id + " crashed at a call of its disk");
        // The dead process reads nothing more, but what it has written is looked at.
        broker.disk().spare(() -> {
            oracle.onLane(broker);
            oracle.onCrash(broker);
        });
        broker.kill();
        broker.diskAfterCrash();
        oracle.onDied(broker);
    }

    /** Has a test look at everything after each single step, as the oracle does. */
    void checkEachStepBy(Runnable newCheck) {
        judge = newCheck;
    }

    /** To be called after each step: throws what was found in it. */
    void afterStep() {
        oracle.afterStep();
        judge.run();
    }

    void runFor(long ns) {
        runUntil(world.scheduler().nowNs() + ns);
    }

    private void runUntil(long untilNs) {
        while (world.scheduler().step(untilNs)) {
            afterStep();
        }
    }

    /** Lets things happen until something is true; false if that did not come in time. */
    boolean await(long boundNs, BooleanSupplier condition) {
        long untilNs = world.scheduler().nowNs() + boundNs;
        int left = 0;
        while (true) {
            // Conditions look at everything, so that not every step asks.
            if (left-- <= 0) {
                if (condition.getAsBoolean()) {
                    return true;
                }
                left = 50;
            }
            if (!world.scheduler().step(untilNs)) {
                return condition.getAsBoolean();
            }
            afterStep();
        }
    }

    @Override
    public void close() {
        try {
            for (SimBroker broker : brokers) {
                broker.kill();
            }
            store.close();
        } finally {
            MDC.remove(SIMULATED);
        }
    }
}
