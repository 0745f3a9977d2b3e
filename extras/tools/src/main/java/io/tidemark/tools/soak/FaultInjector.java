package io.tidemark.tools.soak;

import io.tidemark.client.Admin;
import io.tidemark.client.MoveOptions;
import io.tidemark.client.TidemarkException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.migration.MigrationException;
import io.tidemark.tools.cluster.Ensemble;
import io.tidemark.tools.cluster.Server;
import io.tidemark.tools.system.Directories;
import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.MemoryDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Applies faults to the running cluster. */
record FaultInjector(
        SoakCluster cluster,
        Network network,
        Recovery recovery,
        Overload overload,
        SoakReport report,
        @Nullable MemoryDisk disk) {
    boolean supports(Fault fault) {
        return switch (fault.kind()) {
            case FULL_DISK -> disk != null;
            case MOVE -> cluster.service().hasMoves();
            default -> true;
        };
    }

    /** Runs before a round. Backs up a stopped host for a restore, and lets it run on so that the copy is outdated. */
    void prepare(Fault fault) {
        if (fault.kind() == Fault.Kind.RESTORE || fault.kind() == Fault.Kind.RESTORE_MEMBER) {
            int id = fault.target();
            cluster.broker(id).terminate();
            replaceByCopy(cluster.backupDirectory(), lostBy(fault));
            cluster.restart(id);
            recovery.await();
        }
    }

    /** Returns when the fault has ended and the processes that it stopped are running again. */
    void inject(Fault fault) {
        int target = fault.target();
        switch (fault.kind()) {
            case KILL, WIPE, RESTORE, RESTORE_MEMBER, EMPTY_MEMBER, REPLACE_MEMBER -> killAndRestart(fault);
            case KILL_MEMBER -> {
                Ensemble ensemble = stores().current();
                int member = Math.min(target, ensemble.size());
                ensemble.member(member).kill();
                Machine.delay(fault.duration());
                ensemble.member(member).start();
                ensemble.awaitServing(member);
            }
            case PAUSE -> hold(fault, cluster.broker(target).process().pause()::close);
            case PAUSE_MEMBER -> {
                Ensemble ensemble = stores().current();
                int member = Math.min(target, ensemble.size());
                hold(fault, ensemble.member(member).process().pause()::close);
                ensemble.awaitServing(member);
            }
            case FULL_DISK -> {
                MemoryDisk mounted = Objects.requireNonNull(disk);
                mounted.fill();
                hold(fault, mounted::free);
            }
            case ISOLATE ->
                hold(fault, network.cut(target, Network.CLIENTS, Network.COORDINATION, 1, 2, 3, SoakCluster.SPARE));
            case CUT_COORDINATION -> hold(fault, network.cut(target, Network.COORDINATION));
            case CUT -> hold(fault, network.cut(target, fault.peer()));
            case ONE_WAY -> hold(fault, network.cutOneWay(target, fault.peer()));
            case OVERLOAD -> overload.burst(fault.duration());
            case MOVE -> repeat("the move", stores()::move);
            case DRAIN -> drainAndRefill(target);
            case ROLLING_RESTART -> {
                for (int id = target; id <= FaultPlan.NODES; id++) {
                    cluster.broker(id).terminate();
                    cluster.restart(id);
                    recovery.await();
                }
            }
        }
    }

    private void killAndRestart(Fault fault) {
        int id = fault.target();
        cluster.broker(id).kill();
        switch (fault.kind()) {
            case WIPE -> {
                Directories.delete(lostBy(fault));
                cluster.awaitDeregistered(id);
            }
            case RESTORE, RESTORE_MEMBER -> replaceByCopy(lostBy(fault), cluster.backupDirectory());
            case EMPTY_MEMBER, REPLACE_MEMBER -> Directories.delete(lostBy(fault));
            default -> {}
        }
        Machine.delay(fault.duration());
        if (fault.kind() == Fault.Kind.REPLACE_MEMBER) {
            EmbeddedMembers members = (EmbeddedMembers) cluster.service();
            members.readdress(id);
            cluster.start(id);
            repeat("the replacement", () -> members.replace(id));
            cluster.broker(id).awaitReady(Server.TIMEOUT);
        } else {
            cluster.restart(id);
        }
    }

    private Path lostBy(Fault fault) {
        Path data = cluster.dataDirectory(fault.target());
        return fault.kind() == Fault.Kind.WIPE || fault.kind() == Fault.Kind.RESTORE
                ? data
                : data.resolve("coordination/zookeeper");
    }

    private static void replaceByCopy(Path target, Path source) {
        Directories.delete(target);
        Directories.copySparse(source, target);
    }

    private SoakStores stores() {
        return (SoakStores) cluster.service();
    }

    /** Moves a broker's replicas to the spare one and back. The spare starts with an empty directory each time. */
    private void drainAndRefill(int broker) {
        Admin admin = recovery.admin();
        int spare = SoakCluster.SPARE;
        cluster.restart(spare);
        repeat("the drain", () -> admin.drainBrokers(List.of(broker), MoveOptions.defaults()));
        repeat("the end of the drain", () -> admin.cancelDrain(broker));
        repeat("the drain of the spare", () -> admin.drainBrokers(List.of(spare), MoveOptions.defaults()));
        cluster.broker(spare).terminate();
        Directories.delete(cluster.dataDirectory(spare));
        cluster.awaitDeregistered(spare);
    }

    /** The round's other fault can fail an operation. As an operator would, this runs it again. */
    private void repeat(String what, Runnable operation) {
        Machine.await(
                what,
                Server.TIMEOUT,
                () -> {
                    try {
                        operation.run();
                        return true;
                    } catch (MigrationException
                            | CoordinationException
                            | TidemarkException
                            | IllegalArgumentException failed) {
                        report.progress("  " + what + " failed and is repeated: " + failed.getMessage());
                        Machine.delay(Duration.ofSeconds(1));
                        return false;
                    }
                },
                () -> "");
    }

    private static void hold(Fault fault, Runnable revert) {
        try {
            Machine.delay(fault.duration());
        } finally {
            revert.run();
        }
    }
}
