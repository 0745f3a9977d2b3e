package io.tidemark.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A run whose events are told one by one: a cluster at which nothing is odd, one partition, one client that sends what
 * it is told to. The oracle judges each step as in every run, and the end is the same: all must come to rest, all
 * replicas must be equal, and everything that was acknowledged must have been read.
 */
final class Scenario implements AutoCloseable {
    static final long SECOND_NS = 1_000_000_000L;
    private static final long BOUND_NS = 60 * SECOND_NS;
    private static final long SEED = 1;

    final SimCluster cluster;
    final SimClient client;
    private final Nemesis nemesis;
    private final SimRun run;

    Scenario(int brokers, int replicationFactor, int minIsr) {
        this(Knobs.plain(brokers, 1, replicationFactor, minIsr));
    }

    private Scenario(Knobs knobs) {
        run = new SimRun(SEED, knobs, List.of(), false);
        cluster = new SimCluster(SEED, knobs, false);
        nemesis = new Nemesis(cluster, SEED);
        run.start(cluster);
        client = cluster.clients().get(0);
        client.open();
        runFor(SECOND_NS);
    }

    /** A story of a topic whose copies count when they are forced. */
    static Scenario forced(int brokers, int replicationFactor, int minIsr) {
        return new Scenario(Knobs.plain(brokers, 1, replicationFactor, minIsr).whereCopiesAreForced());
    }

    /** A story of several partitions, on brokers of one or two lanes: those with odd ids begin with two. */
    static Scenario spread(int brokers, int partitions, int replicationFactor, int minIsr) {
        return new Scenario(
                Knobs.plain(brokers, partitions, replicationFactor, minIsr).withLanes(2));
    }

    /** A story of brokers that go on with acks ALL when they lose the coordination service. */
    static Scenario continuing(int brokers, int replicationFactor, int minIsr) {
        return new Scenario(Knobs.plain(brokers, 1, replicationFactor, minIsr).whereBrokersContinue());
    }

    // What is there.

    PartitionModel model() {
        return cluster.oracle().model(0);
    }

    SeenRecord record() {
        SeenRecord record = model().record;
        if (record == null) {
            throw new IllegalStateException("the partition has no record");
        }
        return record;
    }

    /** Who leads by the record. */
    SimBroker leader() {
        return cluster.broker(record().leader().broker());
    }

    /** The nth broker of the assignment that is none of these. */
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

    /** Who is controller. */
    SimBroker controller() {
        return cluster.broker(cluster.oracle().controller());
    }

    boolean isInSync(SimBroker broker) {
        return SeenRecord.incarnationIn(record().isr(), broker.id) >= 0;
    }

    Mirror log(SimBroker broker) {
        return cluster.oracle().mirror(broker.id, 0);
    }

    /** What the story is told for: where it does not hold, an invariant is broken. */
    static void demand(String invariant, boolean holds, String what) {
        if (!holds) {
            throw new SimViolation(invariant, "the story did not go as told: " + what);
        }
    }

    // What happens.

    void runFor(long ns) {
        cluster.runFor(ns);
    }

    /** Waits as {@link #await}, and looks after every single step. */
    void stepUntil(String what, BooleanSupplier condition) {
        SimScheduler scheduler = cluster.world().scheduler();
        long untilNs = scheduler.nowNs() + BOUND_NS;
        while (!condition.getAsBoolean()) {
            if (!scheduler.step(untilNs)) {
                throw new SimViolation("L-02", "did not happen: " + what);
            }
            cluster.afterStep();
        }
    }

    void await(String what, BooleanSupplier condition) {
        if (!cluster.await(BOUND_NS, condition)) {
            throw new SimViolation(
                    "L-02", "did not happen: " + what + "; " + cluster.oracle().table());
        }
    }

    /** Sends records that wait for all in-sync replicas. */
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

    /** Sends a record that waits for the leader's log only, and waits for its acknowledgement. */
    void appendAtLeader() {
        History.Sent sent = client.send(false);
        await("acknowledged by the leader: " + sent, () -> sent.outcome == History.Outcome.OK);
    }

    /** The same with several records at once. */
    void appendAtLeader(int count) {
        List<History.Sent> sent = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            sent.add(client.send(false));
        }
        await(
                "acknowledged by the leader: " + count,
                () -> sent.stream().allMatch(each -> each.outcome == History.Outcome.OK));
    }

    /** Changes a setting of the topic; does not wait. */
    void alter(String setting, String value) {
        var unused = client.client().alterTopic(SimClient.TOPIC, Map.of(setting, value));
    }

    void kill(SimBroker broker) {
        broker.kill();
        cluster.oracle().onDied(broker);
    }

    /** The machine of a broker loses its power, and what was not forced. */
    void powerOff(SimBroker broker) {
        cluster.oracle().onPowerLost(broker);
        broker.powerFail();
        cluster.oracle().onDied(broker);
    }

    /** A broker dies, and its disk is replaced by an empty one; it starts when its registration has ended. */
    void replaceDisk(SimBroker broker) {
        kill(broker);
        cluster.oracle().onPowerLost(broker);
        log(broker).flushed = 0;
        broker.wipe();
        await(
                "the end of the registration of broker " + broker.id,
                () -> !cluster.oracle().registered().containsKey(broker.id));
        start(broker);
        awaitRegistered(broker);
    }

    /** A stored batch of a broker's log changes by itself. */
    void corruption(SimBroker broker, long offset) {
        broker.damageBatch(0, offset);
        log(broker).rot(offset);
    }

    /** Somebody deletes a broker's log while its process is dead. */
    void deleteLog(SimBroker broker) {
        broker.deleteLog(0);
        Mirror log = log(broker);
        log.lost = true;
        log.damaged = true;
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

    void mend(SimBroker one, SimBroker other) {
        cluster.network().heal(one.machine.host, other.machine.host);
        cluster.network().heal(other.machine.host, one.machine.host);
    }

    /** What a broker sends to the client does not arrive, and what the client sends does until then. */
    void cutClient(SimBroker broker) {
        cluster.network().cut(broker.machine.host, client.machine.host);
    }

    /** Neither hears the other. */
    void cutClientBothWays(SimBroker broker) {
        cutClient(broker);
        cluster.network().cut(client.machine.host, broker.machine.host);
    }

    /** Resets the client's connections to a broker; gives how many. */
    int resetClient(SimBroker broker) {
        return cluster.network().reset(broker.machine.host, client.machine.host);
    }

    void mendClient(SimBroker broker) {
        cluster.network().heal(broker.machine.host, client.machine.host);
        cluster.network().heal(client.machine.host, broker.machine.host);
    }

    /** Cuts a broker from all other brokers. */
    void isolate(SimBroker broker) {
        cluster.brokers().stream().filter(other -> other != broker).forEach(other -> cut(broker, other));
    }

    /** Ends {@link #isolate}. */
    void mend(SimBroker broker) {
        cluster.brokers().stream().filter(other -> other != broker).forEach(other -> mend(broker, other));
    }

    /** A broker's messages to the coordination service vanish. */
    void cutFromCoordination(SimBroker broker) {
        cluster.store().faults().partition(life(broker).coordination.inner());
    }

    void mendCoordination(SimBroker broker) {
        cluster.store().faults().heal(life(broker).coordination.inner());
    }

    /** What the coordination service tells a broker of changes comes late. */
    void holdWatches(SimBroker broker) {
        cluster.store().faults().holdDeliveries(life(broker).coordination.inner());
    }

    /** The watches of a broker begin anew, with what is there then. */
    void interruptWatches(SimBroker broker) {
        cluster.store().faults().forceResync(life(broker).coordination.inner());
    }

    /** What {@link #holdWatches} kept is never told. */
    void loseWatches(SimBroker broker) {
        cluster.store().faults().loseDeliveries(life(broker).coordination.inner());
    }

    void releaseWatches(SimBroker broker) {
        cluster.store().faults().releaseDeliveries(life(broker).coordination.inner());
    }

    /** Something resets the connections of a broker to another one, and refuses new ones in its name, until the end. */
    void refuse(SimBroker from, SimBroker to) {
        cluster.network().refuse(from.machine.host, to.machine.host);
    }

    /** All others are refused in the name of a broker that lives. */
    void rejectByAll(SimBroker broker) {
        cluster.brokers().stream().filter(other -> other != broker).forEach(other -> refuse(other, broker));
    }

    /** Ends {@link #rejectByAll}. */
    void acceptByAll(SimBroker broker) {
        cluster.brokers().forEach(other -> cluster.network().stopRefusing(other.machine.host, broker.machine.host));
    }

    /** Kills controllers until one holds no replica; all are in sync then. */
    SimBroker awaitFreeController() {
        for (int attempt = 0; attempt < 10; attempt++) {
            SimBroker controller = controller();
            if (!record().assignment().contains(controller.id)) {
                await(
                        "all are in sync",
                        () -> record().isr().size() == record().assignment().size());
                return controller;
            }
            long term = cluster.oracle().controllerEpoch();
            kill(controller);
            await("another controller", () -> cluster.oracle().controllerEpoch() > term);
            restart(controller);
            awaitInSync(controller, true);
        }
        throw new IllegalStateException("every controller holds a replica: record=" + record());
    }

    /** Kills brokers until the leader is not the controller too; all are in sync then. */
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

    SimBroker.BrokerProcess life(SimBroker broker) {
        SimBroker.@Nullable BrokerProcess life = broker.life();
        if (life == null) {
            throw new IllegalStateException("broker does not run: broker=" + broker.id);
        }
        return life;
    }

    /** Starts a broker that was killed, and waits until it is registered anew. */
    void restart(SimBroker broker) {
        SeenBroker before = cluster.oracle().lastIncarnation(broker.id);
        long incarnation = before == null ? -1 : before.incarnation();
        start(broker);
        await("a new registration of broker " + broker.id, () -> {
            SeenBroker life = cluster.oracle().registered().get(broker.id);
            return life != null && life.incarnation() > incarnation;
        });
    }

    private void awaitRegistered(SimBroker broker) {
        await(
                "registration of broker " + broker.id,
                () -> cluster.oracle().registered().containsKey(broker.id));
    }

    void awaitLeader(SimBroker broker) {
        await("broker " + broker.id + " leads", () -> log(broker).role.equals("LEADER") && leader() == broker);
    }

    /** Waits until somebody else leads; gives who. */
    SimBroker awaitOtherLeader(SimBroker than) {
        await(
                "another leader than " + than.id,
                () -> leader() != than
                        && log(leader()).role.equals("LEADER")
                        && log(leader()).epoch == record().leaderEpoch());
        return leader();
    }

    void awaitInSync(SimBroker broker, boolean wanted) {
        await("broker " + broker.id + " in the ISR: " + wanted, () -> isInSync(broker) == wanted);
    }

    /** Mends and starts everything; all must come to rest, with all logs equal and everything read. */
    void end() {
        run.finish(cluster, nemesis);
        if (run.areRecordsGivenUp()) {
            throw new SimViolation("L-01", "nobody can lead: " + record());
        }
    }

    @Override
    public void close() {
        cluster.close();
    }
}
