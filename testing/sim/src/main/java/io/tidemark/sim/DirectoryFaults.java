package io.tidemark.sim;

import java.nio.file.Path;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Kills a broker and changes its data directory or address before it restarts. */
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
    public boolean inject(Fault fault, SimBroker broker) {
        if (!broker.isRunning()) {
            return false;
        }
        return switch (fault.kind()) {
            case CHANGE_ADDRESS -> changeAddress(fault);
            case CORRUPT_FILES -> corruptFiles(fault, broker);
            case EMPTY_DISK -> replace(fault, broker, null);
            case OLD_SNAPSHOT -> {
                if (cluster.oracle().hasRot(broker)) {
                    yield false;
                }
                Path snapshot = broker.backUp();
                nemesis.later(fault.durationNs() + AGE_NS, () -> restoreSnapshot(fault, broker, snapshot));
                yield true;
            }
            case FOREIGN_DIRECTORY -> {
                processes.kill(broker);
                broker.rejectAs(fault.other());
                nemesis.reached("directory of another broker rejected");
                processes.restartLater(broker, fault.durationNs());
                yield true;
            }
            default -> {
                Path copy = broker.backUp();
                SeenBroker process = cluster.oracle().lastIncarnation(broker.id);
                long incarnation = process == null ? 0 : process.incarnation();
                nemesis.later(fault.durationNs() + AGE_NS, () -> bringBack(fault, broker, copy, incarnation));
                yield true;
            }
        };
    }

    /** Only one broker moves, so that clients can still bootstrap from the others. */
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

    private boolean corruptFiles(Fault fault, SimBroker broker) {
        processes.kill(broker);
        cluster.oracle().onDirectoryDoubted(broker);
        if (broker.corruptFiles(new SplittableRandom(fault.atNs())) > 0) {
            nemesis.reached("derived files corrupted");
        }
        processes.restartLater(broker, fault.durationNs());
        return true;
    }

    /** Restores a copy once the broker has begun a later incarnation. */
    private void bringBack(Fault fault, SimBroker broker, Path copy, long incarnation) {
        SeenBroker process = cluster.oracle().lastIncarnation(broker.id);
        if (process != null && process.incarnation() > incarnation) {
            replace(fault, broker, copy);
            return;
        }
        if (broker.isRunning()) {
            processes.kill(broker);
            processes.restartLater(broker, 0);
        }
        nemesis.later(AGE_NS, () -> bringBack(fault, broker, copy, incarnation));
    }

    /** Restores the files or the whole disk. Usually the other brokers are killed too, and return later. */
    private void restoreSnapshot(Fault fault, SimBroker broker, Path snapshot) {
        if (!broker.isRunning() || !nemesis.leavesIntactMember(broker)) {
            return;
        }
        for (SimBroker other : cluster.brokers()) {
            if (other != broker && other.isRunning() && fault.number() % 3 != 0) {
                processes.kill(other);
                processes.restartLater(other, fault.durationNs() + other.id * AGE_NS);
            }
        }
        processes.kill(broker);
        cluster.oracle().onDirectoryReplaced(broker);
        // A majority whose only member is reverted without evidence loses records (R7d).
        if (fault.number() % 2 == 0 || cluster.hasMajorityRule) {
            broker.restore(snapshot);
        } else {
            broker.revertDisk(snapshot);
        }
        nemesis.reached("directory replaced by an older snapshot");
        processes.restartLater(broker, 0);
    }

    /** Restarts the broker on the copy, or on an empty disk if the copy is null. */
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
            nemesis.reached("directory replaced by an older copy");
        }
        processes.restartLater(broker, fault.durationNs());
        return true;
    }
}
