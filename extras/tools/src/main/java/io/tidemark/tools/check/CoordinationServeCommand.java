package io.tidemark.tools.check;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.Coordinations;
import io.tidemark.tools.cli.ServiceOptions;
import io.tidemark.tools.cli.Subcommand;
import io.tidemark.tools.system.Shutdown;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code tidemark coordination serve} command. */
@Command(
        name = "serve",
        description = "Runs a member of an embedded ZooKeeper without its broker, for example to restore metadata.")
final class CoordinationServeCommand extends Subcommand implements Callable<Integer> {
    private static final Duration GRACE = Duration.ofSeconds(20);

    /** The brokers' default. */
    private static final Duration SESSION_TTL = Duration.ofSeconds(6);

    @Parameters(paramLabel = "URI", description = "The brokers' zk+embedded:// URI.")
    private String uri = "";

    @Option(names = "--id", paramLabel = "ID", required = true, description = "The broker id of this member.")
    private int id;

    @Option(names = "--data", paramLabel = "DIR", required = true, description = "That broker's data directory.")
    private Path data = Path.of("");

    @Option(
            names = "--force-new-ensemble",
            description =
                    "After the loss of a majority: makes this member the only one. Writes that it lacks are lost.")
    private boolean forceNewEnsemble;

    @Mixin
    private ServiceOptions security = new ServiceOptions();

    @Override
    public Integer call() throws InterruptedException, IOException {
        Optional<String> clusterId = clusterOfBroker();
        CompletableFuture<CoordinationException> failure = new CompletableFuture<>();
        CoordinationServer.Config config = new CoordinationServer.Config(
                id,
                data.resolve("coordination"),
                security.forMembers(err()),
                SESSION_TTL,
                "tidemark-member",
                failure::complete,
                () -> clusterId);
        if (forceNewEnsemble) {
            Coordinations.forceNewEnsemble(uri, config);
            err().println("member " + id + " is now the only one. Run tidemark metadata rebuild before you start a"
                    + " broker, and add the others with tidemark coordination members add");
            err().flush();
        }
        try (Shutdown shutdown = Shutdown.graceful(GRACE);
                CoordinationServer member = Coordinations.serve(uri, config)
                        .orElseThrow(() -> usageError("only a zk+embedded:// URI has members to run"))) {
            shutdown.hold();
            var unused = failure.thenRun(shutdown::request);
            member.joined().thenRun(() -> {
                out().println("ready member=" + id);
                out().flush();
            });
            shutdown.awaitRequest();
            if (failure.isDone()) {
                throw failure.join();
            }
        }
        return 0;
    }

    /** Returns the cluster that the data directory is bound to, and rejects the directory of another broker. */
    private Optional<String> clusterOfBroker() throws IOException {
        Properties meta = new Properties();
        File file = data.resolve("meta.properties").toFile();
        if (file.exists()) {
            try (InputStream input = new FileInputStream(file)) {
                meta.load(input);
            }
        }
        String owner = meta.getProperty("node.id", Integer.toString(id));
        if (!owner.equals(Integer.toString(id))) {
            throw new CoordinationException("the data directory belongs to another broker: data=" + data
                    + ", directoryBrokerId=" + owner + ", id=" + id + "; correct --id or --data");
        }
        return Optional.ofNullable(meta.getProperty("cluster.id"));
    }
}
