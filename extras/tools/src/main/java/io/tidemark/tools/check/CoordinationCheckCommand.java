package io.tidemark.tools.check;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.tools.cli.ServiceOptions;
import io.tidemark.tools.cli.Subcommand;
import io.tidemark.tools.cli.UnitOptions;
import io.tidemark.tools.system.Machine;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark coordination check}: tests a service before brokers use it. */
@Command(
        name = "check",
        description = {
            "Tests each coordination feature that brokers need, and prints one result per line.",
            "Writes only under a new key, /tidemark-check-ID, and removes it. Takes about 10 seconds."
                    + " Exits with 0 only if all checks pass."
        })
final class CoordinationCheckCommand extends Subcommand implements Callable<Integer> {
    private static final int TIMEOUT_S_MAX = 600;

    @Parameters(
            paramLabel = "URI",
            description = "The service: zk://HOST:PORT/PATH, etcd://HOST:PORT/PATH,"
                    + " postgresql://HOST/DATABASE/CLUSTER or local:DIR.")
    private String uri = "";

    @Mixin
    private ServiceOptions security = new ServiceOptions();

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            converter = UnitOptions.WholeSeconds.class,
            defaultValue = "10",
            description = "How long to wait for each reply, such as 30 or 2m (default: ${DEFAULT-VALUE}).")
    private int timeoutS;

    @Override
    public Integer call() {
        if ((timeoutS < 1 || timeoutS > TIMEOUT_S_MAX)) {
            throw usageError("--timeout must be between 1 and " + TIMEOUT_S_MAX + ": timeout=" + timeoutS);
        }
        Duration timeout = Duration.ofSeconds(timeoutS);
        CoordinationConfig config = security.security()
                .applyTo(CoordinationConfig.builder()
                        .clientName("check")
                        .connectTimeout(timeout)
                        .operationTimeout(timeout))
                .build();
        String runId = String.format("%08x", (int) Machine.nanoTime());
        try (Coordination client = Coordinations.open(uri, config)) {
            return new ServiceCheck(client, runId, timeout, out()).run() == 0 ? 0 : 1;
        }
    }
}
