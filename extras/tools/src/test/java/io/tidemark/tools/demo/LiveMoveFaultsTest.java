package io.tidemark.tools.demo;

import static io.tidemark.tools.demo.MovingCluster.SESSION_TTL;
import static io.tidemark.tools.demo.MovingCluster.TIMEOUT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.Producer;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.migration.MetadataMigration;
import io.tidemark.migration.MetadataStore;
import io.tidemark.migration.MigrationException;
import io.tidemark.migration.MigrationOptions;
import io.tidemark.tools.CommandRun;
import io.tidemark.tools.HeldCommand;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.system.ChildProcess;
import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.TemporaryChange;
import io.tidemark.tools.system.Terminal;
import io.tidemark.tools.system.Worker;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Injects a fault in each phase of a live move between real ZooKeeper and etcd, with broker processes under load. */
@Timeout(5_400)
@Tag("slow")
@Tag("long")
class LiveMoveFaultsTest {
    private static final long SEED = Long.getLong("tidemark.move.seed", 1);
    private static final int CASES =
            Integer.getInteger("tidemark.move.cases", Boolean.getBoolean("tidemark.long") ? 100 : 1);
    private static final String ONLY = System.getProperty("tidemark.move.only", ".*");
    private static final int OFFLINE_PARTITIONS = Integer.getInteger("tidemark.move.partitions", 100);
    private static final int RECORDS_MAX = 2_000_000;

    private final Random random = new Random(SEED);
    private final DemoInput input = new DemoInput("move", List.of(new byte[0]), 100);
    private final SendLedger sent = new SendLedger(RECORDS_MAX, DemoRun.PARTITIONS, 1);
    private final ProgressPrinter printer = new ProgressPrinter(new Terminal(
            InputStream.nullInputStream(),
            System.out,
            new PrintStream(OutputStream.nullOutputStream()),
            false,
            /* isPiped= */ false));
    private final Sender sender = new Sender(DemoRun.TOPIC, input, sent, RECORDS_MAX, printer);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path root;

    private MovingCluster cluster;

    /** Each begins with the progress line of its name. */
    private enum Phase {
        COPYING,
        JOINING,
        FROZEN,
        COMMITTED,
        OPENED;

        String prefix() {
            return name().toLowerCase(Locale.ROOT) + ":";
        }
    }

    private enum Fault {
        NONE,
        KILL_COMMAND,
        KILL_BROKER,
        PAUSE_SOURCE,
        PAUSE_TARGET
    }

    /** What the operator does after the fault. */
    private enum Remedy {
        RESUME,
        ABORT,
        WAIT
    }

    private record Case(Fault fault, Phase phase, Remedy remedy) {
        @Override
        public String toString() {
            return fault + "-" + phase + "-" + remedy;
        }
    }

    private List<Case> cases() {
        List<Case> all = new ArrayList<>();
        for (Phase phase : Phase.values()) {
            all.add(new Case(Fault.KILL_COMMAND, phase, Remedy.RESUME));
            all.add(new Case(Fault.KILL_COMMAND, phase, Remedy.ABORT));
            for (Fault fault : List.of(Fault.KILL_BROKER, Fault.PAUSE_SOURCE, Fault.PAUSE_TARGET)) {
                all.add(new Case(fault, phase, random.nextBoolean() ? Remedy.RESUME : Remedy.ABORT));
            }
        }
        all.add(new Case(Fault.KILL_COMMAND, Phase.FROZEN, Remedy.WAIT));
        all.add(new Case(Fault.KILL_COMMAND, Phase.COMMITTED, Remedy.WAIT));
        // One in each direction, if only these are selected.
        all.addAll(Collections.nCopies(2, new Case(Fault.NONE, Phase.OPENED, Remedy.WAIT)));
        Collections.shuffle(all, random);
        return all.stream()
                .filter(each -> each.toString().matches(ONLY))
                .limit(CASES)
                .toList();
    }

    @Test
    void shouldKeepEveryRecordAndOneUsableStore() {
        System.out.println("replay with -Dtidemark.move.seed=" + SEED + "; after a failure, see the logs in " + root);
        List<Case> cases = cases();
        assertFalse(cases.isEmpty(), "no case matches " + ONLY);
        try (MovingCluster started = new MovingCluster(root, SEED % 2 == 0)) {
            cluster = started;
            cluster.start();
            cluster.addOfflinePartitions(OFFLINE_PARTITIONS);
            try (Client client = Client.connect(cluster.addresses());
                    Producer producer = client.producer();
                    Worker worker = Worker.named("move-load")) {
                Machine.await(
                        "all brokers to register",
                        TIMEOUT,
                        () -> client.admin().describeCluster().brokers().size() == 3,
                        () -> "");
                client.admin().createTopic(DemoRun.TOPIC, DemoRun.PARTITIONS, 3, 2);
                for (Case each : cases) {
                    AtomicBoolean isStopped = new AtomicBoolean();
                    Worker.Task<?> load = worker.run(() -> produce(producer, isStopped));
                    run(each);
                    isStopped.set(true);
                    load.await(TIMEOUT);
                    checkRecords(client);
                }
            }
        }
    }

    private void produce(Producer producer, AtomicBoolean isStopped) {
        while (!isStopped.get()) {
            sender.send(producer, sent.sent(), sent.sent() + 10, () -> false);
            Machine.delay(Duration.ofMillis(20));
        }
    }

    private void run(Case of) {
        awaitHealthy();
        log(of + " from " + cluster.current().name(1) + " to " + cluster.other().name(1));
        int victim = 1 + random.nextInt(3);
        boolean isCommitted = of.phase().compareTo(Phase.COMMITTED) >= 0;
        switch (of.fault()) {
            case NONE -> assertTrue(move(of.phase(), () -> {}));
            case KILL_COMMAND -> killCommand(of.phase());
            case KILL_BROKER -> isCommitted |= move(of.phase(), cluster.broker(victim)::kill);
            case PAUSE_SOURCE -> isCommitted |= moveWithPause(of.phase(), cluster.current());
            case PAUSE_TARGET -> isCommitted |= moveWithPause(of.phase(), cluster.other());
        }
        if (of.remedy() == Remedy.RESUME) {
            CommandRun run = CommandRun.of(moveCommand().toArray(String[]::new));
            assertEquals(0, run.exitCode(), run.describe());
            isCommitted = true;
        } else if (of.remedy() == Remedy.ABORT) {
            CommandRun run = CommandRun.of(
                    "metadata", "move", "--abort", "--from", cluster.current().uri());
            assertEquals(isCommitted ? 1 : 0, run.exitCode(), run.describe());
            assertEquals(isCommitted, run.err().contains("cannot be aborted"), run.describe());
        }
        assertEquals(isCommitted, cluster.awaitOneUsableStore(), "the cluster has moved");
        if (of.fault() == Fault.KILL_BROKER) {
            cluster.restartWithTheOtherUri(victim);
        }
        awaitHealthy();
        failOver();
    }

    private List<String> moveCommand() {
        return List.of(
                "metadata",
                "move",
                "--live",
                "--from",
                cluster.current().uri(),
                "--to",
                cluster.other().uri());
    }

    /** Runs a move that waits for the fault at the start of a phase. Returns whether it was committed. */
    private boolean move(Phase phase, Runnable fault) {
        Map<Phase, Long> reachedNs = new EnumMap<>(Phase.class);
        Consumer<String> progress = line -> Stream.of(Phase.values())
                .filter(each -> line.startsWith(each.prefix()))
                .forEach(each -> {
                    log("  " + line);
                    if (reachedNs.put(each, Machine.nanoTime()) == null && each == phase) {
                        fault.run();
                    }
                });
        CoordinationConfig config = CoordinationConfig.builder().build();
        try (MetadataStore from = MetadataStore.open(cluster.current().uri(), config);
                MetadataStore to = MetadataStore.open(cluster.other().uri(), config)) {
            MetadataMigration.moveLive(from, to, MigrationOptions.defaults().withProgress(progress));
            log("  frozenMs=" + (reachedNs.get(Phase.OPENED) - reachedNs.get(Phase.FROZEN)) / 1_000_000);
        } catch (MigrationException e) {
            log("  " + e.getMessage());
        }
        assertTrue(reachedNs.containsKey(phase), "the move failed before the fault");
        return reachedNs.containsKey(Phase.COMMITTED);
    }

    /** Most pauses outlast the sessions. */
    private boolean moveWithPause(Phase phase, Ensemble store) {
        Duration duration = random.nextInt(4) == 0 ? SESSION_TTL.dividedBy(4) : SESSION_TTL.plusSeconds(2);
        List<Worker.Task<?>> pauses = new ArrayList<>();
        try (Worker worker = Worker.named("move-pause")) {
            boolean isCommitted = move(phase, () -> {
                TemporaryChange pause = store.member(1).process().pause();
                log("  paused " + store.name(1) + " for " + duration.toMillis() + " ms");
                pauses.add(worker.run(() -> {
                    try (pause) {
                        Machine.delay(duration);
                    }
                }));
            });
            pauses.forEach(pause -> pause.await(TIMEOUT));
            store.awaitServing(1);
            return isCommitted;
        }
    }

    private void killCommand(Phase phase) {
        List<String> arguments = new ArrayList<>(moveCommand());
        arguments.add(0, phase.prefix());
        ChildProcess command = ChildProcess.start(new ChildProcess.Command(
                "the command", HeldCommand.class, List.of("-XX:+UseSerialGC"), arguments, root.resolve("move.log")));
        try {
            command.awaitLine(phase.prefix(), TIMEOUT);
        } finally {
            command.kill();
        }
        assertTrue(command.awaitEnd(TIMEOUT));
    }

    private void failOver() {
        try (Coordination store = MovingCluster.open(cluster.current());
                ClusterWatch watch = ClusterWatch.open(store, DemoRun.TOPIC)) {
            awaitHealthy(watch);
            int leader = watch.states().get(0).leader().broker();
            log("  killing broker " + leader);
            cluster.broker(leader).kill();
            Machine.await(
                    "a new leader",
                    TIMEOUT,
                    () -> watch.states().values().stream()
                            .allMatch(state ->
                                    !state.leader().isNone() && state.leader().broker() != leader),
                    watch::describe);
            awaitAcknowledgements();
            cluster.restartWithTheOtherUri(leader);
            awaitHealthy(watch);
        }
    }

    private void awaitHealthy() {
        try (Coordination store = MovingCluster.open(cluster.current());
                ClusterWatch watch = ClusterWatch.open(store, DemoRun.TOPIC)) {
            awaitHealthy(watch);
        }
    }

    private void awaitHealthy(ClusterWatch watch) {
        awaitAcknowledgements();
        Machine.await("full ISRs", TIMEOUT, () -> watch.isFullyInSync(DemoRun.PARTITIONS), watch::describe);
    }

    /** Waits until every partition has acknowledged a record that is sent after this call. */
    private void awaitAcknowledgements() {
        int from = sent.sent();
        Machine.await(
                "acknowledgements in all partitions",
                TIMEOUT,
                () -> {
                    cluster.requireNoCrash();
                    // The count is volatile, so reading it first makes the outcomes below visible.
                    return sent.acknowledged() > 0
                            && IntStream.range(from, sent.sent())
                                            .filter(sent::isAcknowledged)
                                            .map(sent::partition)
                                            .distinct()
                                            .count()
                                    == DemoRun.PARTITIONS;
                },
                () -> "inFlight=" + sent.inFlight() + ", firstFailure=" + sent.firstFailure());
    }

    private void checkRecords(Client client) {
        sender.awaitAcknowledged(TIMEOUT, () -> "");
        assertNull(sent.firstFailure());
        ReadLedger read = new ReadLedger(sent, input);
        ReadBack.read(client, DemoRun.TOPIC, read, printer, sent.sent());
        assertEquals(new ReadLedger.Verdict(sent.sent(), 0, 0, 0, 0, 0), read.verdict());
        log("  records=" + sent.sent() + ", longestGapMs=" + sent.takeRecentGapNs(Machine.nanoTime()) / 1_000_000);
    }

    private static void log(String line) {
        System.out.println(Machine.timeOfDay() + " " + line);
    }
}
