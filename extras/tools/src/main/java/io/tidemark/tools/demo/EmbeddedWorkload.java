package io.tidemark.tools.demo;

import io.tidemark.client.Client;
import io.tidemark.tools.system.CommandFailure;
import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.SharedFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The workload of {@code --embedded}: directs the {@link HostApplication} in each broker's process. */
final class EmbeddedWorkload implements Workload {
    private static final long POLL_INTERVAL_NS = 200_000;
    private static final Duration LATENCY_TIMEOUT = Duration.ofMinutes(10);

    private final Cluster cluster;
    private final SendLedger ledger;
    private final ProgressPrinter printer;
    private final List<HostTracker> hosts = new ArrayList<>();
    private final List<DemoResult.Embedded> killedResults = new ArrayList<>();
    private Optional<Kill> executedKill = Optional.empty();
    private int allowed;

    /** Creates the hosts' files; the cluster must be started afterwards. */
    EmbeddedWorkload(Path runDirectory, Cluster cluster, DemoInput input, SendLedger ledger, ProgressPrinter printer) {
        this.cluster = cluster;
        this.ledger = ledger;
        this.printer = printer;
        // The hosts read a copy, because the input may be a pipe or a file that is still growing.
        SharedFiles.create(inputFile(runDirectory), input.usedLines(ledger.total()));
        for (int broker : cluster.brokers()) {
            hosts.add(new HostTracker(HostChannel.create(runDirectory, broker), ledger, broker - 1));
        }
    }

    static Path inputFile(Path runDirectory) {
        return runDirectory.resolve("hosts").resolve("input");
    }

    /** Returns the command of a host process, without its broker's options. */
    static List<String> subcommand(Path runDirectory, String runId, DemoOptions options) {
        return List.of(
                "demo-host",
                "--run-directory=" + runDirectory,
                "--run-id=" + runId,
                "--record-size=" + options.recordSize(),
                "--hosts=" + options.brokers());
    }

    @Override
    public void sendUpTo(Client client, int limit) {
        allow(limit);
        pollUntil(() -> true, cluster::diagnostics);
    }

    @Override
    public void sendAll(Client client, Supplier<Optional<Kill>> planKill, Supplier<String> diagnostics) {
        planKill.get().ifPresent(planned -> sendUntilKilled(planned, diagnostics));
        allow(ledger.total());
        pollUntil(() -> isComplete(ledger.total()), diagnostics);
    }

    /**
     * Hosts run at different speeds. Two limits ensure that each has acknowledged records before the kill, and records
     * left to send after it.
     */
    private void sendUntilKilled(Kill kill, Supplier<String> diagnostics) {
        int warmUp = Math.max(allowed, ledger.total() / 16);
        int limit = ledger.total() - ledger.total() / 8;
        allow(warmUp);
        pollUntil(() -> isComplete(warmUp), diagnostics);
        allow(limit);
        pollUntil(() -> isComplete(limit) || attempt(kill), diagnostics);
        if (executedKill.isPresent()) {
            allow(ledger.total());
            pollUntil(() -> kill.victims().stream().noneMatch(cluster::isAlive), diagnostics);
            kill.victims().forEach(broker -> killedResults.add(host(broker).onKilled()));
            kill.recovery().start();
        }
    }

    private boolean attempt(Kill kill) {
        if (kill.victims().stream().map(this::host).anyMatch(HostTracker::isSendingSecondHalf)
                && kill.attempt().getAsBoolean()) {
            executedKill = Optional.of(kill);
        }
        return executedKill.isPresent();
    }

    private void allow(int limit) {
        allowed = Math.max(allowed, limit);
        hosts.forEach(host -> host.channel().allow(allowed));
    }

    private boolean isComplete(int records) {
        return ledger.sent() == records && ledger.inFlight() == 0;
    }

    private void pollUntil(BooleanSupplier condition, Supplier<String> diagnostics) {
        long lastProgressNs = Machine.nanoTime();
        do {
            requireRunningHosts();
            Machine.park(POLL_INTERVAL_NS);
            int before = ledger.acknowledged();
            hosts.forEach(HostTracker::poll);
            if (ledger.acknowledged() > before) {
                lastProgressNs = Machine.nanoTime();
                printer.progress("acknowledged", ledger.acknowledged(), ledger.total());
            } else if (Machine.nanoTime() - lastProgressNs > ACKNOWLEDGE_TIMEOUT.toNanos()) {
                throw new CommandFailure("no host reported an acknowledgement: timeout="
                        + ACKNOWLEDGE_TIMEOUT.toSeconds() + "s, sent=" + ledger.sent() + ", acked="
                        + ledger.acknowledged() + ", firstFailure=" + ledger.firstFailure() + "; " + diagnostics.get());
            }
        } while (!condition.getAsBoolean());
    }

    /** Fails at once if a host has exited by itself or could not be restarted. */
    private void requireRunningHosts() {
        List<Integer> restarting = List.of();
        if (executedKill.isPresent()) {
            Kill kill = executedKill.get();
            if (kill.recovery().isDone()) {
                kill.recovery().await(Duration.ZERO); // Throws if the recovery failed.
            } else {
                restarting = kill.victims();
            }
        }
        for (int broker : cluster.brokers()) {
            if (!cluster.isAlive(broker) && !restarting.contains(broker)) {
                throw new CommandFailure("a host exited unexpectedly: broker=" + broker + "; " + cluster.diagnostics());
            }
        }
    }

    @Override
    public Optional<DemoResult.Embedded> embeddedResult(Client client) {
        long local = killedResults.stream()
                .mapToLong(DemoResult.Embedded::localRecords)
                .sum();
        for (int broker : cluster.brokers()) {
            local += client.admin().brokerCounters(broker).getOrDefault(HostApplication.LOCAL_RECORDS_COUNTER, 0L);
        }
        return Optional.of(new DemoResult.Embedded(
                local,
                killedResults.stream()
                        .mapToInt(DemoResult.Embedded::acknowledgedToKilled)
                        .sum(),
                killedResults.stream().mapToInt(DemoResult.Embedded::inDoubt).sum()));
    }

    /** Measures in the leader's host, and thus on the local path. */
    @Override
    public CommitLatency measureLatency(Client client) {
        int[] leader = new int[1];
        Machine.await(
                "a leader of " + DemoRun.LATENCY_TOPIC,
                ACKNOWLEDGE_TIMEOUT,
                () -> {
                    leader[0] = client.admin()
                            .describeTopic(DemoRun.LATENCY_TOPIC)
                            .partitions()
                            .get(0)
                            .leader();
                    return leader[0] > 0;
                },
                cluster::diagnostics);
        HostChannel channel = host(leader[0]).channel();
        channel.requestLatency();
        Machine.await(
                "the commit latency of host " + leader[0],
                LATENCY_TIMEOUT,
                () -> {
                    requireRunningHosts();
                    return channel.latency().isPresent();
                },
                cluster::diagnostics);
        return channel.latency().orElseThrow();
    }

    private HostTracker host(int broker) {
        return hosts.get(broker - 1);
    }
}
