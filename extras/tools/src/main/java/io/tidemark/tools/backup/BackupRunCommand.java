package io.tidemark.tools.backup;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.TidemarkException;
import io.tidemark.log.WriterFencedException;
import io.tidemark.text.LogText;
import io.tidemark.tools.cli.ClusterOptions;
import io.tidemark.tools.cli.UnitOptions;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.Shutdown;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark backup run}: backs up a cluster continuously, or once. */
@Command(
        name = "run",
        description = {
            "Backs up the topics and the groups' offsets of a running cluster, until it is stopped.",
            "Continues the cluster's backup at the location, and takes it over from any other writer. Prints a line "
                    + "for each restore point. After the first, it outlasts failures of the store and the cluster, "
                    + "and logs a warning for them. If a new cluster replaces a lost one, it continues with the new "
                    + "one. On SIGTERM it makes a last point, if that takes at most 5 seconds.",
            "With --once, exit code 1 when the backup lacks something that was committed before the command began."
        })
final class BackupRunCommand extends LocationCommand {
    /** Covers the close of the backup and of the client. */
    private static final Duration SHUTDOWN_GRACE = Duration.ofSeconds(20);

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Option(names = "--once", description = "Bring the backup up to date, print its state and exit.")
    private boolean once;

    @Option(
            names = "--interval",
            paramLabel = "SECONDS",
            converter = UnitOptions.Seconds.class,
            description = "The time between restore points, such as 30 or 5m (default: 1m). With --once, how long to "
                    + "wait for a partition that makes no progress.")
    private @Nullable Double intervalSeconds;

    @Option(
            names = "--keep",
            paramLabel = "DURATION",
            converter = UnitOptions.WithUnit.class,
            description = "How long to keep restore points, such as 12h or 30d (default: the value that the backup "
                    + "has stored, or 7d for a new one).")
    private @Nullable Duration keep;

    @Option(
            names = "--exclude",
            paramLabel = "REGEX",
            description = "Leave out the topics whose whole name matches. May be repeated.")
    private List<String> excluded = new ArrayList<>();

    @Option(
            names = "--work-dir",
            paramLabel = "DIR",
            description = "Where up to 256 MiB of records wait for their upload (default: the temporary directory).")
    private @Nullable Path workDirectory;

    @Option(
            names = "--full",
            description = "Begin with a new copy of every partition, so that later restore points need none of the "
                    + "present objects.")
    private boolean full;

    @Override
    public Integer call() throws InterruptedException {
        Instant start = Machine.now();
        Backup.Builder single = checked(() -> builder(full));
        // A signal lets the writer give up its lease and delete its local files.
        try (Shutdown shutdown = Shutdown.interrupting(SHUTDOWN_GRACE)) {
            try {
                if (once) {
                    try (Client client = cluster.connect()) {
                        report(withProgress(single).runOnce(client), start);
                    }
                } else {
                    for (boolean copiesAgain = full; !shutdown.isRequested(); copiesAgain = false) {
                        runUntilStoppedOrReplaced(copiesAgain, shutdown);
                    }
                }
            } catch (InterruptedException | RuntimeException e) {
                if (!shutdown.isRequested()) {
                    throw e;
                }
            }
        }
        return 0;
    }

    private Backup.Builder withProgress(Backup.Builder builder) {
        return builder.onProgress(new ProgressLines(err(), "copied"));
    }

    private Backup.Builder builder(boolean copiesAgain) {
        Backup.Builder builder = Backup.builder(location());
        if (intervalSeconds != null) {
            builder.interval(Duration.ofMillis(Math.round(intervalSeconds * 1000)));
        }
        if (keep != null) {
            builder.keep(keep);
        }
        if (workDirectory != null) {
            builder.workDirectory(workDirectory);
        }
        excluded.forEach(builder::exclude);
        return copiesAgain ? builder.copyAgain() : builder;
    }

    private void report(BackupDescription backup, Instant start) {
        print(json -> BackupJson.write(json, backup), rows -> rows.addBackup(backup));
        Instant complete = backup.completeUpTo();
        if (complete == null || complete.isBefore(start)) {
            throw new CommandFailure("the new restore point is incomplete" + Rows.firstBehind(backup)
                    + "; it has everything else, so remove the cause and run this again");
        }
    }

    /**
     * Makes the first point on this thread, because a started backup only warns of a wrong location, a full store or
     * missing rights. Returns the builder of the backup that follows. That disregards the lease, which a signal or a
     * failure of the store can keep this run from removing.
     */
    private Backup.Builder runFirst(Client client, boolean copiesAgain) throws InterruptedException {
        try {
            var unused = withProgress(printing(copiesAgain)).runOnce(client);
            return printing(false).takeOver();
        } catch (BackupException e) {
            if (!(e.getCause() instanceof WriterFencedException)) {
                throw e;
            }
            err().println("another writer has taken the backup over; this one continues when that one stops");
            return printing(copiesAgain);
        } catch (TidemarkException e) {
            if (!e.retriable() || e instanceof ClientClosedException) {
                throw e;
            }
            err().println("the backup has failed, and tries again: "
                    + LogText.escapeWhole(String.valueOf(e.getMessage())));
            return printing(copiesAgain).takeOver();
        }
    }

    /** A client stays bound to its cluster, so each cluster gets a new one. */
    private void runUntilStoppedOrReplaced(boolean copiesAgain, Shutdown shutdown) throws InterruptedException {
        try (Client client = cluster.connect();
                ClusterWatch watch = new ClusterWatch(cluster, client)) {
            Backup backup = start(client, copiesAgain, shutdown);
            try (backup) {
                if (!shutdown.isRequested()) {
                    watch.awaitReplacement();
                    err().println("the cluster does not reply, and another has taken its place; the backup continues"
                            + " with that one: formerCluster=" + watch.clusterId());
                }
            }
        }
    }

    private Backup start(Client client, boolean copiesAgain, Shutdown shutdown) throws InterruptedException {
        try {
            return runFirst(client, copiesAgain).start(client);
        } catch (InterruptedException | RuntimeException e) {
            if (!shutdown.isRequested()) {
                throw e;
            }
            // A signal during the first run leads to a last point too.
            var unused = Thread.interrupted();
            return printing(false).takeOver().start(client);
        }
    }

    private Backup.Builder printing(boolean copiesAgain) {
        return builder(copiesAgain)
                .onPoint(backup -> print(json -> BackupJson.write(json, backup), rows -> rows.addPoint(backup)));
    }
}
