package io.tidemark.sim;

import io.tidemark.log.io.NoSpaceException;
import io.tidemark.log.io.fake.FaultyFileSystem;
import io.tidemark.log.io.fake.FaultyFileSystem.Call;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** Disk faults: I/O errors, a full disk and bit rot. */
final class DiskFaults implements FaultFamily {
    private static final Call[] OTHER_CALLS = {
        Call.OPEN, Call.MAP, Call.RENAME, Call.TRUNCATE, Call.SYNC_DIRECTORY, Call.DELETE, Call.LIST, Call.READ
    };
    private static final Set<Call> CHANGING =
            EnumSet.of(Call.WRITE, Call.TRUNCATE, Call.RENAME, Call.DELETE, Call.CREATE_DIRECTORY, Call.SYNC_DIRECTORY);

    private final SimCluster cluster;
    private final Nemesis nemesis;

    DiskFaults(SimCluster cluster, Nemesis nemesis) {
        this.cluster = cluster;
        this.nemesis = nemesis;
    }

    @Override
    public boolean inject(Fault fault, SimBroker broker) {
        if (fault.kind() == Fault.Kind.ROT) {
            return broker.isRunning() && rot(fault, broker);
        }
        if (fault.kind() == Fault.Kind.FSYNC_ERROR
                && cluster.world().parameters().fsynced()) {
            return failFsyncsAnywhere(fault, broker);
        }
        // After a failed write or fsync, the broker may have lost data.
        boolean mayLose = fault.kind() != Fault.Kind.DISK_FULL;
        if (!broker.isRunning() || (mayLose && !nemesis.leavesIntactMember(broker))) {
            return false;
        }
        FaultyFileSystem disk = broker.disk();
        int nth = 1 + fault.number() % 20;
        switch (fault.kind()) {
            case WRITE_ERROR -> {
                disk.failNth(Call.WRITE, nth, new IOException("injected: write"));
                nemesis.reached("write failed");
            }
            case FSYNC_ERROR -> disk.failNth(Call.FORCE, nth, new IOException("injected: force"));
            case CALL_ERROR -> {
                Call call = OTHER_CALLS[fault.number() % OTHER_CALLS.length];
                disk.failNth(call, 1 + fault.number() % 5, new IOException("injected: " + call));
                nemesis.reached("other disk call failed");
            }
            case MAPPING_ERROR -> {
                Call call = fault.number() % 2 == 0 ? Call.WRITE : Call.FORCE;
                disk.failNth(call, DiskFaults::isMapped, nth, new InternalError("injected: mapped page inaccessible"));
                nemesis.reached("mapped page inaccessible");
            }
            case READ_ONLY -> {
                if (fault.number() % 2 == 0) {
                    disk.fillDisk();
                    broker.hasRunOutOfSpace = true;
                } else {
                    CHANGING.forEach(call -> disk.failAll(call, file -> true, new IOException("injected: read-only")));
                }
                nemesis.later(fault.durationNs(), disk::heal);
                nemesis.reached("disk not writable for a while");
            }
            default -> {
                disk.failNth(Call.WRITE, nth, new NoSpaceException("injected: no space"));
                broker.hasRunOutOfSpace = true;
                nemesis.reached("disk full");
            }
        }
        cluster.oracle().onDiskFault(broker);
        return true;
    }

    /**
     * Fails one fsync or all for a while, on one broker or on all, as with shared storage. An FSYNCED topic loses
     * nothing by that, so it must continue without an operator.
     */
    private boolean failFsyncsAnywhere(Fault fault, SimBroker broker) {
        boolean isEverywhere = fault.number() % 2 == 0;
        Predicate<Path> files = fault.number() % 5 == 0 ? file -> true : DiskFaults::isMapped;
        for (SimBroker each : isEverywhere ? cluster.brokers() : List.of(broker)) {
            FaultyFileSystem disk = each.disk();
            if (fault.number() % 3 == 0) {
                disk.failNth(Call.FORCE, files, 1 + fault.number() % 20, new IOException("injected: force"));
            } else {
                disk.failAll(Call.FORCE, files, new IOException("injected: force"));
                nemesis.later(fault.durationNs() * (1 + each.id % 2), disk::heal);
            }
            cluster.oracle().onDiskFault(each);
        }
        if (isEverywhere) {
            nemesis.reached("fsyncs failed everywhere at once");
        }
        return true;
    }

    /** Corrupts the first batch of a sealed segment, unless it has been truncated or deleted. */
    private boolean rot(Fault fault, SimBroker broker) {
        int partition = fault.number() % cluster.world().parameters().partitions();
        // Only this partition needs another intact replica.
        if (!nemesis.leavesIntactMember(broker, List.of(cluster.oracle().model(partition)))) {
            return false;
        }
        Mirror mirror = cluster.oracle().mirror(broker.id, partition);
        long offset = broker.closedOffset(partition, fault.number() / 7);
        SeenBatch batch = offset < 0 ? null : mirror.at(offset);
        if (batch == null || batch.base() != offset || mirror.rotten != null) {
            return false;
        }
        broker.corruptBatch(partition, offset);
        mirror.rot(offset);
        mirror.mayBeSalvaged = offset >= cluster.oracle().model(partition).committedEnd();
        nemesis.reached("bit rot in a stored batch");
        return true;
    }

    private static boolean isMapped(Path file) {
        return file.toString().endsWith(".log");
    }

    static void heal(FaultyFileSystem disk) {
        disk.crashAt(Long.MAX_VALUE / 2);
        disk.heal();
    }
}
