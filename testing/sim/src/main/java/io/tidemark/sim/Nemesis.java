package io.tidemark.sim;

import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Injects the planned faults on schedule, and heals them at the end of the run. */
final class Nemesis {
    private final SimCluster cluster;
    private final long seed;
    private final ProcessFaults processes;
    private final Map<Fault.Family, FaultFamily> families = new EnumMap<>(Fault.Family.class);
    private final Set<Fault.Kind> done = EnumSet.noneOf(Fault.Kind.class);
    private boolean healed;

    Nemesis(SimCluster cluster, long seed) {
        this.cluster = cluster;
        this.seed = seed;
        this.processes = new ProcessFaults(cluster, this);
        families.put(Fault.Family.PROCESS, processes);
        families.put(Fault.Family.DIRECTORY, new DirectoryFaults(cluster, this, processes));
        families.put(Fault.Family.NETWORK, new NetworkFaults(cluster, this));
        families.put(Fault.Family.DISK, new DiskFaults(cluster, this));
        families.put(Fault.Family.COORDINATION, new CoordinationFaults(cluster, this));
        families.put(Fault.Family.CLIENT, new ClientFaults(cluster, this));
        families.put(Fault.Family.STORE, new StoreFaults(cluster, this));
        families.put(Fault.Family.RESTORE, new RestoreFaults(cluster, this));
        families.put(Fault.Family.ADMIN, new AdminFaults(cluster));
        families.put(Fault.Family.LIVE_MOVE, new LiveMoveFaults(cluster, this));
    }

    long seed() {
        return seed;
    }

    /** Returns the kinds of faults that took effect. */
    Set<Fault.Kind> done() {
        return done;
    }

    boolean isHealed() {
        return healed;
    }

    void plan(List<Fault> faults) {
        long startNs = cluster.world().scheduler().nowNs();
        for (Fault fault : faults) {
            cluster.world().scheduler().at(startNs + fault.atNs(), () -> inject(fault));
        }
    }

    void inject(Fault fault) {
        if (healed) {
            return;
        }
        cluster.world().trace().line("FAULT " + fault);
        FaultFamily family = families.get(fault.kind().family());
        if (family == null) {
            throw new IllegalStateException("no such family of faults: kind=" + fault.kind());
        }
        boolean happened = family.inject(fault, cluster.broker(fault.broker()));
        // Admin requests do not count towards a run's fault coverage.
        if (happened && fault.kind().family() != Fault.Family.ADMIN) {
            done.add(fault.kind());
        }
    }

    /** Returns whether every partition keeps an intact ISR member if this broker loses data. */
    boolean leavesIntactMember(SimBroker broker) {
        return leavesIntactMember(broker, cluster.oracle().models().values());
    }

    boolean leavesIntactMember(SimBroker broker, Collection<PartitionModel> partitions) {
        for (PartitionModel model : partitions) {
            SeenRecord record = model.record;
            if (record == null) {
                return false;
            }
            boolean kept = false;
            for (SeenRecord.Member member : record.isr()) {
                Mirror mirror = cluster.oracle().mirror(member.broker(), model.partition);
                SeenBroker process = cluster.oracle().lastIncarnation(member.broker());
                boolean electable = process != null && member.incarnation() >= process.keptSince(record);
                boolean hasAll = !mirror.threatened
                        && !mirror.mayLackUnflushed
                        && mirror.rotten == null
                        && !cluster.oracle().isReplaced(member)
                        && (record.fsynced() || !mirror.lost);
                kept |= member.broker() != broker.id && electable && hasAll;
            }
            if (record.assignment().contains(broker.id) && !kept) {
                return false;
            }
        }
        return true;
    }

    /** Schedules the end of a fault. Skipped if everything has been healed by then. */
    void later(long delayNs, Runnable undo) {
        cluster.world().scheduler().after(delayNs, () -> {
            if (!healed) {
                undo.run();
            }
        });
    }

    void reached(String state) {
        cluster.oracle().sometimes().reached(state);
    }

    /** See {@link LastCopies#repair}. */
    boolean repairLastCopies() {
        return new LastCopies(cluster, processes).repair();
    }

    /** Ends all faults, starts every broker and disables further faults. */
    void heal() {
        healed = true;
        cluster.world().trace().line("HEAL");
        cluster.network().healAll();
        for (MoveCommand command : cluster.commands()) {
            command.links.healAll();
            if (!command.isDead()) {
                command.resume();
            }
        }
        for (SimBroker broker : cluster.brokers()) {
            broker.machine.slowness = 1;
            broker.machine.rateClock(1, cluster.world().scheduler().nowNs());
            DiskFaults.heal(broker.disk());
            SimBroker.BrokerProcess process = broker.process();
            boolean stuck = cluster.oracle().failures().failedBrokers().containsKey(broker.id)
                    || broker.hasFailed()
                    || broker.isClosing();
            if (process != null && (stuck || cluster.oracle().isCorrupt(broker))) {
                processes.kill(broker);
                process = null;
            }
            if (process == null) {
                processes.startWhenFree(broker);
            } else {
                process.resume();
                process.links.healAll();
            }
        }
    }
}
