package io.tidemark.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A scripted run, by default with one partition and one client. The oracle checks every step, as in a seeded run. At
 * the end the cluster must converge, all replicas must match, and every acknowledged record must have been read.
 */
final class Scenario implements AutoCloseable {
    static final long SECOND_NS = 1_000_000_000L;
    private static final long BOUND_NS = 60 * SECOND_NS;
    static final long SEED = 1;

    final SimCluster cluster;
    final SimClient client;
    final Nemesis nemesis;
    private final SimRun run;
    private boolean hasEnded;

    Scenario(int brokers, int replicationFactor, int minIsr) {
        this(Parameters.plain(brokers, 1, replicationFactor, minIsr), SEED);
    }

    Scenario(Parameters parameters, long seed) {
        this(parameters, seed, false);
    }

    Scenario(Parameters parameters, long seed, boolean traces) {
        run = new SimRun(seed, parameters, List.of(), traces);
        cluster = new SimCluster(seed, parameters, traces);
        nemesis = new Nemesis(cluster, seed);
        run.start(cluster);
        client = cluster.clients().get(0);
        client.open();
        runFor(SECOND_NS);
    }

    /** Creates a scenario; null selects the defaults of {@link Setup}. */
    static Scenario of(@Nullable Setup setup) {
        if (setup == null) {
            return new Scenario(3, 3, 2);
        }
        Parameters.Modes modes = new Parameters.Modes(
                setup.fsynced(), setup.continuesAcksAll(), setup.lanes(), setup.silenceMs(), setup.windows());
        return new Scenario(
                Parameters.plain(setup.brokers(), setup.partitions(), setup.replicationFactor(), setup.minIsr(), modes),
                setup.seed());
    }

    PartitionModel model() {
        return cluster.oracle().model(0);
    }

    SeenRecord record() {
        SeenRecord record = model().record;
        if (record == null) {
            throw new IllegalStateException("the partition has no partition state");
        }
        return record;
    }

    SimBroker leader() {
        return cluster.broker(record().leader().broker());
    }

    /** Returns the nth broker of the assignment, skipping {@code others}. */
    SimBroker replica(int nth, SimBroker... others) {
        int left = nth;
        for (int id : record().assignment()) {
            SimBroker broker = cluster.broker(id);
            if (!List.of(others).contains(broker) && left-- == 0) {
                return broker;
            }
        }
        throw new IllegalArgumentException("there is no such replica: nth=" + nth + ", record=" + record());
    }

    SimBroker controller() {
        return cluster.broker(cluster.oracle().controller());
    }

    boolean isInSync(SimBroker broker) {
        return SeenRecord.incarnationIn(record().isr(), broker.id) >= 0;
    }

    boolean isRegistered(SimBroker broker) {
        return cluster.oracle().registered().containsKey(broker.id);
    }

    /** Returns whether the run has reached a state that {@link Sometimes} counts. */
    boolean hasReached(String state) {
        return cluster.oracle().sometimes().counts().containsKey(state);
    }

    Mirror log(SimBroker broker) {
        return cluster.oracle().mirror(broker.id, 0);
    }

    /** Reports a violation of the invariant unless the condition holds. */
    static void demand(String invariant, boolean holds, String what) {
        if (!holds) {
            throw new SimViolation(invariant, "scenario expectation failed: " + what);
        }
    }

    void runFor(long ns) {
        cluster.runFor(ns);
    }

    /** Like {@link #await}, but evaluates the condition after every step. */
    void stepUntil(String what, BooleanSupplier condition) {
        SimScheduler scheduler = cluster.world().scheduler();
        long untilNs = scheduler.nowNs() + BOUND_NS;
        while (!condition.getAsBoolean()) {
            if (!scheduler.step(untilNs)) {
                throw new SimViolation("L-02", "timed out waiting for: " + what);
            }
            cluster.afterStep();
        }
    }

    void await(String what, BooleanSupplier condition) {
        if (!cluster.await(BOUND_NS, condition)) {
            throw new SimViolation(
                    "L-02",
                    "timed out waiting for: " + what + "; " + cluster.oracle().table());
        }
    }

    /** Sends records with acks ALL. */
    History.Sent[] send(int count) {
        History.Sent[] sent = new History.Sent[count];
        for (int i = 0; i < count; i++) {
            sent[i] = client.send(true);
        }
        return sent;
    }

    /** Sends records, and waits until all are acknowledged. */
    void commit(int count) {
        for (History.Sent sent : send(count)) {
            await("acknowledged: " + sent, () -> sent.outcome != History.Outcome.PENDING);
            if (sent.outcome != History.Outcome.OK) {
                throw new SimViolation("L-02", "not acknowledged: " + sent);
            }
        }
    }

    /** Sends a record with acks LEADER and waits for the acknowledgement. */
    void appendAtLeader() {
        History.Sent sent = client.send(false);
        await("acknowledged by the leader: " + sent, () -> sent.outcome == History.Outcome.OK);
    }

    void appendAtLeader(int count) {
        List<History.Sent> sent = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            sent.add(client.send(false));
        }
        await(
                "acknowledged by the leader: " + count,
                () -> sent.stream().allMatch(each -> each.outcome == History.Outcome.OK));
    }

    /** Changes a topic setting without waiting. */
    void alter(String setting, String value) {
        var unused = client.client().alterTopic(SimClient.TOPIC, Map.of(setting, value));
    }

    void kill(SimBroker broker) {
        broker.kill();
        cluster.oracle().onDied(broker);
    }

    void powerOff(SimBroker broker) {
        cluster.oracle().onPowerLost(broker);
        broker.powerFail();
        cluster.oracle().onDied(broker);
    }

    /** Kills a broker, wipes its disk, and starts it once its registration has ended. */
    void replaceDisk(SimBroker broker) {
        kill(broker);
        cluster.oracle().onPowerLost(broker);
        log(broker).flushed = 0;
        broker.wipe();
        awaitUnregistered(broker);
        start(broker);
        awaitRegistered(broker);
    }

    void corrupt(SimBroker broker, long offset) {
        broker.corruptBatch(0, offset);
        log(broker).rot(offset);
    }

    /** The broker must be dead. */
    void deleteLog(SimBroker broker, int partition) {
        broker.deleteLog(SimClient.TOPIC + "-" + partition);
        Mirror log = cluster.oracle().mirror(broker.id, partition);
        log.lost = true;
        log.mayLackUnflushed = true;
        log.flushed = 0;
    }

    void start(SimBroker broker) {
        cluster.network().poweredOn(broker.machine);
        if (!broker.start()) {
            throw new SimViolation("L-01", "broker " + broker.id + " does not start");
        }
    }

    void cut(SimBroker one, SimBroker other) {
        cluster.network().cut(one.machine.host, other.machine.host);
        cluster.network().cut(other.machine.host, one.machine.host);
    }

    void heal(SimBroker one, SimBroker other) {
        cluster.network().heal(one.machine.host, other.machine.host);
        cluster.network().heal(other.machine.host, one.machine.host);
    }

    /** Blocks traffic from the broker to the client only. */
    void cutClient(SimBroker broker) {
        cluster.network().cut(broker.machine.host, client.machine.host);
    }

    void cutClientBothWays(SimBroker broker) {
        cutClient(broker);
        cluster.network().cut(client.machine.host, broker.machine.host);
    }

    /** Resets the client's connections to a broker and returns their number. */
    int resetClient(SimBroker broker) {
        return cluster.network().reset(broker.machine.host, client.machine.host);
    }

    void healClient(SimBroker broker) {
        cluster.network().heal(broker.machine.host, client.machine.host);
        cluster.network().heal(client.machine.host, broker.machine.host);
    }

    void isolate(SimBroker broker) {
        cluster.brokers().stream().filter(other -> other != broker).forEach(other -> cut(broker, other));
    }

    /** Ends {@link #isolate}. */
    void heal(SimBroker broker) {
        cluster.brokers().stream().filter(other -> other != broker).forEach(other -> heal(broker, other));
    }

    void cutFromCoordination(SimBroker broker) {
        cluster.store().faults().partition(process(broker).coordination.inner());
    }

    void healCoordination(SimBroker broker) {
        cluster.store().faults().heal(process(broker).coordination.inner());
    }

    void holdWatches(SimBroker broker) {
        cluster.store().faults().holdDeliveries(process(broker).coordination.inner());
    }

    /** Restarts the broker's watches from a snapshot. */
    void interruptWatches(SimBroker broker) {
        cluster.store().faults().forceResync(process(broker).coordination.inner());
    }

    /** Drops the events held by {@link #holdWatches}. */
    void loseWatches(SimBroker broker) {
        cluster.store().faults().loseDeliveries(process(broker).coordination.inner());
    }

    void releaseWatches(SimBroker broker) {
        cluster.store().faults().releaseDeliveries(process(broker).coordination.inner());
    }

    /** Resets the connections from one broker to another, and refuses new ones. */
    void refuse(SimBroker from, SimBroker to) {
        cluster.network().refuse(from.machine.host, to.machine.host);
    }

    /** Refuses all other brokers' connections to a live broker. */
    void refuseFromAll(SimBroker broker) {
        cluster.brokers().stream().filter(other -> other != broker).forEach(other -> refuse(other, broker));
    }

    /** Ends {@link #refuseFromAll}. */
    void acceptFromAll(SimBroker broker) {
        cluster.brokers().forEach(other -> cluster.network().stopRefusing(other.machine.host, broker.machine.host));
    }

    /** Kills controllers until one holds no replica, and waits for a full ISR. */
    SimBroker awaitFreeController() {
        for (int attempt = 0; attempt < 10; attempt++) {
            SimBroker controller = controller();
            if (!record().assignment().contains(controller.id)) {
                awaitIsrSize(record().assignment().size());
                return controller;
            }
            replaceController(controller);
            awaitInSync(controller, true);
        }
        throw new IllegalStateException("every controller holds a replica: record=" + record());
    }

    /** Restarts controllers until the leader is one, so that no other broker reports states to it. */
    SimBroker leadAsTheController() {
        for (int i = 0; i < 20 && leader() != controller(); i++) {
            SimBroker controller = controller();
            replaceController(controller);
            runFor(SECOND_NS);
            awaitIsrSize(record().assignment().size());
        }
        if (leader() != controller()) {
            throw new IllegalStateException("the leader is not the controller: record=" + record());
        }
        return leader();
    }

    /** Kills brokers until the leader is not the controller, and waits for a full ISR. */
    void leadBesideTheController() {
        for (int i = 0; i < 5 && leader() == controller(); i++) {
            SimBroker both = leader();
            kill(both);
            awaitOtherLeader(both);
            restart(both);
            awaitInSync(both, true);
        }
        if (leader() == controller()) {
            throw new IllegalStateException("the controller leads: record=" + record());
        }
    }

    SimBroker.BrokerProcess process(SimBroker broker) {
        SimBroker.@Nullable BrokerProcess process = broker.process();
        if (process == null) {
            throw new IllegalStateException("the broker is not running: broker=" + broker.id);
        }
        return process;
    }

    /** Starts a killed broker and waits for its new registration. */
    void restart(SimBroker broker) {
        SeenBroker before = cluster.oracle().lastIncarnation(broker.id);
        long incarnation = before == null ? -1 : before.incarnation();
        start(broker);
        await("a new registration of broker " + broker.id, () -> {
            SeenBroker process = cluster.oracle().registered().get(broker.id);
            return process != null && process.incarnation() > incarnation;
        });
    }

    /** Kills the controller, and restarts it once another broker has taken over. */
    private void replaceController(SimBroker controller) {
        long term = cluster.oracle().controllerEpoch();
        kill(controller);
        await("another controller", () -> cluster.oracle().controllerEpoch() > term);
        restart(controller);
    }

    void awaitRegistered(SimBroker broker) {
        await("registration of broker " + broker.id, () -> isRegistered(broker));
    }

    void awaitUnregistered(SimBroker broker) {
        await("the end of the registration of broker " + broker.id, () -> !isRegistered(broker));
    }

    void awaitLogEnd(SimBroker broker, long end) {
        await("log end " + end + " on broker " + broker.id, () -> log(broker).end() == end);
    }

    void awaitIsrSize(int size) {
        await("an ISR of size " + size, () -> record().isr().size() == size);
    }

    void awaitLeader(SimBroker broker) {
        await("broker " + broker.id + " leads", () -> log(broker).role.equals("LEADER") && leader() == broker);
    }

    SimBroker awaitOtherLeader(SimBroker than) {
        await(
                "a leader other than " + than.id,
                () -> leader() != than
                        && log(leader()).role.equals("LEADER")
                        && log(leader()).epoch == record().leaderEpoch());
        return leader();
    }

    void awaitInSync(SimBroker broker, boolean wanted) {
        await("broker " + broker.id + " in the ISR: " + wanted, () -> isInSync(broker) == wanted);
    }

    /** Heals all faults, waits for convergence and runs the final checks. Later calls do nothing. */
    void end() {
        if (hasEnded) {
            return;
        }
        hasEnded = true;
        run.finish(cluster, nemesis);
        if (run.hadUncleanElection()) {
            throw new SimViolation("L-01", "no broker can lead: " + record());
        }
    }

    @Override
    public void close() {
        cluster.close();
    }
}
