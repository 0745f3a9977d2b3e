package io.tidemark.tools.console;

import io.tidemark.client.Client;
import io.tidemark.client.ResendOptions;
import io.tidemark.client.internal.listener.Resend;
import io.tidemark.tools.cli.ClientCommand;
import io.tidemark.tools.system.Shutdown;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark dead-letters resend}. */
@Command(
        name = "resend",
        description = {
            "Moves dead letters back to the topic that they came from.",
            "Each is deleted from TOPIC once its copy is stored.",
            "Every group that reads the original topic gets the copy."
        })
final class DeadLettersResendCommand extends ClientCommand implements Runnable {
    private static final Duration SHUTDOWN_GRACE = Duration.ofSeconds(10);

    @Mixin
    private TopicArgument topic = new TopicArgument();

    @Option(names = "--to", paramLabel = "NAME", description = "Send them to this topic instead.")
    private @Nullable String to;

    @Option(names = "--keep", description = "Delete nothing. A later run then sends the same dead letters again.")
    private boolean keeps;

    @Option(names = "--max", paramLabel = "N", description = "Stop after this many dead letters.")
    private long max = Long.MAX_VALUE;

    @Override
    public void run() {
        String name = topic.require(spec().commandLine());
        if (name.equals(to)) {
            throw usageError("--to must be another topic: to=" + to);
        }
        try (Shutdown shutdown = Shutdown.graceful(SHUTDOWN_GRACE);
                Client client = cluster.connect()) {
            shutdown.hold();
            Resend resend = new Resend(client, name, new ResendOptions(to, keeps, max));
            try {
                resend.run(shutdown::isRequested);
            } finally {
                out().println(resend.summary());
            }
        }
    }
}
