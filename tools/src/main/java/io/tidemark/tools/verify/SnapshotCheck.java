package io.tidemark.tools.verify;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Compares what the {@code .snapshot} files of a log say of its producers with the log's batches, which it is told in
 * order.
 */
final class SnapshotCheck {
    private static final String ADVICE =
            "delete the file while the broker is stopped: the next start reads the producers from the batches";

    private record Claim(Path file, SnapshotReader.Entry entry) {}

    private final Consumer<Finding> findings;
    /** By last offset. */
    private final Map<Long, List<Claim>> claims = new HashMap<>();
    /** By the offset in their names. */
    private final Map<Long, Path> files = new LinkedHashMap<>();

    private final Map<Long, SnapshotReader> snapshots = new HashMap<>();

    /**
     * Reads the snapshots of a log.
     *
     * @param directory of the log
     * @param findings receives what is wrong
     * @throws IOException if one cannot be read
     */
    SnapshotCheck(Path directory, Consumer<Finding> findings) throws IOException {
        this.findings = findings;
        for (Path file : PartitionCheck.entriesOf(directory)) {
            String name = String.valueOf(file.getFileName());
            if (name.matches("\\d{20}\\" + SnapshotReader.SUFFIX)) {
                read(file, Long.parseLong(name.substring(0, 20)));
            }
        }
    }

    private void read(Path file, long offset) throws IOException {
        try {
            SnapshotReader snapshot = new SnapshotReader(file);
            files.put(offset, file);
            snapshots.put(offset, snapshot);
            for (SnapshotReader.Entry entry : snapshot.entries()) {
                if (entry.lastOffset() >= offset) {
                    find(file, entry.position(), "snapshot speaks of a batch behind it: " + entry.fields());
                } else if (entry.lastOffset() >= 0) {
                    claims.computeIfAbsent(entry.lastOffset(), key -> new ArrayList<>())
                            .add(new Claim(file, entry));
                }
            }
        } catch (InvalidLogException damaged) {
            find(file, damaged.position(), damaged.what());
        }
    }

    private void find(Path file, long position, String what) {
        findings.accept(new Finding(file, position, what, ADVICE));
    }

    /**
     * Takes the next batch of the log.
     *
     * @param batch that was read
     */
    void onBatch(LoggedBatch batch) {
        List<Claim> said = claims.remove(batch.lastOffset());
        if (said != null) {
            for (Claim claim : said) {
                SnapshotReader.Entry entry = claim.entry();
                int lastSequence = (batch.baseSequence() + batch.lastOffsetDelta()) & Integer.MAX_VALUE;
                if (entry.producerId() != batch.producerId()
                        || entry.epoch() != batch.producerEpoch()
                        || entry.lastSequence() != lastSequence
                        || entry.offsetDelta() != batch.lastOffsetDelta()) {
                    find(
                            claim.file(),
                            entry.position(),
                            "snapshot says other than the batch: " + entry.fields() + ", batch: producerId="
                                    + batch.producerId() + ", producerEpoch=" + batch.producerEpoch()
                                    + ", lastSequence=" + lastSequence);
                }
            }
        }
        SnapshotReader behind = snapshots.get(batch.lastOffset() + 1);
        Path file = files.remove(batch.lastOffset() + 1);
        if (behind != null && file != null && !behind.isBehind(batch)) {
            find(file, behind.end(), "snapshot belongs to another batch than the one in front of it");
        }
    }

    /**
     * Says that there are no more batches.
     *
     * @param startOffset where the log begins; what lay before is not there to be compared
     * @param endOffset where it ends
     */
    void finish(long startOffset, long endOffset) {
        claims.values()
                .forEach(said -> said.forEach(claim -> {
                    if (claim.entry().lastOffset() >= startOffset) {
                        find(
                                claim.file(),
                                claim.entry().position(),
                                "snapshot speaks of a batch that is not in the log: "
                                        + claim.entry().fields());
                    }
                }));
        files.forEach((offset, file) -> {
            if (offset > endOffset) {
                find(file, 0, "snapshot is of an offset behind the end of the log: endOffset=" + endOffset);
            }
        });
    }
}
