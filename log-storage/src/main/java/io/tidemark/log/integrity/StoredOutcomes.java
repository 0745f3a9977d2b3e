package io.tidemark.log.integrity;

import io.tidemark.log.InvalidBatchException;
import io.tidemark.log.RecordBatch;
import io.tidemark.log.RecordCursor;
import io.tidemark.log.TopicPartition;
import io.tidemark.log.TransactionMarker;
import io.tidemark.log.io.FileHandle;
import io.tidemark.log.io.FileSystem;
import io.tidemark.log.io.FileSystem.OpenMode;
import io.tidemark.log.layout.LogFile;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.recovery.BatchSearch;
import io.tidemark.log.recovery.BatchSearch.Frame;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import org.agrona.DirectBuffer;

/**
 * Finds the outcomes of transactions in the logs of a broker's data directory: in the coordinator's records, which
 * docs/internals/format.md specifies, and in commit markers. An abort marker proves nothing, because a leader's own
 * abort repeats the number of the marker before it (R27).
 */
public final class StoredOutcomes {
    private static final String GROUPS = "__groups";
    private static final int TRANSACTION_RECORD = 3;
    private static final int NUMBER = 12;
    private static final int STATE = 16;

    /** The states committing, aborting, committed and aborted. */
    private static final Map<Integer, Boolean> COMMITS = Map.of(2, true, 3, false, 4, true, 5, false);

    /** One transaction. */
    record TransactionKey(long producerId, int number) {}

    private final FileSystem fileSystem;
    private final Path dataDirectory;
    private final ToLongFunction<TopicPartition> highWatermarks;

    public StoredOutcomes(FileSystem fileSystem, Path dataDirectory, ToLongFunction<TopicPartition> highWatermarks) {
        this.fileSystem = fileSystem;
        this.dataDirectory = dataDirectory;
        this.highWatermarks = highWatermarks;
    }

    /** Reads logs until it knows whether each transaction has committed. The result lacks those that it cannot find. */
    Map<TransactionKey, Boolean> find(Set<TransactionKey> wanted) throws IOException {
        final Map<TransactionKey, Boolean> found = new HashMap<>();
        final List<Path> logs = fileSystem.list(dataDirectory).stream()
                .filter(fileSystem::isDirectory)
                .sorted(Comparator.comparingLong(this::decidedBelow).reversed())
                .toList();
        for (final Path log : logs) {
            try {
                for (final Path file : fileSystem.list(log)) {
                    if (found.size() < wanted.size()
                            && LogFile.SEGMENT.offsetOf(file.getFileName().toString()) >= 0) {
                        read(file, decidedBelow(log), wanted, found);
                    }
                }
            } catch (final IOException | InvalidBatchException unreadable) {
                // The disk is faulty, and this log must not stop the salvage of another. The report lists the records.
            }
        }
        return found;
    }

    /** A decision above the high watermark may have been replaced. Returns 0 for a log of another topic. */
    private long decidedBelow(Path log) {
        final String name = log.getFileName().toString();
        return name.matches(GROUPS + "-\\d{1,9}")
                ? highWatermarks.applyAsLong(
                        new TopicPartition(GROUPS, Integer.parseInt(name.substring(GROUPS.length() + 1))))
                : 0;
    }

    private void read(Path path, long decidedBelow, Set<TransactionKey> wanted, Map<TransactionKey, Boolean> found)
            throws IOException {
        try (FileHandle file = fileSystem.open(path, OpenMode.READ)) {
            final BatchSearch search = new BatchSearch(file, file.size());
            final RecordBatch batch = new RecordBatch();
            for (Frame frame = search.at(0); frame != null; frame = search.at(frame.end())) {
                final DirectBuffer head = frame.transactionHead();
                if (head != null) {
                    final TransactionMarker marker = TransactionCheck.markerIn(head, 0, head.capacity());
                    if (marker != null && marker.commits()) {
                        add(new TransactionKey(marker.producerId(), marker.number()), true, wanted, found);
                    }
                } else if (frame.isWithin(0, decidedBelow)) {
                    final ByteBuffer bytes = ByteBuffer.allocate(frame.size());
                    file.read(bytes, frame.position());
                    addDecisions(batch.wrap(Buffers.wrap(bytes.array()), 0, frame.size()), wanted, found);
                }
            }
        }
    }

    private static void addDecisions(
            RecordBatch batch, Set<TransactionKey> wanted, Map<TransactionKey, Boolean> found) {
        for (final RecordCursor record = batch.streamRecords(); record.next(); ) {
            if (record.keyLength() >= Integer.BYTES
                    && record.valueLength() >= STATE + Integer.BYTES
                    && ByteBuffer.wrap(record.key()).getInt() == TRANSACTION_RECORD) {
                final ByteBuffer value = ByteBuffer.wrap(record.value());
                final Boolean commits = COMMITS.get(value.getInt(STATE));
                if (commits != null) {
                    add(new TransactionKey(value.getLong(0), value.getInt(NUMBER)), commits, wanted, found);
                }
            }
        }
    }

    private static void add(
            TransactionKey id, boolean commits, Set<TransactionKey> wanted, Map<TransactionKey, Boolean> found) {
        if (wanted.contains(id)) {
            found.putIfAbsent(id, commits);
        }
    }
}
