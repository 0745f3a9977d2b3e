package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.internal.support.DurableFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import org.apache.zookeeper.server.ZKDatabase;
import org.apache.zookeeper.server.persistence.FilePadding;
import org.apache.zookeeper.server.persistence.Util;
import org.apache.zookeeper.server.quorum.Leader.Proposal;

/** A member's snapshots and transaction logs, and the bounds on their size. Used by the member's own thread. */
final class MemberDirectory {
    private static final int SNAPSHOTS_KEPT = 3;
    private static final long LOG_BYTES_MAX = 64L * 1024 * 1024;
    private static final long HEADER_BYTES_MAX = 4096;

    /** ZooKeeper's default of 500 could hold 375 MiB of heap. A member that is further behind gets a snapshot. */
    private static final int TRANSACTIONS_IN_MEMORY = 16;

    private static final long SPARE_BYTES = 1024 * 1024;
    private static final int PROBE_BYTES = 4096;
    private static final String SIZE_PREFIX = "members-";

    private final MemberFiles files;

    /**
     * Creates the directory if needed.
     * It records the ensemble's size as release 99287f3b does, which stores no list: another size has other majorities.
     */
    MemberDirectory(Path directory, int memberCount) throws IOException {
        files = new MemberFiles(directory);
        files.replace(() -> prepare(directory, memberCount));
    }

    private void prepare(Path directory, int memberCount) throws IOException {
        MemberRecovery.repair(files);
        boolean hasData = files.findMostRecentSnapshot() != null;
        Path size = directory.resolve(SIZE_PREFIX + memberCount);
        try (DirectoryStream<Path> recorded = Files.newDirectoryStream(directory, SIZE_PREFIX + "*")) {
            for (Path file : recorded) {
                if (file.equals(size)) {
                    continue;
                }
                if (hasData && !IdentityFile.existsIn(files) && files.getLastLoggedZxid() > 0) {
                    throw new IllegalArgumentException("the URI has another number of members than the directory:"
                            + " members=" + memberCount + ", recorded=" + file + "; start with the previous URI, and"
                            + " then use tidemark coordination members");
                }
                Files.delete(file);
            }
        }
        Files.write(size, new byte[0]);
        // ZooKeeper does not fsync the directories that it creates.
        Path created = directory.toAbsolutePath();
        for (int level = 0; level < 3 && created != null; level++, created = created.getParent()) {
            DurableFiles.forceDirectory(created);
        }
    }

    static Path of(CoordinationServer.Config config) {
        return config.directory().resolve("zookeeper");
    }

    /** Returns whether a directory has held a member's transactions. */
    static boolean isUsed(Path directory) {
        return !MemberRecovery.sorted(snapshots(directory), "log").isEmpty();
    }

    /** Returns whether a member could store another snapshot. The probe detects a quota and failing fsyncs. */
    static boolean takesWrites(Path directory) {
        long snapshotBytes = MemberRecovery.sorted(snapshots(directory), "snapshot").stream()
                .mapToLong(File::length)
                .max()
                .orElse(0);
        if (directory.toFile().getUsableSpace() < snapshotBytes + SPARE_BYTES) {
            return false;
        }
        Path probe = snapshots(directory).resolve("space" + MemberFiles.TEMPORARY_SUFFIX);
        try {
            DurableFiles.force(Files.write(probe, new byte[PROBE_BYTES]));
            Files.delete(probe);
            return true;
        } catch (IOException failed) {
            // The next start reports any other error.
            return !MemberFailure.isDiskFault(new MemberFiles.WriteFailure(failed), directory);
        }
    }

    /** Returns false if the directory is gone, forbidden or on a read-only file system. */
    static boolean isWritable(Path directory) {
        return Files.isWritable(snapshots(directory));
    }

    private static Path snapshots(Path directory) {
        return directory.resolve(MemberFiles.version + MemberFiles.VERSION);
    }

    MemberFiles files() {
        return files;
    }

    ZKDatabase newDatabase() {
        ZKDatabase database = new ZKDatabase(files) {
            /**
             * Triggers a snapshot. ZooKeeper's own threshold is JVM-wide, and 4 GiB by default. The size includes the
             * preallocated part of the file.
             */
            @Override
            public long getTxnSize() {
                long size = super.getTxnSize();
                return size > Math.max(LOG_BYTES_MAX, FilePadding.getPreAllocSize()) + HEADER_BYTES_MAX
                        ? Long.MAX_VALUE
                        : size;
            }

            /** If this is false, a leader warns of an "unhandled scenario" before it sends a snapshot. */
            @Override
            public boolean isTxnLogSyncEnabled() {
                return true;
            }

            /** A follower that needs more than the transactions in memory gets a snapshot, and never the log. */
            @Override
            public Iterator<Proposal> getProposalsFromTxnLog(long startZxid, long sizeLimit) {
                return Collections.emptyIterator();
            }
        };
        database.commitLogCount = TRANSACTIONS_IN_MEMORY;
        return database;
    }

    /** Deletes what the newest complete snapshots do not need. ZooKeeper's purge task prints to standard output. */
    void purge() throws IOException {
        List<File> snapshots = files.findNValidSnapshots(SNAPSHOTS_KEPT);
        if (snapshots.size() < SNAPSHOTS_KEPT) {
            return;
        }
        long oldestKept = Util.getZxidFromName(snapshots.get(SNAPSHOTS_KEPT - 1).getName(), "snapshot");
        List<File> neededLogs = List.of(files.getSnapshotLogs(oldestKept));
        try (DirectoryStream<Path> all =
                Files.newDirectoryStream(files.getSnapDir().toPath(), "{log,snapshot}.*")) {
            for (Path path : all) {
                File file = path.toFile();
                long zxid =
                        Util.getZxidFromName(file.getName(), Util.isLogFileName(file.getName()) ? "log" : "snapshot");
                if (zxid >= 0 && zxid < oldestKept && !neededLogs.contains(file)) {
                    Files.deleteIfExists(path);
                }
            }
        }
    }
}
