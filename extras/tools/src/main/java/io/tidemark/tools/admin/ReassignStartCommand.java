package io.tidemark.tools.admin;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.PartitionMove;
import io.tidemark.client.PartitionOutcome;
import io.tidemark.client.internal.admin.ClientAdmin;
import io.tidemark.client.internal.admin.MoveTargets;
import io.tidemark.coordination.internal.support.TypedText;
import io.tidemark.metadata.AdminInboxJson;
import io.tidemark.metadata.MetadataFormatException;
import io.tidemark.text.LogText;
import io.tidemark.tools.cli.ClientCommand;
import io.tidemark.tools.cli.UnitOptions;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Directories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic reassign start}. */
@Command(
        name = "start",
        description = "Starts reassigning one partition or those in a plan. Replaces the target of a "
                + "reassignment in progress. A plan with an unknown topic, partition or broker, or with a duplicate,"
                + " changes nothing. Exits with 1 if the controller rejects a partition; the others still move.")
final class ReassignStartCommand extends ClientCommand implements Callable<Integer> {

    @Parameters(paramLabel = "TOPIC", arity = "0..1", description = "The topic, with --partition and --replicas.")
    private @Nullable String topic;

    @Option(names = "--plan", paramLabel = "FILE", description = "A plan printed by 'plan'.")
    private @Nullable Path plan;

    @Option(names = "--partition", paramLabel = "N", description = "The partition of TOPIC.")
    private int partition = -1;

    @Option(
            names = "--replicas",
            paramLabel = "ID",
            split = ",",
            description = "The target brokers, preferred leader first, such as 4,5,6.")
    private List<Integer> replicas = List.of();

    @Option(
            names = "--wait",
            paramLabel = "SECONDS",
            converter = UnitOptions.Seconds.class,
            description = "Wait up to this long, such as 600 or 10m, for the target replicas, and exit with 1 if they"
                    + " are not in place.")
    private double waitSeconds;

    @Option(
            names = "--throttle",
            paramLabel = "RATE",
            converter = ByteRate.class,
            description = "First set the replication throttle, which stays until cleared: " + ByteRate.SYNTAX + ".")
    private @Nullable Long throttle;

    @Override
    public Integer call() throws IOException {
        List<PartitionMove> moves = moves();
        if (moves.isEmpty()) {
            out().println("the plan has no partitions; nothing was changed");
            return 0;
        }
        try (Client client = cluster.connect()) {
            Admin admin = client.admin();
            PlanCheck.require(admin, moves);
            if (throttle != null) {
                admin.setReplicationThrottle(throttle);
                out().println("throttle=" + ByteRate.format(throttle)
                        + "; remove it afterwards with 'topic reassign throttle --clear'");
            }
            MoveTargets targets = new MoveTargets(
                    broker -> ((ClientAdmin) admin).describeBroker(broker).counters());
            ReassignWait wait = waitSeconds > 0 ? new ReassignWait(terminal(), admin, targets) : null;
            List<PartitionOutcome> outcomes = admin.reassign(moves);
            int exitCode = ReassignPrinter.outcomes(terminal(), "reassigning", outcomes);
            if (wait != null && !wait.await(moves, outcomes, waitSeconds)) {
                return 1;
            }
            return exitCode;
        }
    }

    private List<PartitionMove> moves() throws IOException {
        Path file = plan;
        if (file == null && topic != null && partition >= 0 && !replicas.isEmpty()) {
            return List.of(new PartitionMove(topic, partition, replicas));
        }
        if (file == null || topic != null || partition >= 0 || !replicas.isEmpty()) {
            throw usageError("specify --plan FILE, or TOPIC with --partition and --replicas");
        }
        AdminInboxJson content;
        try {
            String text = TypedText.decodeStrictly(Directories.bytes(file));
            content = AdminInboxJson.reassignments(file.toString(), text.getBytes(UTF_8));
        } catch (MetadataFormatException e) {
            throw new CommandFailure("the plan cannot be used: file=" + file + ": " + LogText.escape(e.problem()), e);
        } catch (IllegalArgumentException e) {
            throw new CommandFailure("the plan cannot be used: file=" + file + ": " + e.getMessage(), e);
        }
        List<String> problems = content.problems();
        if (!problems.isEmpty()) {
            throw new CommandFailure("the plan cannot be used: " + LogText.escape(problems.get(0))
                    + (problems.size() > 1 ? "; invalidEntries=" + problems.size() : ""));
        }
        return content.changes().targets().stream()
                .map(target -> new PartitionMove(target.topic(), target.partition(), target.brokers()))
                .toList();
    }
}
