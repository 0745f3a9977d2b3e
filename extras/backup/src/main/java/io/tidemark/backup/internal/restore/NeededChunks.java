package io.tidemark.backup.internal.restore;

import io.tidemark.backup.BackupException;
import io.tidemark.backup.Gap;
import io.tidemark.backup.internal.store.JournalReader;
import io.tidemark.backup.internal.store.PartitionBackup;
import io.tidemark.log.RecordCursor;
import java.util.List;

/** The part of one journal that a restore of some topics reads. */
final class NeededChunks {
    private static final String REMEDY = "; 'tidemark backup verify' lists everything that is lost. Put the object"
            + " back, restore without those records with --accept-loss, or choose another point";

    private final JournalReader reader;
    private final List<Selection.Pick> picks;
    private final long fromOffset;
    private final long toOffset;

    NeededChunks(JournalReader reader, List<Selection.Pick> picks) {
        this.reader = reader;
        this.picks = picks;
        this.fromOffset =
                picks.stream().mapToLong(pick -> pick.topic().firstNeeded()).reduce(Long.MAX_VALUE, Math::min);
        this.toOffset = picks.stream().mapToLong(pick -> pick.point().offset()).reduce(0, Math::max);
    }

    /** Downloads the topics' chunks, and returns what is lost. */
    List<Gap> scan(ChunkScan.Sink sink) {
        final ChunkScan scan = new ChunkScan(sink);
        picks.forEach(pick -> scan.add(pick.point(), pick.topic()));
        reader.forEach(fromOffset, toOffset, scan);
        scan.finish();
        return scan.lost();
    }

    /**
     * Fails if the topics have records in an object that a listing shows as unavailable, and otherwise returns notes. A
     * listing does not show whose chunks an object had: it may be those of other topics, or only an earlier point. So
     * if one is unavailable, this downloads the others to find out.
     *
     * @param mayDownload false to fail instead
     */
    List<String> check(boolean mayDownload) {
        final List<String> problems;
        try {
            problems = reader.unavailable(fromOffset, toOffset);
        } catch (BackupException e) {
            // A restore needs no right to list a journal's objects.
            return List.of(uncheckedBecause(e));
        }
        if (problems.isEmpty()) {
            return List.of();
        }
        if (!mayDownload) {
            throw new BackupException(
                    "the restore point may lack records, because " + problems.get(0)
                            + (problems.size() > 1 ? " (and so are others)" : "")
                            + "; a real restore first checks whether its topics need the object" + REMEDY,
                    null);
        }
        var unused = scan(new FailAtLoss());
        return List.of("these topics are whole, although " + problems.get(0));
    }

    static String uncheckedBecause(BackupException failure) {
        return "it is unknown whether the restore point has all its objects, because they cannot be listed: "
                + failure.getMessage();
    }

    /** Returns the start of a message about a loss. */
    static String lossOf(Gap gap, String problem) {
        return "the backup has lost records: partition=" + gap.partition() + ", fromOffset=" + gap.fromOffset()
                + ", toOffset=" + gap.toOffset() + ", because " + problem;
    }

    private static final class FailAtLoss implements ChunkScan.Sink {
        @Override
        public void onChunk(PartitionBackup partition, RecordCursor record) {}

        @Override
        public void onLost(PartitionBackup partition, Gap gap, String problem) {
            throw new BackupException(lossOf(gap, problem) + REMEDY, null);
        }
    }
}
