package io.tidemark.tools.soak;

import io.tidemark.tools.cli.Subcommand;
import io.tidemark.tools.cli.UnitOptions;
import io.tidemark.tools.cluster.Launcher;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Directories;
import io.tidemark.tools.system.Machine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark soak}: runs a cluster of processes under load and overlapping faults. */
@Command(
        name = "soak",
        description = {
            "Runs a local cluster under load and overlapping faults.",
            "Starts three brokers and their coordination. Exits with 0 only if the cluster always recovers, "
                    + "no record is lost, duplicated or reordered, and no broker leaks resources."
        })
public final class SoakCommand extends Subcommand implements Callable<Integer> {
    private static final int HISTORY_BYTES_PER_RECORD = 500;

    private final Class<?> mainClass;

    @Option(
            names = "--coordination",
            paramLabel = "zk|etcd|postgresql|embedded",
            description = "The service to start; embedded is ZooKeeper inside the brokers (default: zk).")
    private Soak.Service service = Soak.Service.ZK;

    @Option(
            names = "--minutes",
            paramLabel = "M",
            converter = UnitOptions.Minutes.class,
            description = "How long to start new rounds of faults, such as 0.5 or 2h (default: 20).")
    private double minutes = 20;

    @Option(names = "--seed", paramLabel = "S", description = "The seed of the fault plan (default: 1).")
    private long seed = 1;

    @Option(names = "--rate", paramLabel = "N", description = "Checked records per second (default: 500).")
    private int rate = 500;

    @Option(
            names = "--faults",
            paramLabel = "KIND",
            split = ",",
            description = "The faults to inject (default: all that the service allows): ${COMPLETION-CANDIDATES}.")
    private Set<Fault.Kind> faults = new HashSet<>();

    @Option(
            names = "--silence-max-ms",
            paramLabel = "MS",
            converter = UnitOptions.Millis.class,
            description = "The brokers' broker.silence.max.ms; -1 turns it off (default: 500).")
    private long silenceMaxMs = 500;

    @Option(
            names = "--plant",
            paramLabel = "ERROR",
            split = ",",
            description = "Add an error that must fail the run: loss, duplicate or reordering.")
    private Set<CheckedLoad.Plant> plants = new HashSet<>();

    @Option(
            names = "--directory",
            paramLabel = "DIR",
            description = "A new or empty directory for logs and data, which is kept "
                    + "(default: a temporary one, deleted if the run passes).")
    private @Nullable Path directory;

    /** Child JVMs run {@code mainClass} with a directory for resource usage requests, followed by a command. */
    public SoakCommand(Class<?> mainClass) {
        this.mainClass = mainClass;
    }

    @Override
    public Integer call() {
        if (Machine.isWindows()) {
            throw new CommandFailure("the soak does not run on Windows, because it pauses and stops processes with Unix"
                    + " signals; run it on Linux, or use tidemark demo");
        }
        Soak.Options options = options();
        Path root = (directory == null ? Directories.createTemporary("tidemark-soak-") : directory).toAbsolutePath();
        Directories.createEmpty(root);
        SoakReport report = new SoakReport(out());
        String run =
                "coordination=" + service.name().toLowerCase(Locale.ROOT) + " minutes=" + minutes + " seed=" + seed;
        report.progress("starting: " + run + " directory=" + root);
        // The limit on the JIT compiler saves CPU time: up to six JVMs share the machine and restart often.
        Launcher launcher =
                Launcher.measured(root, mainClass, "-XX:TieredStopAtLevel=1", "-XX:+ExitOnOutOfMemoryError");
        new Soak(options, launcher, report).run();
        if (!report.hasPassed()) {
            report.print("FAIL " + run + "; logs and data are in " + root);
            return 1;
        }
        if (directory == null) {
            Directories.delete(root);
        }
        report.print("PASS " + run);
        return 0;
    }

    private Soak.Options options() {
        boolean isInRange = minutes > 0 && minutes <= 1_440 && rate >= 100 && rate <= 100_000;
        if (!isInRange) {
            throw usageError("the values are out of range: minutes=" + minutes + " (above 0, up to 1440), rate=" + rate
                    + " (100 to 100000)");
        }
        long records = (long) (minutes * 60 * rate);
        long recordsMax = Machine.heapBytesMax() / HISTORY_BYTES_PER_RECORD;
        if (records > recordsMax) {
            throw usageError("the history would not fit in the heap: records=" + records + ", max=" + recordsMax
                    + "; lower --rate or --minutes, or set TIDEMARK_OPTS=-XmxSIZE");
        }
        Set<Fault.Kind> possible = Stream.of(Fault.Kind.values())
                .filter(kind -> kind.appliesTo(service == Soak.Service.EMBEDDED))
                .collect(Collectors.toSet());
        if (!possible.containsAll(faults)) {
            throw usageError("a fault does not apply to this --coordination: faults=" + faults + "; choose from "
                    + possible.stream().sorted().toList());
        }
        Set<Fault.Kind> kinds = faults.isEmpty() ? possible : faults;
        return new Soak.Options(
                service, Duration.ofMillis((long) (minutes * 60_000)), seed, rate, kinds, plants, silenceMaxMs);
    }
}
