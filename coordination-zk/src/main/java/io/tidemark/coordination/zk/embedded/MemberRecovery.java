package io.tidemark.coordination.zk.embedded;

import static java.nio.file.StandardOpenOption.WRITE;

import io.tidemark.coordination.internal.support.DurableFiles;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.Adler32;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.persistence.FileSnap;
import org.apache.zookeeper.server.persistence.FileTxnLog;
import org.apache.zookeeper.server.persistence.Util;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.util.ZxidUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs what a power failure, a kill, a full disk or a failed fsync can leave in a member's directory. It removes
 * only writes that were never fsynced, and so never acknowledged.
 */
final class MemberRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(MemberRecovery.class);
    private static final int SECTOR_BYTES = 512;
    private static final int LOG_HEADER_BYTES = 16;

    /** A record is a checksum, a length, the transaction and one more byte. */
    private static final int RECORD_HEADER_BYTES = Long.BYTES + Integer.BYTES;

    private static final int TRANSACTION_BYTES_MAX = 16 * 1024 * 1024;

    private MemberRecovery() {}

    /** Runs before ZooKeeper reads the directory. */
    static void repair(MemberFiles files) throws IOException {
        Path directory = files.getSnapDir().toPath();
        try (DirectoryStream<Path> unfinished =
                Files.newDirectoryStream(directory, "*" + MemberFiles.TEMPORARY_SUFFIX)) {
            for (Path file : unfinished) {
                Files.delete(file);
            }
        }
        List<File> logs = sorted(directory, "log");
        if (!logs.isEmpty()) {
            rewrite(logs.get(logs.size() - 1).toPath());
        }
        // After a kill, the member would vouch for data that is only in the page cache.
        try (DirectoryStream<Path> all = Files.newDirectoryStream(directory, "{log,snapshot}.*")) {
            for (Path file : all) {
                DurableFiles.force(file);
            }
        }
        if (files.findMostRecentSnapshot() == null) {
            withoutSnapshot(files, directory);
        }
        DurableFiles.forceDirectory(directory);
    }

    /** Returns the logs or snapshots, oldest first. */
    static List<File> sorted(Path directory, String prefix) {
        return Util.sortDataDir(directory.toFile().listFiles(), prefix, true).stream()
                .filter(file -> Util.getZxidFromName(file.getName(), prefix) >= 0)
                .toList();
    }

    private static void withoutSnapshot(MemberFiles files, Path directory) throws IOException {
        List<File> logs = sorted(directory, "log");
        if (logs.isEmpty()) {
            // The epoch is compared first in an election, so without its data it must not count.
            Files.deleteIfExists(directory.resolve(QuorumPeer.CURRENT_EPOCH_FILENAME));
            return;
        }
        // Release 99287f3b did not fsync the first snapshot, which is empty.
        long first = Util.getZxidFromName(logs.get(0).getName(), "log");
        Path empty = directory.resolve(Util.makeSnapshotName(0));
        if (ZxidUtils.getCounterFromZxid(first) == 1
                && (ZxidUtils.getEpochFromZxid(first) == 1 || Files.exists(empty))) {
            LOG.warn("the embedded ZooKeeper has no snapshot, and replays its whole log: directory={}", directory);
            files.replace(() -> {
                new FileSnap(directory.toFile())
                        .serialize(new DataTree(), new ConcurrentHashMap<>(), empty.toFile(), true);
            });
        }
    }

    /**
     * Writes the intact records of the newest log again in their place, and cuts off a torn end. After a failed fsync,
     * even one of an earlier process, Linux shows pages that are not on the disk and that no later fsync writes. Only
     * this file can have them: a log is fsynced before the next one begins, and other files before they get their name.
     *
     * <p>A log is written into zeros, and a disk writes whole sectors in any order. A bad record is therefore torn if
     * its part of some sector is still zero. Any other damage remains for ZooKeeper to report.
     */
    private static void rewrite(Path log) throws IOException {
        long end = LOG_HEADER_BYTES;
        try (InputStream in = new BufferedInputStream(Files.newInputStream(log));
                OutputStream out = new BufferedOutputStream(Files.newOutputStream(log, WRITE))) {
            ByteBuffer header = read(in, LOG_HEADER_BYTES);
            if (header.getInt() != FileTxnLog.TXNLOG_MAGIC) {
                if (Files.size(log) >= LOG_HEADER_BYTES && !(header.getInt(0) == 0 && isZeroToEnd(in))) {
                    return;
                }
            } else {
                out.write(header.array(), header.arrayOffset(), header.limit());
                for (ByteBuffer record = readRecord(in); ; record = readRecord(in)) {
                    if (isIntact(record)) {
                        out.write(record.array(), record.arrayOffset(), record.limit());
                        end += record.limit();
                    } else if (hasZeroSector(record, end)) {
                        break;
                    } else {
                        return;
                    }
                }
            }
        }
        if (end == LOG_HEADER_BYTES) {
            Files.delete(log);
            return;
        }
        try (FileChannel channel = FileChannel.open(log, WRITE)) {
            channel.truncate(end);
        }
    }

    /** Reads the bytes, with zeros for those behind the end of the file. */
    private static ByteBuffer read(InputStream in, int count) throws IOException {
        byte[] bytes = new byte[count];
        in.readNBytes(bytes, 0, count);
        return ByteBuffer.wrap(bytes);
    }

    /** Returns only the header if its length is impossible. */
    private static ByteBuffer readRecord(InputStream in) throws IOException {
        ByteBuffer header = read(in, RECORD_HEADER_BYTES);
        int length = header.getInt(Long.BYTES);
        return length <= 0 || length > TRANSACTION_BYTES_MAX
                ? header
                : ByteBuffer.allocate(RECORD_HEADER_BYTES + length + 1)
                        .put(header)
                        .put(read(in, length + 1));
    }

    private static boolean isIntact(ByteBuffer record) {
        int length = record.limit() - RECORD_HEADER_BYTES - 1;
        if (length <= 0) {
            return false;
        }
        Adler32 checksum = new Adler32();
        checksum.update(record.slice(RECORD_HEADER_BYTES, length));
        return checksum.getValue() == record.getLong(0) && record.get(record.limit() - 1) == 'B';
    }

    private static boolean hasZeroSector(ByteBuffer record, long position) {
        boolean isZero = true;
        for (int index = 0; index < record.limit(); index++) {
            isZero &= record.get(index) == 0;
            if ((position + index + 1) % SECTOR_BYTES == 0 || index == record.limit() - 1) {
                // The first four bytes of every record are zero.
                if (isZero && index >= Integer.BYTES) {
                    return true;
                }
                isZero = true;
            }
        }
        return false;
    }

    private static boolean isZeroToEnd(InputStream in) throws IOException {
        byte[] chunk = new byte[64 * 1024];
        for (int count = in.read(chunk); count > 0; count = in.read(chunk)) {
            for (int index = 0; index < count; index++) {
                if (chunk[index] != 0) {
                    return false;
                }
            }
        }
        return true;
    }

    /**
     * Runs after the data is loaded. A follower stores a leader's data before that leader's epoch, and ZooKeeper does
     * not start if it stopped in between. Data of an epoch includes all that the epoch's leader started with.
     */
    static void raiseEpochs(MemberFiles files, long lastZxid) throws IOException {
        long current =
                raise(files, QuorumPeer.CURRENT_EPOCH_FILENAME, ZxidUtils.getEpochFromZxid(Math.max(0, lastZxid)));
        var unused = raise(files, QuorumPeer.ACCEPTED_EPOCH_FILENAME, current);
    }

    private static long raise(MemberFiles files, String name, long least) throws IOException {
        Path file = files.getSnapDir().toPath().resolve(name);
        if (Files.exists(file)) {
            String text = Files.readString(file).strip();
            if (!text.matches("\\d{1,10}")) {
                throw new IOException("not an epoch: file=" + file);
            }
            if (Long.parseLong(text) >= least) {
                return Long.parseLong(text);
            }
        }
        Path temporary = Path.of(file + MemberFiles.TEMPORARY_SUFFIX);
        files.replace(() -> {
            Files.writeString(temporary, Long.toString(least));
            DurableFiles.force(temporary);
            DurableFiles.rename(temporary, file);
        });
        return least;
    }
}
