package io.tidemark.backup.internal;

import io.tidemark.backup.Gap;
import java.util.List;

/** The part of one journal that a restore of some topics reads. */
final class NeededChunks {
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
}
