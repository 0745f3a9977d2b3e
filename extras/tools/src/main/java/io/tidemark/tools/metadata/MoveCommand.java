package io.tidemark.tools.metadata;

import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.internal.StoreInUseException;
import io.tidemark.coordination.internal.UriLogin;
import io.tidemark.coordination.internal.support.LocalUri;
import io.tidemark.migration.MetadataMigration;
import io.tidemark.migration.MetadataSnapshot;
import io.tidemark.migration.MetadataStore;
import io.tidemark.migration.MigrationOptions;
import io.tidemark.tools.cli.Subcommand;
import io.tidemark.tools.cli.UnusedSecurity;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code tidemark metadata move}. */
@Command(
        name = "move",
        description = {
            "Moves the metadata of a cluster to another coordination store.",
            "With --live the brokers keep running; without it they must be stopped. If the command is interrupted,"
                    + " run it again."
        })
final class MoveCommand extends Subcommand implements Runnable {
    private final StoreOptions from = new StoreOptions("--from-", "--from");
    private final StoreOptions to = new StoreOptions("--to-", "--to").optional();

    @Option(
            names = "--live",
            description = "Move while the brokers run. They connect to --to as it is written. With --dry-run, each"
                    + " checks that it can.")
    private boolean isLive;

    @Option(names = "--abort", description = "End a live move that is not committed yet. Needs only --from.")
    private boolean isAbort;

    @Mixin
    private WriteOptions write = new WriteOptions();

    @Spec
    void addStoreOptions(CommandSpec spec) {
        from.addTo(spec);
        to.addTo(spec);
    }

    @Override
    public void run() {
        MigrationOptions options = write.toMigrationOptions(terminal());
        if (isAbort) {
            abort(options);
        } else if (!to.isGiven()) {
            throw usageError("Missing required option: '--to=URI'");
        } else if (isLive && isOpenInABroker()) {
            askBroker(options);
        } else {
            move(options);
        }
    }

    private boolean isOpenInABroker() {
        if (!from.uri().startsWith("local:")) {
            return false;
        }
        try {
            from.open().close();
            return false;
        } catch (StoreInUseException inUse) {
            return true;
        }
    }

    private void askBroker(MigrationOptions options) {
        if (UriLogin.of(to.uri()).credentials().isPresent()) {
            throw usageError(
                    "the broker receives --to through a file, so it must have no password; use --to-credentials-file");
        }
        new UnusedSecurity(err())
                .warn(from.given(), "a local: store has no credentials or TLS; use the --to-* options");
        terminal().err().println("asking the broker that has " + from.uri() + " open; its log shows the progress");
        new LocalMoveRequest(LocalUri.directory(Coordinations.parse(from.uri())))
                .send(to.uri(), to.settings(), options.dryRun());
        out().println(
                        options.dryRun()
                                ? "dry run: would move the metadata to " + to.uri()
                                : "moved the metadata; configure this broker and new ones with coordination="
                                        + to.uri());
    }

    private void move(MigrationOptions options) {
        try (MetadataStore source = from.open();
                MetadataStore target = to.open()) {
            MetadataSnapshot moved = isLive
                    ? MetadataMigration.moveLive(source, target, options)
                    : MetadataMigration.move(source, target, options);
            String next = isLive
                    ? "; before you remove the old store, configure brokers and clients with coordination="
                    : "; start the brokers with coordination=";
            out().println(
                            options.dryRun()
                                    ? "dry run: would move " + moved + " to " + target
                                    : "moved " + moved + next + target);
        }
    }

    private void abort(MigrationOptions options) {
        new UnusedSecurity(err()).warn(to.given(), "--abort connects only to --from; use the --from-* options");
        try (MetadataStore source = from.open()) {
            String done = options.dryRun() ? "dry run: would abort the move" : "aborted the move";
            out().println((MetadataMigration.abortLiveMove(source, options) ? done : "no move is in progress")
                    + "; the cluster uses " + source);
        }
    }
}
