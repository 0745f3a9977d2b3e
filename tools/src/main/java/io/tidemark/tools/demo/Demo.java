package io.tidemark.tools.demo;

import io.tidemark.client.Client;
import io.tidemark.coordination.Coordination;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Ports;
import io.tidemark.tools.system.Shutdown;
import io.tidemark.tools.system.Terminal;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;

/**
 * One run of the demo, on the calling thread: start, send, kill, recover, read back, compare. Whatever happens, no
 * process and no folder is left, unless the folders are to be kept.
 */
final class Demo {
    private final DemoOptions options;
    private final Class<?> mainClass;
    private final Terminal terminal;
    private final Narrator narrator;
    private final RandomGenerator random;
    private final String runId;

    /**
     * Prepares a run.
     *
     * @param options what to do; without problems
     * @param terminal where to tell
     * @param random chooses the id of the run and ports
     */
    Demo(DemoOptions options, Terminal terminal, RandomGenerator random, Class<?> mainClass) {
        this.mainClass = mainClass;
        this.options = options;
        this.terminal = terminal;
        this.narrator = new Narrator(terminal);
        this.random = random;
        this.runId = String.format("%08x", random.nextInt());
    }

    /**
     * Runs.
     *
     * @return true if all is right
     * @throws CommandFailure if a step could not be done
     */
    boolean run() {
        DemoInput input = DemoInput.read(runId, options.input(), options.recordSize());
        RunDirectory directory = options.keep().isPresent()
                ? RunDirectory.kept(options.keep().get().toAbsolutePath())
                : RunDirectory.temporary();
        Cluster cluster = openCluster(directory.path());
        AtomicBoolean isCleaned = new AtomicBoolean();
        Shutdown hook = Shutdown.onSignal(() -> {
            narrator.fallSilent();
            cluster.destroy();
            clean(isCleaned, cluster, directory::delete);
        });
        try {
            narrator.tell("demo", "run %s, folder %s, input %s", runId, directory.path(), options.input());
            DemoResult result = run(cluster, input, directory);
            DemoReport.printTable(result, terminal.out());
            options.json().ifPresent(file -> DemoReport.writeJson(result, file));
            return result.problems().isEmpty();
        } finally {
            clean(isCleaned, cluster, directory::close);
            hook.close();
        }
    }

    /** Ends what was started, once: from this thread or from that of a signal. */
    private static void clean(AtomicBoolean isCleaned, Cluster cluster, Runnable directoryCleaner) {
        if (isCleaned.compareAndSet(false, true)) {
            try {
                cluster.close();
            } finally {
                directoryCleaner.run();
            }
        }
    }

    private Cluster openCluster(Path directory) {
        if (options.coordination().equals("local")) {
            return new LocalCluster(directory, options.brokers(), random, narrator);
        }
        CoordinationPlace place = switch (options.coordination()) {
            case "zk" -> new ManagedZooKeeper(directory, narrator, mainClass);
            case "etcd" -> new ManagedEtcd(directory, random, narrator);
            default -> new UserCoordination(URI.create(options.coordination()), options.security(), runId);
        };
        List<String> subcommand =
                options.embedded() ? EmbeddedWorkload.subcommand(directory, runId, options) : List.of("broker");
        return new ProcessCluster(
                directory, Ports.forBrokers(options.brokers(), random), place, narrator, subcommand, mainClass);
    }

    private DemoResult run(Cluster cluster, DemoInput input, RunDirectory directory) {
        SendLedger sent =
                new SendLedger(options.records(), DemoRun.PARTITIONS, options.embedded() ? options.brokers() : 1);
        Workload workload = options.embedded()
                ? new EmbeddedWorkload(directory.path(), cluster, input, sent, narrator)
                : new RemoteWorkload(input, sent, narrator);
        cluster.start();
        directory.onUsed();
        try (Coordination coordination = cluster.openCoordination();
                ClusterWatch watch = ClusterWatch.open(coordination, DemoRun.TOPIC)) {
            DemoRun run = new DemoRun(options, cluster, watch, input, sent, narrator);
            try (Client client = Client.connect(cluster.addresses())) {
                run.createTopics(client);
                run.sendAll(workload, client);
                run.readBack(client);
                run.measureLatency(workload, client);
            }
            cluster.closeBrokers();
            return run.finish();
        }
    }
}
