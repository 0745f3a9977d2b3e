package io.tidemark.backup.internal.restore;

import io.tidemark.backup.BackupException;
import io.tidemark.backup.BackupVerification;
import io.tidemark.backup.Gap;
import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.store.ClusterBackup;
import io.tidemark.backup.internal.store.History;
import io.tidemark.backup.internal.store.JournalReader;
import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.backup.internal.store.Point;
import io.tidemark.backup.internal.store.RecordKey;
import io.tidemark.log.CorruptLogException;
import io.tidemark.log.OffsetOutOfRangeException;
import io.tidemark.log.RecordCursor;
import io.tidemark.log.RemoteLog;
import io.tidemark.log.RemoteSummary;
import io.tidemark.log.archive.upload.DamagedObjectException;
import io.tidemark.log.archive.upload.MissingManifest;
import java.util.ArrayList;
import java.util.List;

/** Downloads a whole journal, whose checksums the archive verifies, and checks that the last point has every chunk. */
public final class Verifier implements JournalReader.Handler, ChunkScan.Sink {
    private static final int REPORT_BYTES = 1 << 20;

    private final ChunkScan scan = new ChunkScan(this);
    private final RemoteSummary summary;
    private final RemoteLog.Progress progress;
    private long verifiedBytes;
    private long reportedBytes;
    private long nextOffset;
    private long lastDamageEnd;

    private Verifier(RemoteSummary summary, RemoteLog.Progress progress) {
        this.summary = summary;
        this.progress = progress;
        this.nextOffset = summary.startOffset();
    }

    public static BackupVerification verify(BackupStore store, String clusterId, RemoteLog.Progress progress) {
        final BackupVerification found = download(store, clusterId, progress);
        if (found.isLastPointIntact()) {
            return found;
        }
        final History history = new History(store, store.clusters(clusterId));
        final ClusterBackup cluster = history.find(clusterId);
        if (cluster == null || found.problems().isEmpty()) {
            return found;
        }
        final List<String> problems = new ArrayList<>(found.problems());
        problems.set(0, problems.get(0) + history.adviceOn(cluster));
        return new BackupVerification(clusterId, found.verifiedBytes(), List.copyOf(problems), false, found.lost());
    }

    private static BackupVerification download(BackupStore store, String clusterId, RemoteLog.Progress progress) {
        try (JournalReader reader = new JournalReader(store, clusterId)) {
            return new Verifier(reader.summary(), progress).run(reader, clusterId);
        } catch (BackupException e) {
            if (e.getCause() instanceof CorruptLogException || e.getCause() instanceof MissingManifest.Failure) {
                return new BackupVerification(clusterId, 0, List.of(String.valueOf(e.getMessage())), false, List.of());
            }
            throw e;
        }
    }

    private BackupVerification run(JournalReader reader, String clusterId) {
        final Point last = reader.last(true);
        if (last != null) {
            last.topics().forEach(topic -> scan.add(last, topic));
        }
        while (nextOffset < summary.endOffset()) {
            try {
                reader.forEach(nextOffset, summary.endOffset(), this);
                nextOffset = summary.endOffset();
            } catch (BackupException e) {
                // The writer may expire earlier points meanwhile.
                if (!(e.getCause() instanceof OffsetOutOfRangeException expired)
                        || (last != null && expired.logStartOffset() > last.firstNeeded())) {
                    throw e;
                }
                nextOffset = expired.logStartOffset();
            }
        }
        scan.finish();
        progress.update(verifiedBytes, verifiedBytes);
        final List<String> problems = new ArrayList<>(scan.problems());
        final String manifestProblem = reader.manifestProblem();
        if (manifestProblem != null) {
            problems.add(0, "the latest restore points may be lost, because " + manifestProblem);
        }
        if (problems.isEmpty() && (last == null || !scan.lost().isEmpty())) {
            problems.add(last == null ? "the backup has no restore point" : "the last restore point lacks chunks");
        }
        // Damage after the last readable point may have been a later point.
        final boolean isIntact =
                last != null && manifestProblem == null && scan.lost().isEmpty() && lastDamageEnd <= last.offset();
        return new BackupVerification(clusterId, verifiedBytes, List.copyOf(problems), isIntact, scan.lost());
    }

    @Override
    public void onRecord(RecordKey key, RecordCursor record, int batchBytes) {
        scan.onRecord(key, record, batchBytes);
        verifiedBytes += batchBytes;
        if (verifiedBytes - reportedBytes >= REPORT_BYTES) {
            reportedBytes = verifiedBytes;
            progress.update(verifiedBytes, Math.max(verifiedBytes, summary.sizeBytes()));
        }
    }

    @Override
    public void onDamage(DamagedObjectException damage) {
        scan.onDamage(damage);
        lastDamageEnd = damage.nextOffset();
    }

    @Override
    public void onChunk(PartitionBackup partition, RecordCursor record) {}

    @Override
    public void onLost(PartitionBackup partition, Gap gap, String problem) {}
}
