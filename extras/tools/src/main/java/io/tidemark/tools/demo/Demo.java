package io.tidemark.tools.demo;

import io.tidemark.client.Client;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.fixture.Ports;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.system.Terminal;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * Runs the demo on the calling thread: start, send, kill, recover, read back, compare. Always stops its processes, and
 * deletes its directories unless {@code --keep} is given.
 */
final class Demo {
    private final DemoOptions options;
    private final Class<?> mainClass;
    private final Terminal terminal;
    private final ProgressPrinter printer;
    private final String runId;
    private final SendLedger sent;
    private final Optional<StoreSwap> swap;
    private final Optional<StoreRestore> restore;

    Demo(DemoOptions options, Terminal terminal, RandomGenerator random, Class<?> mainClass) {
        this.mainClass = mainClass;
        this.options = options;
        this.terminal = terminal;
        this.printer = new ProgressPrinter(terminal);
        this.runId = String.format("%08x", random.nextInt());
        this.sent = new SendLedger(options.records(), DemoRun.PARTITIONS, options.embedded() ? options.brokers() : 1);
        Optional<Ensemble.Backend> backend = Ensemble.Backend.named(options.coordination());
        this.swap = options.swap() ? backend.map(own -> new StoreSwap(own, sent, printer)) : Optional.empty();
        this.restore = options.restore() ? backend.map(own -> new StoreRestore(own, printer)) : Optional.empty();
    }

    /** Returns true if all checks pass. */
    boolean run() {
        DemoInput input = DemoInput.read(runId, options.input(), options.recordSize());
        RunDirectory directory = options.keep().isPresent()
                ? RunDirectory.kept(options.keep().get().toAbsolutePath())
                : RunDirectory.temporary();
        Cluster cluster = openCluster(directory.path());
        return directory.runAndCleanUp(cluster, printer, () -> {
            printer.step("demo", "run %s, directory %s, input %s", runId, directory.path(), options.input());
            DemoResult result = run(cluster, input, directory);
            printer.eraseProgress();
            DemoReport.print(result, terminal.out());
            options.json().ifPresent(file -> DemoReport.writeJson(result, file));
            return result.problems().isEmpty();
        });
    }

    private Cluster openCluster(Path directory) {
        if (options.coordination().equals("local")) {
            return new LocalCluster(directory, options.brokers(), printer);
        }
        CoordinationService service = Ensemble.Backend.named(options.coordination())
                .map(backend -> restore.isPresent() ? restore.get() : CoordinationService.managed(backend, printer))
                .orElseGet(() ->
                        new UserCoordination(Coordinations.parse(options.coordination()), options.security(), runId));
        List<String> subcommand =
                options.embedded() ? EmbeddedWorkload.subcommand(directory, runId, options) : List.of("broker");
        return new ProcessCluster(
                Launcher.of(directory, mainClass),
                Ports.forBrokers(options.brokers()),
                swap.isPresent() ? swap.get() : service,
                printer,
                subcommand);
    }

    private DemoResult run(Cluster cluster, DemoInput input, RunDirectory directory) {
        Workload workload = options.embedded()
                ? new EmbeddedWorkload(directory.path(), cluster, input, sent, printer)
                : new RemoteWorkload(input, sent, printer);
        DemoSecurity security = options.secure()
                ? new DemoSecurity(directory.path().resolve("security"), options.brokers(), printer)
                : null;
        cluster.start(security == null ? broker -> Map.of() : security::brokerSettings);
        directory.onUsed();
        restore.ifPresent(StoreRestore::backUp);
        try (Coordination coordination = cluster.openCoordination();
                ClusterWatch watch = ClusterWatch.open(coordination, DemoRun.TOPIC)) {
            DemoRun run = new DemoRun(options, cluster, watch, input, sent, printer);
            Map<String, String> rejections;
            try (Client client =
                    security == null ? Client.connect(cluster.addresses()) : security.connect(cluster.addresses())) {
                run.createTopics(client);
                rejections = security == null ? Map.of() : security.checkRejections(cluster.addresses());
                PacedLoad load = new PacedLoad(sent, limit -> workload.sendUpTo(client, limit), run::diagnostics);
                swap.ifPresent(stores -> run.swap(stores, load));
                restore.ifPresent(store -> store.restore(load, watch));
                run.sendAll(workload, client);
                run.readBack(client);
                run.measureLatency(workload, client);
            }
            cluster.closeBrokers();
            return run.finish(rejections);
        }
    }
}
