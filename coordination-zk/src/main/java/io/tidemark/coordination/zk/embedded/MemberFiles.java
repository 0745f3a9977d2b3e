package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.internal.support.DurableFiles;
import io.tidemark.coordination.internal.support.PrivateFiles;
import io.tidemark.coordination.internal.support.SystemSeam;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.Request;
import org.apache.zookeeper.server.persistence.FileSnap;
import org.apache.zookeeper.server.persistence.FileTxnLog;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.server.persistence.SnapStream;
import org.apache.zookeeper.server.persistence.SnapshotInfo;
import org.apache.zookeeper.server.persistence.Util;
import org.apache.zookeeper.txn.MultiTxn;
import org.apache.zookeeper.txn.TxnDigest;
import org.jspecify.annotations.Nullable;

/**
 * ZooKeeper's snapshots and logs, with the fsyncs that it omits: those of snapshots, truncations and directory entries.
 * After a failed write, all later ones fail, because a log must not continue behind a gap. Thread-safe.
 *
 * <p>Sessions renew their leases with transactions that change nothing. These do not wait for an fsync, so a slow disk
 * does not fence the brokers. A power failure can only remove them from the end of the log, and no data with them.
 */
final class MemberFiles extends FileTxnSnapLog {
    static final String TEMPORARY_SUFFIX = ".tmp";
    private static final long BACKGROUND_INTERVAL_NS = TimeUnit.SECONDS.toNanos(3);

    private final LongSupplier nanoClock = SystemSeam.nanoClock();
    private final AtomicLong slowestNs = new AtomicLong();
    private volatile Consumer<? super WriteFailure> onFailure = failure -> {};
    private volatile @Nullable WriteFailure failure;
    private @Nullable File linkedLog;
    private boolean hasChanges;
    private @Nullable Thread background;
    private long nextBackgroundNs = nanoClock.getAsLong();

    /** A write to the directory. */
    interface Write {
        void run() throws IOException;
    }

    /** The disk rejected a write or an fsync. */
    @SuppressWarnings("serial")
    static final class WriteFailure extends IOException {
        WriteFailure(IOException cause) {
            super(cause.toString(), cause);
        }
    }

    /** The files cannot be loaded. */
    @SuppressWarnings("serial")
    static final class Corrupt extends IOException {
        Corrupt(Exception cause) {
            super(cause.toString(), cause);
        }
    }

    MemberFiles(Path directory) throws IOException {
        super(withPrivateFiles(directory), directory.toFile());
        adoptWriters();
    }

    /** ZooKeeper would create the directory of its files with rights for others. */
    private static File withPrivateFiles(Path directory) throws IOException {
        PrivateFiles.createDirectories(directory.resolve(version + VERSION));
        return directory.toFile();
    }

    /** Sets who learns of a failed write. ZooKeeper only logs most of them, and joins the next election. */
    void onFailure(Consumer<? super WriteFailure> listener) {
        onFailure = listener;
    }

    /** Returns the duration of the slowest fsync of the log since the last call. */
    long takeSlowestFsyncNs() {
        return slowestNs.getAndSet(0);
    }

    /** Runs a write that replaces a file, and makes the file's new name durable. */
    void replace(Write write) throws IOException {
        guarded(() -> {
            write.run();
            forceDirectory();
        });
    }

    @Override
    public long restore(DataTree tree, Map<Long, Integer> sessions, PlayBackListener listener) throws IOException {
        try {
            List<File> snapshots = MemberRecovery.sorted(getSnapDir().toPath(), "snapshot");
            AtomicReference<@Nullable TxnDigest> expected = new AtomicReference<>();
            long zxid = super.restore(tree, sessions, (header, transaction, digest) -> {
                expected.set(digest);
                listener.onTxnLoaded(header, transaction, digest);
            });
            if (!snapshots.isEmpty()) {
                requireNoGap(snapshots.get(snapshots.size() - 1), tree, expected.get());
            }
            MemberRecovery.raiseEpochs(this, zxid);
            return zxid;
        } catch (IOException | RuntimeException failed) {
            throw new Corrupt(failed);
        }
    }

    /**
     * ZooKeeper falls back from a bad snapshot to an older one. If the bad one came from a leader, the logs lack the
     * transactions between the two.
     */
    private void requireNoGap(File newest, DataTree tree, @Nullable TxnDigest ofLastTransaction) throws IOException {
        long zxid = Util.getZxidFromName(newest.getName(), "snapshot");
        SnapshotInfo loaded = getLastSnapshotInfo();
        if (loaded == null || loaded.zxid >= zxid) {
            return;
        }
        boolean isBehind = tree.lastProcessedZxid < zxid && SnapStream.isValidSnapshot(newest);
        if (isBehind || (ofLastTransaction != null && ofLastTransaction.getTreeDigest() != tree.getTreeDigest())) {
            throw new IOException("the newest snapshot is unreadable, and the logs cannot replace it: file=" + newest);
        }
    }

    @Override
    public synchronized boolean append(Request request) throws IOException {
        requireNoFailure();
        hasChanges |= !changesNothing(request);
        try {
            return super.append(request);
        } catch (IOException failed) {
            throw fail(failed);
        }
    }

    private static boolean changesNothing(Request request) {
        return request.getHdr() == null
                || (request.getTxn() instanceof MultiTxn multi
                        && multi.getTxns().stream().allMatch(step -> step.getType() == OpCode.check));
    }

    @Override
    public synchronized void commit() throws IOException {
        guarded(() -> {
            flush();
            File log = (File) Internals.get(FileTxnLog.class, "logFileWrite", log());
            if (log == null) {
                return;
            }
            boolean isNew = !log.equals(linkedLog);
            if (!isNew && !hasChanges) {
                forceInBackground(log.toPath());
                return;
            }
            FileOutputStream stream = (FileOutputStream) Internals.get(FileTxnLog.class, "fos", log());
            timed(() -> stream.getChannel().force(false));
            hasChanges = false;
            if (isNew) {
                forceDirectory();
                linkedLog = log;
            }
        });
    }

    /**
     * Commits without ZooKeeper's fsync, whatever the JVM-wide zookeeper.forceSync says. ZooKeeper fsyncs the streams
     * in a queue, and closes all but the last, so it gets to see none.
     */
    private void flush() throws IOException {
        FileTxnLog log = (FileTxnLog) log();
        @SuppressWarnings("unchecked") // The field has that type.
        var streams = (Queue<FileOutputStream>) Internals.get(FileTxnLog.class, "streamsToFlush", log);
        // A close of the log, which holds this monitor, must find the streams.
        synchronized (log) {
            List<FileOutputStream> open = List.copyOf(streams);
            streams.clear();
            try {
                log.commit();
            } finally {
                streams.addAll(open);
            }
            while (streams.size() > 1) {
                streams.remove().close();
            }
        }
    }

    /** Keeps the unsynced end of the log short, and shows a slow or failing disk while nothing changes. */
    private void forceInBackground(Path log) {
        long nowNs = nanoClock.getAsLong();
        if (nowNs - nextBackgroundNs < 0 || (background != null && background.isAlive())) {
            return;
        }
        nextBackgroundNs = nowNs + BACKGROUND_INTERVAL_NS;
        Runnable task = () -> {
            try {
                timed(() -> DurableFiles.force(log));
            } catch (FileSystemException notOpened) {
                // No change depends on this fsync.
            } catch (IOException failed) {
                var unused = fail(failed);
            }
        };
        background = SystemSeam.newDaemonThread("zookeeper-log-fsync", task);
        background.start();
    }

    private void timed(Write fsync) throws IOException {
        long startNs = nanoClock.getAsLong();
        fsync.run();
        slowestNs.accumulateAndGet(nanoClock.getAsLong() - startNs, Math::max);
    }

    /** Only the newest log may have an end that is not durable. */
    @Override
    public synchronized void rollLog() throws IOException {
        hasChanges = true;
        commit();
        guarded(super::rollLog);
    }

    @Override
    public synchronized boolean truncateLog(long zxid) {
        if (!super.truncateLog(zxid)) {
            return false;
        }
        adoptWriters();
        try {
            replace(() -> {
                for (File log : getSnapshotLogs(zxid)) {
                    DurableFiles.force(log.toPath());
                }
            });
            return true;
        } catch (IOException reported) {
            return false;
        }
    }

    /** The signature of {@code save} differs between ZooKeeper's versions, so this replaces the object behind it. */
    private void adoptWriters() {
        linkedLog = null;
        Internals.set(FileTxnSnapLog.class, "snapLog", this, new FileSnap(getSnapDir()) {
            @Override
            public synchronized void serialize(DataTree tree, Map<Long, Integer> sessions, File file, boolean fsync)
                    throws IOException {
                // ZooKeeper would overwrite a snapshot of the same zxid in place, or rename an incomplete one.
                Path temporary = Path.of(file + TEMPORARY_SUFFIX);
                replace(() -> {
                    try {
                        super.serialize(tree, sessions, temporary.toFile(), false);
                        DurableFiles.force(temporary);
                        DurableFiles.rename(temporary, file.toPath());
                    } finally {
                        Files.deleteIfExists(temporary);
                    }
                });
            }
        });
    }

    private Object log() {
        return Internals.get(FileTxnSnapLog.class, "txnLog", this);
    }

    private void forceDirectory() throws IOException {
        DurableFiles.forceDirectory(getSnapDir().toPath());
    }

    private void guarded(Write write) throws IOException {
        requireNoFailure();
        try {
            write.run();
        } catch (IOException failed) {
            throw fail(failed);
        }
    }

    private void requireNoFailure() throws WriteFailure {
        WriteFailure earlier = failure;
        if (earlier != null) {
            throw new WriteFailure(earlier);
        }
    }

    private WriteFailure fail(IOException cause) {
        WriteFailure failed = new WriteFailure(cause);
        failure = failed;
        onFailure.accept(failed);
        return failed;
    }
}
