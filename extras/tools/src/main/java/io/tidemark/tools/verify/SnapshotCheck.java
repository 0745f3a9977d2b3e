package io.tidemark.tools.verify;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Compares a log's producer snapshots with its batches, supplied in order. */
final class SnapshotCheck {
    private static final String ADVICE =
            "delete the file while the broker is stopped: the next start reads the producers from the batches";

    private record Claim(Path file, SnapshotReader.Entry entry) {}

    private final Consumer<Finding> findings;
    /** Compaction may have removed or split the batches that a snapshot refers to. */
    private final boolean isCompacted;
    /** By last offset. */
    private final Map<Long, List<Claim>> claims = new HashMap<>();
    /** By the offset in their names. */
    private final Map<Long, Path> files = new LinkedHashMap<>();

    private final Map<Long, SnapshotReader> snapshots = new HashMap<>();

    SnapshotCheck(List<Path> entries, boolean isCompacted, Consumer<Finding> findings) throws IOException {
        this.findings = findings;
        this.isCompacted = isCompacted;
        for (Path file : entries) {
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
                    reportEntry(
                            file, entry.position(), "snapshot refers to a batch after its offset: " + entry.fields());
                } else if (entry.lastOffset() >= 0 && !isCompacted) {
                    claims.computeIfAbsent(entry.lastOffset(), key -> new ArrayList<>())
                            .add(new Claim(file, entry));
                }
            }
        } catch (InvalidLogException corrupt) {
            report(file, corrupt.position(), corrupt.what());
        }
    }

    private void report(Path file, long position, String what) {
        findings.accept(Finding.note(file, position, what, ADVICE));
    }

    /** An open would trust this entry, and reject or repeat the producer's records. */
    private void reportEntry(Path file, long position, String what) {
        findings.accept(new Finding(file, position, what, ADVICE));
    }

    void onBatch(LoggedBatch batch) {
        List<Claim> matching = claims.remove(batch.lastOffset());
        if (matching != null) {
            for (Claim claim : matching) {
                SnapshotReader.Entry entry = claim.entry();
                int lastSequence = (batch.baseSequence() + batch.lastOffsetDelta()) & Integer.MAX_VALUE;
                if (entry.producerId() != batch.producerId()
                        || entry.epoch() != batch.producerEpoch()
                        || entry.lastSequence() != lastSequence
                        || entry.offsetDelta() != batch.lastOffsetDelta()) {
                    reportEntry(
                            claim.file(),
                            entry.position(),
                            "snapshot does not match the batch: " + entry.fields() + ", batch: producerId="
                                    + batch.producerId() + ", producerEpoch=" + batch.producerEpoch()
                                    + ", lastSequence=" + lastSequence);
                }
            }
        }
        SnapshotReader following = snapshots.get(batch.lastOffset() + 1);
        Path file = files.remove(batch.lastOffset() + 1);
        if (following != null && file != null && !following.follows(batch)) {
            report(file, following.end(), "snapshot does not match the preceding batch");
        }
    }

    /** Call after the last batch. Entries below {@code startOffset} cannot be checked. */
    void finish(long startOffset, long endOffset) {
        claims.values()
                .forEach(matching -> matching.forEach(claim -> {
                    if (claim.entry().lastOffset() >= startOffset) {
                        reportEntry(
                                claim.file(),
                                claim.entry().position(),
                                "snapshot refers to a batch that is not in the log: "
                                        + claim.entry().fields());
                    }
                }));
        files.forEach((offset, file) -> {
            if (offset > endOffset) {
                report(file, 0, "snapshot offset is beyond the end of the log: endOffset=" + endOffset);
            }
        });
    }
}
