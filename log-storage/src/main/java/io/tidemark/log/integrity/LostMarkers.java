package io.tidemark.log.integrity;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.SalvageReport.HiddenTransaction;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.TransactionMarker;
import io.tidemark.log.checkpoint.ProducerSnapshot;
import io.tidemark.log.format.BatchDescriptor;
import io.tidemark.log.integrity.StoredOutcomes.TransactionKey;
import io.tidemark.log.integrity.TransactionCheck.Run;
import io.tidemark.log.integrity.TransactionCheck.Unmarked;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.replica.shared.ProducerHandler;
import io.tidemark.log.segment.SegmentDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides what becomes of records whose marker is gone. Their transaction has a number between those of the producer's
 * markers before and after them. If all those transactions are known to have one outcome, a new marker takes a lost
 * offset. Otherwise the records are reported as hidden. Single use, one thread.
 */
final class LostMarkers {
    private static final int NUMBERS_MAX = 16;
    private static final int SNAPSHOT_BYTES_MAX = 16 << 20;

    private final TopicPartition log;
    private final SegmentDirectory logDir;
    private final Findings findings;
    private final @Nullable StoredOutcomes outcomes;
    /** The start and the end of each range that this salvage loses, without the offsets of new markers. */
    private final NavigableMap<Long, Long> free = new TreeMap<>();

    private final NavigableMap<Long, byte[]> added = new TreeMap<>();

    /** The producer's transactions below an offset have ended, the last of them with this number. */
    private record Ended(int number, long belowOffset) {}

    /** The outcomes are null unless the log is a broker's. */
    LostMarkers(TopicPartition log, SegmentDirectory logDir, Findings findings, @Nullable StoredOutcomes outcomes) {
        this.log = log;
        this.logDir = logDir;
        this.findings = findings;
        this.outcomes = outcomes;
    }

    void onLoss(long fromOffset, long nextOffset) {
        if (free.size() < Findings.ENTRIES_MAX) {
            free.put(fromOffset, nextOffset);
        }
    }

    /** The new markers by offset. Those of a lost range take its last offsets. */
    NavigableMap<Long, byte[]> added() {
        return added;
    }

    void resolve(TransactionCheck transactions) throws IOException {
        final List<Unmarked> all = transactions.finish();
        final ProducerSnapshot snapshot = all.isEmpty() || outcomes == null ? null : newestSnapshot();
        final Map<Long, Ended> endedInSnapshot = snapshot == null ? Map.of() : endedIn(snapshot);
        final boolean isOpenKnown = snapshot != null && snapshot.offset() >= transactions.lostEnd();
        final Map<Unmarked, Ended> ended = new LinkedHashMap<>();
        for (final Unmarked records : all) {
            final TransactionMarker next = records.next();
            final Ended end = next == null ? endedInSnapshot.get(records.producerId()) : endedBefore(next);
            if (next == null ? outcomes == null : next.firstOffset() < 0 && next.commits()) {
                // A standalone log delivers records that have no marker, and Kafka's markers name no first offset.
                if (isLossNew(records)) {
                    findings.problem("the marker of a transaction may be lost: " + describe(records)
                            + "; readers get these records, although they may have been aborted");
                }
            } else if (end == null || !BatchDescriptor.isTransactionalId(records.producerId())) {
                hide(records);
            } else {
                ended.put(records.with(run -> run.nextOffset() <= end.belowOffset(), next), end);
                hide(records.with(run -> run.nextOffset() > end.belowOffset() && !isOpenKnown, next));
            }
        }
        ended.keySet().removeIf(records -> records.runs().isEmpty());
        final Set<TransactionKey> wanted = new HashSet<>();
        ended.forEach((records, end) -> wanted.addAll(candidates(records, end)));
        final Map<TransactionKey, Boolean> known =
                outcomes == null || wanted.isEmpty() ? Map.of() : outcomes.find(wanted);
        ended.forEach((records, end) -> {
            final List<Boolean> results =
                    candidates(records, end).stream().map(known::get).distinct().toList();
            addMarker(records, end, results.size() == 1 ? results.get(0) : null);
        });
    }

    private boolean isLossNew(Unmarked records) {
        return free.ceilingKey(records.firstOffset()) != null;
    }

    private List<TransactionKey> candidates(Unmarked records, Ended end) {
        return !isLossNew(records) || end.number() - records.endedNumber() > NUMBERS_MAX
                ? List.of()
                : IntStream.rangeClosed(records.endedNumber() + 1, end.number())
                        .mapToObj(number -> new TransactionKey(records.producerId(), number))
                        .toList();
    }

    private void addMarker(Unmarked records, Ended end, @Nullable Boolean commits) {
        // Without any marker, compaction would wait for one, or the producer's next marker would cover the records.
        final long offset = commits != null || records.next() == null ? takeOffset(records, end) : -1;
        if (offset >= 0) {
            final BatchBuilder builder = new BatchBuilder(TransactionMarker.BATCH_BYTES_MAX);
            // If the outcome is unknown, the marker does not name the records, so a later check finds them again.
            final long firstOffset = commits == null ? offset : records.firstOffset();
            new TransactionMarker(
                            records.producerId(),
                            records.epoch(),
                            Boolean.TRUE.equals(commits),
                            end.number(),
                            firstOffset)
                    .build(builder, Math.max(0, records.timestamp()));
            added.put(offset, MarkerRepair.bytesOf(builder));
        }
        if (offset >= 0 && commits != null) {
            findings.problem("the marker of a transaction is lost: " + describe(records) + "; other logs show that it "
                    + (commits ? "committed" : "aborted") + ", so salvage writes a new marker at offset " + offset);
        } else {
            hide(records);
        }
    }

    /** Returns -1 if there is none. A range that may have held records keeps an offset, which readers report. */
    private long takeOffset(Unmarked records, Ended end) {
        final Map<Long, Long> ranges = free.subMap(records.nextOffset(), end.belowOffset());
        for (final Map.Entry<Long, Long> range : ranges.entrySet()) {
            final long offset = range.getValue() - 1;
            if (offset < end.belowOffset() && offset - range.getKey() >= (ranges.size() == 1 ? 0 : 1)) {
                range.setValue(offset);
                return offset;
            }
        }
        return -1;
    }

    private void hide(Unmarked records) {
        for (final Run run : records.runs()) {
            findings.hidden(new HiddenTransaction(
                    log, records.producerId(), run.firstOffset(), run.nextOffset(), run.records()));
        }
    }

    private String describe(Unmarked records) {
        return "log=" + log + ", producerId=" + records.producerId() + ", firstOffset=" + records.firstOffset()
                + ", nextOffset=" + records.nextOffset();
    }

    /** A leader's own abort repeats the number of the marker before it, which may be the lost one. */
    private static @Nullable Ended endedBefore(TransactionMarker next) {
        return next.firstOffset() < 0 ? null : new Ended(next.number() - (next.commits() ? 1 : 0), next.firstOffset());
    }

    private @Nullable ProducerSnapshot newestSnapshot() throws IOException {
        final long offset = logDir.fileSystem().list(logDir.directory()).stream()
                .mapToLong(file -> LogFile.SNAPSHOT.offsetOf(file.getFileName().toString()))
                .max()
                .orElse(-1);
        final ByteBuffer content = offset < 0 ? null : logDir.readDerived(offset, LogFile.SNAPSHOT, SNAPSHOT_BYTES_MAX);
        return content == null ? null : ProducerSnapshot.decode(offset, content);
    }

    private static Map<Long, Ended> endedIn(ProducerSnapshot snapshot) {
        final Map<Long, Ended> ended = new HashMap<>();
        snapshot.forEach(new ProducerHandler() {
            @Override
            public void onBatch(long id, short epoch, int baseSequence, long baseOffset, long nextOffset, long time) {}

            @Override
            public void onMarker(long id, short epoch, int number) {
                ended.put(id, new Ended(number, snapshot.offset()));
            }

            @Override
            public void onTransactionalBatch(long id, short epoch, long baseOffset, long timestamp) {
                ended.put(id, new Ended(ended.getOrDefault(id, new Ended(0, 0)).number(), baseOffset));
            }
        });
        return ended;
    }
}
