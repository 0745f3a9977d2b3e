package io.tidemark.tools.admin;

import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.tools.cli.ClientCommand;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic reassign throttle}. */
@Command(
        name = "throttle",
        description = "Shows or sets the rate at which each broker sends to replicas that are being added.")
final class ReassignThrottleCommand extends ClientCommand implements Runnable {

    @Parameters(
            paramLabel = "RATE",
            arity = "0..1",
            converter = ByteRate.class,
            description = "The new limit: " + ByteRate.SYNTAX + ".")
    private @Nullable Long rate;

    @Option(names = "--clear", description = "Return to each broker's replication.throttle.bytes.")
    private boolean clear;

    @Override
    public void run() {
        if (clear && rate != null) {
            throw usageError("specify RATE or --clear, not both");
        }
        try (Client client = cluster.connect()) {
            Admin admin = client.admin();
            if (clear) {
                admin.clearReplicationThrottle();
            } else if (rate != null) {
                admin.setReplicationThrottle(rate);
            }
            OptionalLong stored = admin.replicationThrottle();
            out().println(
                            stored.isPresent()
                                    ? "throttle=" + ByteRate.format(stored.getAsLong())
                                    : "throttle=unset; each broker uses its replication.throttle.bytes");
        }
    }
}
