package io.tidemark.log;

import java.time.Instant;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * What an archive holds, or what a restore or a copy has brought back.
 *
 * @param location where the archive is
 * @param startOffset the first offset
 * @param endOffset the restore point: the offset after the last record
 * @param sizeBytes the size of the batches
 * @param updated when the archive was last written, by the writer's wall clock
 * @param generation rises whenever a log opens or restores the archive
 * @param settings the log's stored settings as text, by their names in {@link LogConfig} and {@link RemoteConfig}
 * @param positions the reader positions, none above {@code endOffset}
 * @param verifiedBytes how much of {@code sizeBytes} the call has downloaded and found intact
 * @param lostOffsets how many offsets are known to be in missing or corrupt objects. A description has those that the
 *     writer's audit has reported. A restore or a copy has any only with {@link OnCorruption#SALVAGE}.
 */
public record RemoteSummary(
        String location,
        long startOffset,
        long endOffset,
        long sizeBytes,
        Instant updated,
        long generation,
        Map<String, String> settings,
        Map<String, Long> positions,
        long verifiedBytes,
        long lostOffsets) {
    /** Copies the maps, sorted by name. */
    public RemoteSummary {
        settings = Collections.unmodifiableMap(new TreeMap<>(settings));
        positions = Collections.unmodifiableMap(new TreeMap<>(positions));
    }
}
