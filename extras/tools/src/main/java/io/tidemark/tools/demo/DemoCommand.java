package io.tidemark.tools.demo;

import io.tidemark.tools.cli.ServiceOptions;
import io.tidemark.tools.cli.Subcommand;
import io.tidemark.tools.cli.UnitOptions;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.LocalFiles;
import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.Programs;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark demo}: a self-checking failover demo. */
@Command(
        name = "demo",
        description = {
            "Kills a broker under load and accounts for every record.",
            "Starts brokers, sends records with acks ALL, kills a broker half-way, starts it again, "
                    + "reads everything back, and compares the brokers' directories batch by batch. Exits with "
                    + "0 only if nothing acknowledged was lost, duplicated or out of order, the replicas are "
                    + "equal, and the kill caused the expected failover."
        })
public final class DemoCommand extends Subcommand implements Callable<Integer> {
    private final Class<?> mainClass;

    @Option(
            names = "--brokers",
            paramLabel = "N",
            defaultValue = "3",
            description = "Number of brokers (default: ${DEFAULT-VALUE}).")
    private int brokers;

    @Option(
            names = "--coordination",
            paramLabel = "zk|etcd|postgresql|local|URI",
            defaultValue = "zk",
            description = {
                "zk: start a ZooKeeper server and one process per broker (default).",
                "etcd, postgresql: the same with that server, which must be installed.",
                "local: all brokers in this process, with an in-memory store.",
                "URI: a temporary path in your own service, and one process per broker."
            })
    private String coordination = "zk";

    @Option(
            names = "--embedded",
            description = "Run each broker inside a host process that produces its share of the records through"
                    + " Broker.client(), and count the records that took the local path. A kill ends the host's"
                    + " producer too. Not with --coordination local.")
    private boolean embedded;

    @Option(
            names = "--secure",
            description = "Use generated certificates, mutual TLS and access rules, and check that anonymous and"
                    + " unauthorized clients are rejected.")
    private boolean secure;

    @Option(
            names = "--swap",
            description = "Before the kill, move the running cluster from ZooKeeper to etcd and back under load."
                    + " With --coordination etcd or postgresql, move from there to ZooKeeper and back.")
    private boolean swap;

    @Option(
            names = "--restore",
            description = "Before the kill, restore an old backup of the coordination store under load, and let the"
                    + " brokers repair it.")
    private boolean restore;

    @Mixin
    private ServiceOptions security = new ServiceOptions();

    @Option(
            names = "--input",
            paramLabel = "FILE",
            description = "The lines to send, repeated as needed (default: lib/classlist of the running JDK).")
    private @Nullable Path input;

    @Option(
            names = "--records",
            paramLabel = "N",
            defaultValue = "200000",
            description = "Number of records to send (default: ${DEFAULT-VALUE}).")
    private int records;

    @Option(
            names = "--record-size",
            paramLabel = "BYTES",
            converter = UnitOptions.Bytes.class,
            description = "Pad or truncate each value to this size (default: the length of its line).")
    private int recordSize;

    @Option(
            names = "--kill",
            paramLabel = "WHO",
            defaultValue = "leader",
            description = "The broker to kill halfway: leader (of partition 0), follower, controller, all, or none "
                    + "(default: ${DEFAULT-VALUE}).")
    private KillMode kill = KillMode.LEADER;

    @Option(names = "--keep", paramLabel = "DIR", description = "Keep the data in this new or empty directory.")
    private @Nullable Path keep;

    @Option(names = "--json", paramLabel = "FILE", description = "Also write the result to this file.")
    private @Nullable Path json;

    public DemoCommand(Class<?> mainClass) {
        this.mainClass = mainClass;
    }

    @Override
    public Integer call() {
        DemoOptions options = new DemoOptions(
                brokers,
                coordination,
                security.settings(),
                input == null ? defaultInput() : input,
                records,
                recordSize,
                kill,
                Optional.ofNullable(keep),
                Optional.ofNullable(json),
                embedded,
                secure,
                swap,
                restore);
        List<String> problems = options.problems();
        if (!problems.isEmpty()) {
            throw usageError(String.join("; ", problems));
        }
        requireWritable(options);
        if (swap && !coordination.equals("postgresql") && Programs.find("etcd").isEmpty()) {
            throw new CommandFailure("--swap needs the program etcd, which is not on the PATH; install it (Debian:"
                    + " apt-get install etcd-server)");
        }
        long seed = Machine.nanoTime();
        boolean isGood = new Demo(
                        options,
                        terminal(),
                        RandomGeneratorFactory.of("L64X128MixRandom").create(seed),
                        mainClass)
                .run();
        return isGood ? 0 : 1;
    }

    private static Path defaultInput() {
        Path classes = Path.of(System.getProperty("java.home"), "lib", "classlist");
        if (!LocalFiles.isReadable(classes)) {
            throw new CommandFailure("the default input, the JDK's class list, is missing: file=" + classes
                    + "; specify a text file with --input");
        }
        return classes;
    }

    /** Fails early, instead of after the whole run. */
    private static void requireWritable(DemoOptions options) {
        options.json().ifPresent(file -> {
            if (!LocalFiles.isWritable(file)) {
                throw new CommandFailure("cannot write the result: file=" + file
                        + "; specify a file in a writable directory with --json");
            }
        });
    }
}
