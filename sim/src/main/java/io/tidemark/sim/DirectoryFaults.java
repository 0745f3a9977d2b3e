package io.tidemark.sim;

import java.nio.file.Path;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Processes that are killed, and find something else than they left when they start again. */
final class DirectoryFaults implements FaultFamily {
    private static final long AGE_NS = 1_000_000_000L;

    private final SimCluster cluster;
    private final Nemesis nemesis;
    private final ProcessFaults processes;

    DirectoryFaults(SimCluster cluster, Nemesis nemesis, ProcessFaults processes) {
        this.cluster = cluster;
        this.nemesis = nemesis;
        this.processes = processes;
    }

    @Override
    public boolean strike(Fault fault, SimBroker broker) {
        if (!broker.isRunning()) {
            return false;
        }
        return switch (fault.kind()) {
            case CHANGE_ADDRESS -> changeAddress(fault);
            case DAMAGE_FILES -> damageFiles(fault, broker);
            case EMPTY_DISK -> replace(fault, broker, null);
            case ROLL_BACK_STORE -> {
                StoreBackup backup = StoreBackup.of(cluster);
                nemesis.later(fault.durationNs(), () -> startOn(backup, broker));
                yield true;
            }
            case FOREIGN_FOLDER -> {
                processes.kill(broker);
                broker.rejectAs(fault.other());
                nemesis.reached("folder of another broker refused");
                processes.restartLater(broker, fault.durationNs());
                yield true;
            }
            default -> {
                Path copy = broker.backUp();
                SeenBroker life = cluster.oracle().lastIncarnation(broker.id);
                long incarnation = life == null ? 0 : life.incarnation();
                nemesis.later(fault.durationNs() + AGE_NS, () -> bringBack(fault, broker, copy, incarnation));
                yield true;
            }
        };
    }

    /** One broker only moves, so that clients which know old addresses find the cluster by the others. */
    private boolean changeAddress(Fault fault) {
        SimBroker broker = cluster.broker(1);
        if (!broker.isRunning()) {
            return false;
        }
        processes.kill(broker);
        broker.changeAddress();
        nemesis.reached("broker started at another address");
        processes.restartLater(broker, fault.durationNs());
        return true;
    }

    private boolean damageFiles(Fault fault, SimBroker broker) {
        processes.kill(broker);
        if (broker.damageFiles(new SplittableRandom(fault.atNs())) > 0) {
            nemesis.reached("derived files damaged");
        }
        processes.restartLater(broker, fault.durationNs());
        return true;
    }

    /** A copy counts as old when another life has begun since; one of the present life looks like a crash. */
    private void bringBack(Fault fault, SimBroker broker, Path copy, long incarnation) {
        SeenBroker life = cluster.oracle().lastIncarnation(broker.id);
        if (life != null && life.incarnation() > incarnation) {
            replace(fault, broker, copy);
            return;
        }
        if (broker.isRunning()) {
            processes.kill(broker);
            processes.restartLater(broker, 0);
        }
        nemesis.later(AGE_NS, () -> bringBack(fault, broker, copy, incarnation));
    }

    /** The next life has an older copy of the folder, or nothing. */
    private boolean replace(Fault fault, SimBroker broker, @Nullable Path copy) {
        if (!broker.isRunning() || !nemesis.leavesIntactMember(broker)) {
            return false;
        }
        processes.kill(broker);
        cluster.oracle().onDirectoryReplaced(broker);
        if (copy == null) {
            broker.wipe();
            nemesis.reached("disk replaced by an empty one");
        } else {
            broker.restore(copy);
            nemesis.reached("folder replaced by an older copy");
        }
        processes.restartLater(broker, fault.durationNs());
        return true;
    }

    /** Once the broker's disk is ahead of the backup, restarts it on the backup, and later on the current store. */
    private void startOn(StoreBackup backup, SimBroker broker) {
        SimBroker.BrokerProcess before = broker.life();
        if (before == null
                || before.broker.store().life().metadataCheckpoint().sequence() <= backup.checkpointOf(broker)) {
            nemesis.later(AGE_NS, () -> startOn(backup, broker));
            return;
        }
        processes.kill(broker);
        processes.startWhenFree(broker);
        SimBroker.BrokerProcess life = broker.life();
        if (life != null) {
            life.coordination.rollBackTo(backup.entries());
            cluster.world().scheduler().after(AGE_NS, () -> {
                if (broker.life() == life) {
                    processes.kill(broker);
                    processes.startWhenFree(broker);
                }
            });
        }
    }
}
