package io.tidemark.tools.admin;

import io.tidemark.client.Admin;
import io.tidemark.client.BrokerDescription;
import io.tidemark.client.Client;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.PartitionOutcome;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.internal.admin.ClientAdmin;
import io.tidemark.client.internal.admin.ClusterReport;
import io.tidemark.client.internal.admin.OlderRecords;
import io.tidemark.tools.cli.ClientCommand;
import io.tidemark.tools.system.Machine;
import io.tidemark.wire.ErrorCode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic elect-preferred}. */
@Command(
        name = "elect-preferred",
        description = "Elects the preferred leaders that are live and in sync. Exits with 1 if one is not eligible. A"
                + " leader that has older records than the preferred one stays, and the command lists those records.")
final class TopicElectPreferredCommand extends ClientCommand implements Callable<Integer> {
    /** A leader stores within about a second that it no longer has older records. */
    private static final long RELEASE_WAIT_NS = TimeUnit.SECONDS.toNanos(10);

    private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(200);

    @Parameters(paramLabel = "TOPIC", arity = "0..*", description = "The topics (default: all).")
    private List<String> topics = List.of();

    @Option(
            names = "--delete-older-records",
            description = "Permanently delete the listed records from all replicas, so that the preferred leaders can"
                    + " lead. Run the command without this option first, to see the list.")
    private boolean deletesOlderRecords;

    private boolean hasFailedDeletion;

    @Override
    public Integer call() {
        try (Client client = cluster.connect()) {
            ClientAdmin admin = (ClientAdmin) client.admin();
            Set<String> deleted = deletesOlderRecords ? deleteOlderRecords(admin) : Set.of();
            List<PartitionOutcome> outcomes = elect(admin, deleted);
            List<PartitionOutcome> kept = kept(admin, outcomes);
            if (!kept.isEmpty()) {
                listOlderRecords(admin, Set.of());
                kept.forEach(outcome -> err().println(outcome.message()));
            }
            return Math.max(ReassignPrinter.outcomes(terminal(), "elected", outcomes), hasFailedDeletion ? 1 : 0);
        }
    }

    /** Returns the names of the partitions. A broker reports a limited number at a time, so this takes rounds. */
    private Set<String> deleteOlderRecords(ClientAdmin admin) {
        Set<String> tried = new HashSet<>();
        Set<String> deleted = new HashSet<>();
        for (List<OlderRecords> round = listOlderRecords(admin, tried);
                !round.isEmpty();
                round = listOlderRecords(admin, tried)) {
            for (OlderRecords older : round) {
                tried.add(older.name());
                try {
                    long start = admin.deleteRecords(older.topic(), older.partition(), older.toOffset());
                    out().println("deleted records " + place(older) + " logStartOffset=" + start);
                    deleted.add(older.name());
                } catch (TidemarkException e) {
                    err().println(e.getMessage());
                    hasFailedDeletion = true;
                }
            }
        }
        return deleted;
    }

    private List<OlderRecords> listOlderRecords(ClientAdmin admin, Set<String> except) {
        List<OlderRecords> all = new ArrayList<>();
        for (BrokerDescription broker : admin.describeCluster().brokers()) {
            try {
                Map<String, Long> counters = admin.describeBroker(broker.id()).counters();
                all.addAll(OlderRecords.of(broker.id(), counters));
            } catch (TidemarkException e) {
                err().println(e.getMessage());
            }
        }
        all.removeIf(older -> except.contains(older.name()) || !(topics.isEmpty() || topics.contains(older.topic())));
        all.forEach(older -> out().println("older records " + place(older) + " fromOffset=" + older.fromOffset()
                + " toOffset=" + older.toOffset() + " preferred=" + older.preferred()));
        return all;
    }

    /** Repeats the election while a leader stays for records that have just been deleted. */
    private List<PartitionOutcome> elect(Admin admin, Set<String> deleted) {
        long startNs = Machine.nanoTime();
        Map<String, PartitionOutcome> outcomes = new LinkedHashMap<>();
        while (true) {
            List<PartitionOutcome> round = admin.electPreferred(topics);
            if (deleted.isEmpty()) {
                return round;
            }
            outcomes.values().removeIf(earlier -> !earlier.isChanged());
            round.forEach(outcome -> outcomes.putIfAbsent(name(outcome), outcome));
            List<PartitionOutcome> all = List.copyOf(outcomes.values());
            if (Machine.nanoTime() - startNs > RELEASE_WAIT_NS
                    || kept(admin, all).stream().noneMatch(outcome -> deleted.contains(name(outcome)))) {
                return all;
            }
            Machine.park(POLL_INTERVAL_NS);
        }
    }

    /** Returns the outcomes that changed nothing although another broker than the preferred one leads. */
    private List<PartitionOutcome> kept(Admin admin, List<PartitionOutcome> outcomes) {
        List<PartitionOutcome> unchanged = outcomes.stream()
                .filter(outcome -> outcome.code() == ErrorCode.NO_CHANGE)
                .toList();
        if (unchanged.isEmpty()) {
            return unchanged;
        }
        Set<String> away = new HashSet<>();
        for (TopicDescription topic : ClusterReport.allTopics(admin)) {
            for (PartitionDescription partition : topic.partitions()) {
                if (partition.leader() != partition.assignment().get(0)) {
                    away.add(topic.name() + "-" + partition.partition());
                }
            }
        }
        return unchanged.stream()
                .filter(outcome -> away.contains(name(outcome)))
                .toList();
    }

    private static String name(PartitionOutcome outcome) {
        return outcome.topic() + "-" + outcome.partition();
    }

    private static String place(OlderRecords older) {
        return "topic=" + older.topic() + " partition=" + older.partition();
    }
}
