package io.tidemark.tools.demo;

import io.tidemark.tools.cli.Subcommand;
import io.tidemark.tools.cli.UnitOptions;
import io.tidemark.tools.cluster.Ensemble;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidemark drill}: measures failover time. */
@Command(
        name = "drill",
        description = {
            "Kills leaders repeatedly and measures failover time.",
            "Starts three broker processes, kills a leader (the controller every second time), and "
                    + "measures the time until all its partitions have a new leader in the coordination "
                    + "service. Exits with 0 only if the 95th percentile is within the limit."
        })
public final class DrillCommand extends Subcommand implements Callable<Integer> {
    private final Class<?> mainClass;

    @Option(
            names = "--coordination",
            paramLabel = "zk|etcd|postgresql",
            defaultValue = "zk",
            description = "The coordination server to start (default: ${DEFAULT-VALUE}).")
    private String coordination = "zk";

    @Option(
            names = "--kills",
            paramLabel = "N",
            defaultValue = "50",
            description = "Number of kills (default: ${DEFAULT-VALUE}).")
    private int kills;

    @Option(
            names = "--partitions",
            paramLabel = "N",
            defaultValue = "3",
            description = "Number of partitions (default: ${DEFAULT-VALUE}).")
    private int partitions;

    @Option(
            names = "--session-ttl",
            paramLabel = "SECONDS",
            converter = UnitOptions.WholeSeconds.class,
            defaultValue = "30",
            description = "Time to live of the brokers' sessions (default: ${DEFAULT-VALUE}).")
    private int sessionTtlSeconds;

    @Option(
            names = "--limit-ms",
            paramLabel = "MS",
            converter = UnitOptions.Millis.class,
            defaultValue = "250",
            description = "Maximum p95 failover time (default: ${DEFAULT-VALUE}).")
    private long limitMs;

    public DrillCommand(Class<?> mainClass) {
        this.mainClass = mainClass;
    }

    @Override
    public Integer call() {
        boolean isKnown = Ensemble.Backend.named(coordination).isPresent();
        boolean isInRange = kills >= 1
                && partitions >= 1
                && partitions <= 10_000
                && sessionTtlSeconds >= 1
                && sessionTtlSeconds <= 600
                && limitMs >= 1;
        if ((!isKnown || !isInRange)) {
            throw usageError("the values are out of range: coordination=" + coordination + " (zk, etcd or postgresql)"
                    + ", kills=" + kills
                    + " (1 or more), partitions=" + partitions + " (1 to 10000), sessionTtl="
                    + sessionTtlSeconds + " (1 to 600), limitMs=" + limitMs + " (1 or more)");
        }
        FailoverDrill.Options options = new FailoverDrill.Options(
                Ensemble.Backend.named(coordination).orElseThrow(),
                partitions,
                kills,
                Duration.ofSeconds(sessionTtlSeconds),
                Duration.ofMillis(limitMs));
        boolean isGood = new FailoverDrill(options, terminal(), mainClass).run();
        return isGood ? 0 : 1;
    }
}
