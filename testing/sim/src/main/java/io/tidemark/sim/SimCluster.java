package io.tidemark.sim;

import io.tidemark.client.NewTopic;
import io.tidemark.log.io.FileSystem;
import io.tidemark.wire.GroupsTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Runs production brokers and clients on one thread, with simulated time, network, disks and coordination. The seed
 * determines the order in which their agents are stepped.
 */
final class SimCluster implements AutoCloseable {
    private static final long STORE_TICK_NS = 20_000_000L;
    /** The MDC key on which the logback configurations suppress output. */
    private static final String SIMULATED = "simulated";

    static {
        // MDC values set while SLF4J initializes are lost, and runs start on several threads at once.
        LoggerFactory.getILoggerFactory();
    }

    private final SimWorld world;
    private final SimNetwork network;
    private final List<SimStore> stores;
    private final List<MoveCommand> commands = new ArrayList<>();
    private final List<SimBroker> brokers = new ArrayList<>();
    private final List<SimClient> clients = new ArrayList<>();
    private final EmbeddedHosts hosts = new EmbeddedHosts(this);

    /** If not empty, consumers that are opened later read from the nearest replica, and have this rack. */
    String clientRack = "";
    /** Whether the topic under load recovers with a majority. Set before the brokers start. */
    boolean hasMajorityRule;
    /** Whether no fault keeps the controller from reaching a leader; see {@link HandoverRules}. */
    boolean areLeadersReachable;
    /** Whether brokers that start later remove a transactional id after a few idle seconds. */
    boolean expiresIds;
    /** Whether brokers that start later keep only one idle transactional id per coordinator on the heap. */
    boolean evictsIds;
    /** Gives the limits of each broker process that starts later, from those of the broker's last one. */
    UnaryOperator<BrokerLimits> nextLimits = UnaryOperator.identity();

    /** Wraps the disk of each broker process that starts later. */
    UnaryOperator<FileSystem> diskWrapper = UnaryOperator.identity();

    private final History history = new History(SimClient.TOPIC);
    private final Oracle oracle;
    private Runnable stepCheck = () -> {};
    private int producers;
    private int clientNumber;

    SimCluster(long seed, Parameters parameters, boolean traces) {
        if (!traces) {
            MDC.put(SIMULATED, "true");
        }
        world = new SimWorld(seed, parameters, traces);
        network = new SimNetwork(world, state -> oracle().sometimes().reached(state));
        stores = List.of(new SimStore("zk://first/t", world), new SimStore("etcd://second/t", world));
        oracle = new Oracle(this);
        for (int id = 1; id <= parameters.brokers(); id++) {
            brokers.add(new SimBroker(this, id, oracle));
        }
        tickStore();
    }

    private void tickStore() {
        stores.forEach(store -> store.service.tick());
        world.scheduler().after(STORE_TICK_NS, this::tickStore);
    }

    SimWorld world() {
        return world;
    }

    SimNetwork network() {
        return network;
    }

    /** Returns the coordination store that holds the cluster's metadata. */
    SimStore store() {
        return oracle.moves().usable();
    }

    /** Returns both coordination stores. Brokers are always configured with the first. */
    List<SimStore> stores() {
        return stores;
    }

    SimStore otherThan(SimStore store) {
        return stores.get(1 - stores.indexOf(store));
    }

    /** Returns all commands so far, including those that have ended. */
    List<MoveCommand> commands() {
        return commands;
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

    /** Kills a client and starts another on a new machine. */
    void replaceClient(int index) {
        SimClient killed = clients.get(index);
        killed.kill();
        SimClient next = newClient(history);
        clients.set(index, next);
        next.start();
        next.work();
    }

    SimClient addClient() {
        return addClient(history);
    }

    /** Starts a client of the history's topic. Only those of the topic under load count as {@link #clients}. */
    SimClient addClient(History of) {
        SimClient client = newClient(of);
        if (of == history) {
            clients.add(client);
        }
        client.start();
        return client;
    }

    private SimClient newClient(History of) {
        StringBuilder bootstrap = new StringBuilder();
        for (SimBroker broker : brokers) {
            bootstrap.append(bootstrap.isEmpty() ? "" : ",").append(broker.address());
        }
        SimMachine machine = new SimMachine("c" + ++clientNumber);
        network.add(machine);
        return new SimClient(this, machine, machine.host, bootstrap.toString(), network::factory, of);
    }

    /** Called when a broker crashes in a disk call. */
    void crashed(SimBroker broker) {
        world.trace().line("broker " + broker.id + " crashed in a disk call");
        // Inspect what the process wrote before it died.
        broker.disk().withoutFaults(() -> {
            oracle.onLane(broker);
            oracle.onCrash(broker);
        });
        broker.kill();
        broker.diskAfterCrash();
        oracle.onDied(broker);
    }

    void checkEachStepBy(Runnable newCheck) {
        stepCheck = newCheck;
    }

    /** Throws any violation found in the last step. */
    void afterStep() {
        oracle.afterStep();
        stepCheck.run();
    }

    void runFor(long ns) {
        runUntil(world.scheduler().nowNs() + ns);
    }

    private void runUntil(long untilNs) {
        while (world.scheduler().step(untilNs)) {
            afterStep();
        }
    }

    /** Runs until the condition holds; returns false on timeout. */
    boolean await(long boundNs, BooleanSupplier condition) {
        long untilNs = world.scheduler().nowNs() + boundNs;
        int left = 0;
        while (true) {
            // Conditions are expensive, so most steps skip them.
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
            stores.forEach(store -> store.service.close());
        } finally {
            MDC.remove(SIMULATED);
        }
    }

    /** Creates a topic with the replication of the run. Call before any fault. */
    void createTopic(NewTopic.Builder builder) {
        Parameters parameters = world.parameters();
        NewTopic topic = builder.replicationFactor(parameters.replicationFactor())
                .minIsr(parameters.minIsr())
                .durability(parameters.durability())
                .build();
        for (int attempt = 0; !oracle.admin().exists(topic.name()); attempt++) {
            Scenario.demand("L-01", attempt < 20, "the topic " + topic.name() + " is created");
            await(180 * Scenario.SECOND_NS, clients().get(0).client().createTopic(topic)::isDone);
        }
    }

    /** Returns whether the topic under load, the groups or the transactions may have lost records. */
    boolean hasDeclaredLoss() {
        return Stream.concat(Stream.of(SimClient.TOPIC, GroupsTopic.NAME), TransactionWorkload.TOPICS.stream())
                .flatMap(oracle.admin()::statesOf)
                .anyMatch(record -> record.lossEpoch() >= 0);
    }
}
