package io.tidemark.tools.soak;

import io.tidemark.client.Client;
import io.tidemark.client.TidemarkException;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.cluster.Server;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.MemoryDisk;
import io.tidemark.tools.system.Programs;
import io.tidemark.tools.system.ResourceUsage;
import io.tidemark.tools.system.Shutdown;
import io.tidemark.tools.system.Worker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One soak run: starts the cluster, injects rounds of faults, checks the outcome and cleans up. */
final class Soak {
    /** Room for the overload bursts between two retention checks. */
    private static final long DISK_BASE_BYTES = 384L << 20;

    private static final long DISK_BYTES_PER_RECORD = 320;

    /** The time for idle pool threads to exit before they count as leaked. */
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(90);

    private final Options options;
    private final Launcher launcher;
    private final SoakReport report;
    private final Network network = new Network();
    private @Nullable MemoryDisk disk;

    /** The coordination services to run on. */
    enum Service {
        ZK,
        ETCD,
        POSTGRESQL,
        EMBEDDED
    }

    /** The validated command-line options. */
    record Options(
            Service service,
            Duration duration,
            long seed,
            int rate,
            Set<Fault.Kind> faults,
            Set<CheckedLoad.Plant> plants,
            long silenceMaxMs) {}

    private record Injected(Fault fault, long fromNs, long toNs) {}

    Soak(Options options, Launcher launcher, SoakReport report) {
        this.options = options;
        this.launcher = launcher;
        this.report = report;
    }

    void run() {
        Shutdown hook = Shutdown.onSignal(this::cleanUp);
        try {
            SoakService service = switch (options.service()) {
                case ZK -> new SoakStores(Ensemble.Backend.ZK, hasMoves(), launcher, network);
                case ETCD -> new SoakStores(Ensemble.Backend.ETCD, hasMoves(), launcher, network);
                case POSTGRESQL -> new SoakStores(Ensemble.Backend.POSTGRESQL, hasMoves(), launcher, network);
                case EMBEDDED -> new EmbeddedMembers(network);
            };
            SoakCluster cluster = new SoakCluster(service, options.silenceMaxMs(), launcher, network);
            mountDisk();
            cluster.start();
            report.progress("the cluster has started");
            exercise(cluster);
        } catch (CommandFailure | TidemarkException e) {
            report.fail(String.valueOf(e.getMessage()));
        } finally {
            cleanUp();
            hook.close();
        }
    }

    private boolean hasMoves() {
        if (!options.faults().contains(Fault.Kind.MOVE)) {
            return false;
        }
        boolean isPossible = (options.service() == Service.POSTGRESQL
                        || Programs.find("etcd").isPresent())
                && Ports.canBind(Network.ownAddress(1), 0);
        if (!isPossible) {
            report.progress("skipping moves: they need the program etcd, and loopback addresses other than 127.0.0.1");
        }
        return isPossible;
    }

    private synchronized void mountDisk() {
        if (!options.faults().contains(Fault.Kind.FULL_DISK)) {
            return;
        }
        long bytes = DISK_BASE_BYTES + options.duration().toSeconds() * options.rate() * DISK_BYTES_PER_RECORD;
        try {
            disk = new MemoryDisk(launcher.home(Launcher.brokerName(FaultPlan.SMALL_DISK_BROKER)), bytes);
        } catch (CommandFailure e) {
            report.progress("skipping full-disk faults: " + e.getMessage());
        }
    }

    private void exercise(SoakCluster cluster) {
        try (Client client = cluster.connect();
                Client burstClient = cluster.connect()) {
            Machine.await(
                    "all brokers to register",
                    Server.TIMEOUT,
                    () -> client.admin().describeCluster().brokers().size() == FaultPlan.NODES,
                    () -> "");
            try (CheckedLoad load = new CheckedLoad(client, FaultPlan.NODES);
                    TransactionLoad transactions = new TransactionLoad(client, FaultPlan.NODES)) {
                Overload overload = new Overload(burstClient);
                Recovery recovery = new Recovery(cluster, client.admin(), load);
                options.plants().forEach(load::plant);
                load.start(options.rate());
                recovery.await();
                List<ResourceUsage> before =
                        SoakCluster.IDS.stream().map(cluster::usage).toList();
                runRounds(new FaultInjector(cluster, network, recovery, overload, report, disk), load);
                report.history(load.finish());
                transactions.finish(report);
                report.print(load.progress() + " overloadRecords=" + overload.acknowledged());
                SoakCluster.IDS.forEach(id -> checkResources(cluster, id, before.get(id - 1)));
                cluster.requireNoCrash();
            }
        }
    }

    private void runRounds(FaultInjector injector, CheckedLoad load) {
        FaultPlan plan = new FaultPlan(options.seed(), options.faults());
        long endNs = Machine.nanoTime() + options.duration().toNanos();
        try (Worker first = Worker.named("soak-fault-1");
                Worker second = Worker.named("soak-fault-2")) {
            for (int round = 1; round == 1 || endNs - Machine.nanoTime() > 0; round++) {
                List<Worker.Task<Injected>> tasks = new ArrayList<>();
                for (Fault fault : plan.nextRound()) {
                    if (injector.supports(fault)) {
                        injector.prepare(fault);
                        tasks.add((tasks.isEmpty() ? first : second).prepare(() -> inject(injector, fault)));
                    }
                }
                load.gaps().clear();
                tasks.forEach(Worker.Task::start);
                List<Injected> ended = tasks.stream()
                        .map(task -> task.await(Server.TIMEOUT.multipliedBy(FaultPlan.NODES)))
                        .toList();
                long endedNs = Machine.nanoTime();
                injector.recovery().await();
                report.progress("round " + round + " recovered: afterMs=" + (Machine.nanoTime() - endedNs) / 1_000_000
                        + " " + load.progress());
                ended.forEach(each -> report.gap(each.fault(), load.gaps().longestMs(each.fromNs(), each.toNs())));
            }
        } finally {
            report.printGaps();
        }
    }

    private Injected inject(FaultInjector injector, Fault fault) {
        Machine.delay(fault.delay());
        report.progress("injecting " + fault.describe());
        long fromNs = Machine.nanoTime();
        injector.inject(fault);
        return new Injected(fault, fromNs, Machine.nanoTime());
    }

    private void checkResources(SoakCluster cluster, int id, ResourceUsage before) {
        long endNs = Machine.nanoTime() + RELEASE_TIMEOUT.toNanos();
        ResourceGrowth growth = new ResourceGrowth(before, cluster.usage(id));
        while (!growth.leaks().isEmpty() && endNs - Machine.nanoTime() > 0) {
            Machine.delay(Duration.ofSeconds(5));
            growth = new ResourceGrowth(before, cluster.usage(id));
        }
        report.broker(id, growth, cluster.loggedErrors(id));
    }

    private synchronized void cleanUp() {
        launcher.close();
        network.close();
        MemoryDisk mounted = disk;
        disk = null;
        if (mounted != null) {
            mounted.unmountKeepingFiles();
        }
    }
}
