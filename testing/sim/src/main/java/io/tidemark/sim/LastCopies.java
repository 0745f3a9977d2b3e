package io.tidemark.sim;

import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/** The operator's steps if a partition's last in-sync replica has bit rot, as docs/operations/disks.md gives them. */
final class LastCopies {
    private final SimCluster cluster;
    private final ProcessFaults processes;

    LastCopies(SimCluster cluster, ProcessFaults processes) {
        this.cluster = cluster;
        this.processes = processes;
    }

    /**
     * Repairs each leader that has bit rot in a batch that no other replica has, and returns whether there was one.
     * After a salvage, the partition needs an unclean election (R7e).
     */
    boolean repair() {
        boolean hasRepaired = false;
        for (SimBroker broker : cluster.brokers()) {
            for (Mirror mirror : List.copyOf(cluster.oracle().mirrors(broker.id))) {
                SeenBatch rotten = mirror.rotten;
                if (rotten != null && isOnlyCopy(mirror, rotten)) {
                    hasRepaired |= replaceSegment(broker, mirror, rotten) || salvage(broker, mirror, rotten);
                }
            }
        }
        return hasRepaired;
    }

    private boolean isOnlyCopy(Mirror leader, SeenBatch batch) {
        SeenRecord record = cluster.oracle().model(leader.partition).record;
        return record != null
                && record.isr().size() == 1
                && record.isr().get(0).broker() == leader.broker
                && record.assignment().stream()
                        .filter(other -> other != leader.broker)
                        .allMatch(other ->
                                cluster.oracle().mirror(other, leader.partition).end() <= batch.base());
    }

    /** Like an operator, goes by file names and checksums. The oracle compares the batches when the log opens. */
    private boolean replaceSegment(SimBroker broker, Mirror mirror, SeenBatch rotten) {
        Path log = broker.logDirectory(mirror.partition);
        List<Long> bounds = boundsAt(broker.files(), log, rotten.base());
        for (SimBroker other : cluster.brokers()) {
            for (Path stray : damagedStrays(other, mirror.partition)) {
                if (bounds.isEmpty()
                        || !boundsAt(other.files(), stray, rotten.base()).equals(bounds)) {
                    continue;
                }
                String name = String.format("%020d.log", bounds.get(0));
                ByteBuffer copy = read(other.files(), stray.resolve(name));
                if (StoredBatches.areIntact(copy)) {
                    cluster.world().trace().line("the operator replaces a segment of broker " + broker.id);
                    stop(broker);
                    replace(broker.files(), log.resolve(name), copy);
                    restart(broker, mirror, "corrupt segment replaced by a copy");
                    return true;
                }
            }
        }
        return false;
    }

    private boolean salvage(SimBroker broker, Mirror mirror, SeenBatch rotten) {
        boolean maySalvage = mirror.mayBeSalvaged && mirror.role.equals("LEADER");
        if (maySalvage) {
            cluster.world().trace().line("the operator salvages a log of broker " + broker.id);
            stop(broker);
            broker.salvage(mirror.partition);
            cluster.oracle().model(mirror.partition).onSalvaged(rotten);
            restart(broker, mirror, "only copy of a log salvaged");
        }
        return maySalvage;
    }

    /** The operator's work takes time, in which the consumers report the corrupt batches that they have received. */
    private void stop(SimBroker broker) {
        processes.kill(broker);
        cluster.runFor(2 * Scenario.SECOND_NS);
    }

    private void restart(SimBroker broker, Mirror mirror, String state) {
        // The log must open with every batch that the operator has not given up.
        mirror.rotten = null;
        processes.startWhenFree(broker);
        cluster.oracle().sometimes().reached(state);
    }

    private static List<Path> damagedStrays(SimBroker broker, int partition) {
        Path log = broker.logDirectory(partition);
        return broker.logs().stream()
                .filter(name -> name.startsWith(log.getFileName() + ".") && name.endsWith("-damaged-stray"))
                .map(log::resolveSibling)
                .toList();
    }

    /** Returns the base offsets of the segment with this offset and of the next one, or none without a next one. */
    private static List<Long> boundsAt(FileSystem files, Path log, long offset) {
        List<Long> bases = StoredBatches.bases(files, log);
        int next = (int) bases.stream().filter(base -> base <= offset).count();
        return next == 0 || next == bases.size() ? List.of() : bases.subList(next - 1, next + 1);
    }

    private static ByteBuffer read(FileSystem files, Path segment) {
        try (FileHandle file = files.open(segment, OpenMode.READ)) {
            ByteBuffer content = ByteBuffer.allocate((int) file.size());
            file.read(content, 0);
            return content.clear();
        } catch (IOException failed) {
            throw new IllegalStateException("a segment cannot be read: file=" + segment, failed);
        }
    }

    private static void replace(FileSystem files, Path segment, ByteBuffer content) {
        try {
            files.delete(segment);
            try (FileHandle file = files.open(segment, OpenMode.CREATE_NEW)) {
                file.write(content, 0);
            }
        } catch (IOException failed) {
            throw new IllegalStateException("a segment cannot be replaced: file=" + segment, failed);
        }
    }
}
