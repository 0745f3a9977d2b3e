package io.tidemark.log.checkpoint;

import io.tidemark.log.layout.LogFile;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/**
 * The sealed file with the times of a replica's segments. It needs no fsync, because without it records only count as
 * younger.
 *
 * @param directoryId identifies the data directory, whose clock the times refer to
 */
public record AgesFile(SegmentDirectory log, UUID directoryId) {
    /**
     * The records below the offset were stored by this time. The epoch of the last one shows whether a truncation has
     * replaced them since.
     */
    public record Entry(long endOffset, int lastEpoch, long timeMs) {}

    /** Returns nothing if the file is missing, corrupt, of another version or from another data directory. */
    public List<Entry> read() throws IOException {
        final String text = SmallFile.read(log.fileSystem(), path());
        final String content = text == null ? null : SmallFile.withoutSeal(text);
        if (content == null || !content.startsWith(header())) {
            return List.of();
        }
        return content.substring(header().length())
                .lines()
                .map(line -> line.split(" ", -1))
                .map(words -> new Entry(Long.parseLong(words[0]), Integer.parseInt(words[1]), Long.parseLong(words[2])))
                .toList();
    }

    public void write(List<Entry> entries) throws IOException {
        final StringBuilder text = new StringBuilder(header());
        entries.forEach(entry -> text.append(entry.endOffset + " " + entry.lastEpoch + " " + entry.timeMs + "\n"));
        SmallFile.overwrite(log.fileSystem(), SmallFile.temporaryOf(path()), SmallFile.sealed(text.toString()));
        SmallFile.rename(log.fileSystem(), path());
    }

    private String header() {
        return "version=1\ndirectoryId=" + directoryId + "\n";
    }

    private Path path() {
        return LogFile.AGES.in(log.directory());
    }
}
