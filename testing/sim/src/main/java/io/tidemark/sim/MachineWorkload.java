package io.tidemark.sim;

import static io.tidemark.sim.Scenario.SECOND_NS;

import io.tidemark.client.NewTopic;
import io.tidemark.client.internal.SteppedClient;
import io.tidemark.log.TopicPartition;
import io.tidemark.sim.MachineRules.Increment;
import io.tidemark.sim.MachineSnapshots.Defect;
import io.tidemark.statemachine.RequestId;
import io.tidemark.statemachine.core.Records;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Three hosts of a replicated counter, their callers, and the faults that only hosts have. The hosts run on the
 * clients' machines, so that they share their network faults.
 */
final class MachineWorkload {
    static final TopicPartition COMMANDS = new TopicPartition("counter.commands", 0);
    static final TopicPartition SNAPSHOTS = new TopicPartition("counter.snapshots", 0);

    /** The interval of hosts that take no automatic snapshots. */
    static final long ON_REQUEST = Long.MAX_VALUE;

    private static final int HOSTS = 3;
    private static final int CALLS = 400;
    private static final long CALL_PAUSE_NS = 100_000_000L;
    private static final long BOUND_NS = 180 * SECOND_NS;

    final MachineRules rules = new MachineRules(this::report);
    final long snapshotEvery;
    /** What goes wrong with the next snapshots. */
    final Deque<Defect> defects = new ArrayDeque<>();

    /** The version of the application that new hosts have. */
    int deployedVersion;

    /** The snapshots that hosts have begun. */
    int snapshots;

    /** Whether a host has completed a snapshot that is not doubtful. */
    boolean hasRestorableSnapshot;

    private final SimCluster cluster;
    private final List<MachineHost> hosts = new ArrayList<>();
    private final List<Request> requests = new ArrayList<>();
    private long lastId;
    private int calls;

    /** A command that any host may submit again. */
    record Request(Increment increment, RequestId id) {
        void submitTo(MachineHost host) {
            host.submit(increment, id);
        }
    }

    /** Creates the topics and starts the hosts; call before any fault. */
    MachineWorkload(SimCluster cluster, long snapshotEvery) {
        this.cluster = cluster;
        this.snapshotEvery = snapshotEvery;
        createTopic(COMMANDS.topic());
        createTopic(SNAPSHOTS.topic());
        for (int i = 0; i < HOSTS; i++) {
            hosts.add(newHost());
        }
    }

    /** Starts random calls and faults. */
    static MachineWorkload start(SimCluster cluster, long seed) {
        SplittableRandom random = new SplittableRandom(seed ^ 0x5eed05a0L);
        MachineWorkload workload = new MachineWorkload(cluster, random.nextInt(5, 40));
        // One unreadable snapshot at most: the log is kept only for the two newest.
        int unreadable = random.nextInt(1, 6);
        List<Defect> others = List.of(
                Defect.LOST_TRAILER, Defect.FLIPPED_BIT, Defect.FLIPPED_BIT, Defect.SLOW, Defect.HUNG, Defect.EMPTY);
        for (int i = 0; i < 20; i++) {
            int choice = random.nextInt(3 * others.size());
            workload.defects.add(
                    i == unreadable ? Defect.UNREADABLE : choice < others.size() ? others.get(choice) : Defect.NONE);
        }
        workload.host(0).failsSnapshots = random.nextInt(3) == 0;
        workload.host(1).recordsPerStep = random.nextInt(1, 4);
        workload.host(2).machine.wallClockOffsetMs += random.nextInt(-1, 2) * 365L * 86_400_000L;
        workload.deployedVersion = 1;
        workload.work(random);
        return workload;
    }

    /** Deletes all snapshots with their topic, and creates it again. */
    void recreateSnapshots() {
        SteppedClient client = cluster.clients().get(0).client();
        cluster.await(BOUND_NS, client.deleteTopic(SNAPSHOTS.topic())::isDone);
        cluster.runFor(5 * SECOND_NS);
        createTopic(SNAPSHOTS.topic());
        cluster.runFor(5 * SECOND_NS);
    }

    private void createTopic(String name) {
        cluster.createTopic(NewTopic.builder(name)
                .partitions(1)
                .setting("cleanup.policy", "none")
                .setting("segment.bytes", "4096"));
    }

    private MachineHost newHost() {
        long id = nextId();
        return new MachineHost(cluster, cluster.clients().get((int) (id % cluster.clientCount())).machine, id, this);
    }

    private void work(SplittableRandom random) {
        if (calls++ >= CALLS) {
            return;
        }
        MachineHost host = hosts.get(random.nextInt(HOSTS));
        int choice = random.nextInt(100);
        if (choice < 2 || host.isDead()) {
            replace(host);
        } else if (host.isReady() && !host.isPaused()) {
            call(host, random);
            if (choice < 4 || (choice < 6 && host.isLeader())) {
                host.pause(random.nextLong(8 * SECOND_NS));
            } else if (choice == 6) {
                host.block(random.nextLong(8 * SECOND_NS));
            } else if (choice < 10 && hosts.stream().allMatch(each -> each.counter.logicVersion() == deployedVersion)) {
                host.upgrade();
            }
        }
        cluster.world().scheduler().after(1 + random.nextLong(CALL_PAUSE_NS), () -> work(random));
    }

    private void call(MachineHost host, SplittableRandom random) {
        int choice = random.nextInt(40);
        if (choice < 12) {
            host.read();
        } else if (choice < 20) {
            newRequest(host).submitTo(host);
        } else if (choice < 26 && !requests.isEmpty()) {
            // Mostly a recent one, which may still be in flight on another host.
            int age = random.nextInt(choice == 20 ? requests.size() : Math.min(3, requests.size()));
            requests.get(requests.size() - 1 - age).submitTo(host);
        } else if (choice == 26) {
            host.requestSnapshot();
        } else {
            host.submit(rules.start(choice < 33 ? host.lastTerm() : Records.NO_TERM), null);
        }
        host.wakeAll();
    }

    Request newRequest(MachineHost host) {
        Request request =
                new Request(rules.start(Records.NO_TERM), new RequestId(host.nextOffset(), new UUID(0, nextId())));
        requests.add(request);
        return request;
    }

    MachineHost host(int index) {
        return hosts.get(index);
    }

    void kill(MachineHost host) {
        host.die();
        cluster.network().processDied(host);
    }

    /** Kills a host and returns its empty successor. */
    MachineHost replace(MachineHost host) {
        kill(host);
        MachineHost next = newHost();
        hosts.set(hosts.indexOf(host), next);
        return next;
    }

    MachineHost awaitLeader() {
        await("a leader", () -> hosts.stream().anyMatch(MachineHost::isLeader));
        return hosts.stream().filter(MachineHost::isLeader).findFirst().orElseThrow();
    }

    long nextId() {
        return ++lastId;
    }

    Defect nextDefect() {
        snapshots++;
        return defects.isEmpty() ? Defect.NONE : defects.remove();
    }

    void reached(String state) {
        cluster.oracle().sometimes().reached(state);
    }

    void report(SimViolation violation) {
        if (!hasDeclaredLoss()) {
            cluster.oracle().failLater(violation);
        }
    }

    /** Faults spare a replica only of the topic under load, and the operator then elects any replica of these. */
    private boolean hasDeclaredLoss() {
        return Stream.of(COMMANDS, SNAPSHOTS)
                .anyMatch(partition ->
                        cluster.oracle().admin().stateOf(partition.topic(), 0).lossEpoch() >= 0);
    }

    /** Checks the history and that old and new hosts serve calls, then kills them. The faults must have ended. */
    void finish() {
        calls = CALLS;
        hosts.forEach(MachineHost::resume);
        replace(hosts.get(0));
        await("a leader", () -> hosts.stream().anyMatch(MachineHost::isLeader));
        for (MachineHost host : hosts) {
            await(host.name + " to catch up", host::isIdle);
            host.submit(rules.start(Records.NO_TERM), null);
            await("a result on " + host.name, host::isIdle);
            hosts.forEach(MachineHost::read);
        }
        await("the last reads", () -> hosts.stream().allMatch(MachineHost::isIdle));
        hosts.forEach(this::kill);
        if (!hasDeclaredLoss()) {
            rules.checkHistory();
            reached("state machine history checked");
        }
    }

    void await(String what, BooleanSupplier condition) {
        if (!cluster.await(BOUND_NS, () -> hasDeclaredLoss() || condition.getAsBoolean())) {
            throw new SimViolation("S-07", "the state machine timed out, waiting for " + what);
        }
    }
}
