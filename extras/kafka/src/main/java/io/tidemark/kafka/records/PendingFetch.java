package io.tidemark.kafka.records;

import io.tidemark.fetch.ConsumeService;
import io.tidemark.kafka.broker.Timers;
import io.tidemark.kafka.call.ClientSession;
import io.tidemark.kafka.call.KafkaCall;
import io.tidemark.kafka.records.FetchState.Offsets;
import io.tidemark.partition.PartitionId;
import io.tidemark.wire.Schema;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.jspecify.annotations.Nullable;

/**
 * Fills the reply to one Fetch within its byte limits, and waits for more records if there are too few.
 *
 * <p>Reads start at the partition that the previous reply had no room for. They are added in that order, whichever lane
 * replies first, and the first is added whatever its size. Every partition therefore gets its turn.
 *
 * <p>A partition whose records are not in memory is read again after its load, and does not delay the others.
 *
 * <p>A log can end with batches that have no record, after a compaction or a restore. Most clients move past them, but
 * KafkaJS fetches the same offset again at once, thousands of times a second. So after a reply that had nothing else,
 * such batches no longer end the wait.
 *
 * <p>The connection's next request ends the wait too, within the limit of {@link FetchState#tryEndEarly}. Otherwise the
 * last request of a Java consumer that closes would wait for up to {@code fetch.max.wait.ms}.
 */
final class PendingFetch {
    /** The default of Kafka's broker setting fetch.max.bytes. */
    private static final int REPLY_BYTES_MAX = 55 * 1024 * 1024;
    /** Bounds the leases that a large minimum size can collect. */
    private static final int READS_KEPT_MAX = 1024;

    /** A reply with this many aborted transactions is full. They take heap, unlike its records. */
    private static final int ABORTED_MAX = 16 * 1024;

    private static final int WINDOW_MAX = 256;
    /** The first window of committed reads, because each in flight holds its aborted transactions. */
    private static final int COMMITTED_WINDOW = 4;

    private static final long POLL_MS = 100;
    /** How long a reply without any records may wait for a load, however short the wait of the Fetch. */
    private static final long LOAD_WAIT_MS = 500;

    private final KafkaCall call;
    private final FetchReply reply;
    private final Map<PartitionId, FetchedPartition> partitions;
    private final FetchState state;
    private final int minBytes;
    private final int maxBytes;
    private final ArrayDeque<FetchedPartition> unread = new ArrayDeque<>();
    private final ArrayDeque<FetchedPartition> reading = new ArrayDeque<>();
    private final Set<PartitionId> watched = new HashSet<>();
    private final Set<PartitionId> loading = new HashSet<>();
    private final List<FetchedPartition> polled = new ArrayList<>();
    private Timers.@Nullable Timer deadline;
    private Timers.@Nullable Timer poll;
    private Timers.@Nullable Timer loadDeadline;
    private boolean isLoadOverdue;
    private boolean hasRequestBehind;
    private @Nullable PartitionId firstSkipped;
    /** The reads allowed in flight. It grows while they return little, so that few records are read in vain. */
    private int window;

    /** The first reads that have not started. They are charged in advance, so an admitted Fetch does not grow. */
    private int prepaidReads;

    private int bytes;

    /** The part of {@link #bytes} that belongs to reads without a record. */
    private int emptyBytes;

    private int readsKept;
    private int aborted;
    private boolean isFull;
    /** Whether to reply as soon as the queued reads are done. */
    private boolean isDue;

    PendingFetch(FetchRequestData request, KafkaCall call, FetchReply reply, FetchState state) {
        this.call = call;
        this.reply = reply;
        this.partitions = reply.partitions();
        this.state = state;
        this.maxBytes = Math.max(1, Math.min(request.maxBytes(), REPLY_BYTES_MAX));
        this.minBytes = Math.min(request.minBytes(), maxBytes);
    }

    void start(int maxWaitMs) {
        state.onStarted(this);
        isDue = maxWaitMs <= 0 || minBytes <= 0;
        if (!isDue) {
            deadline = call.session().schedule(Math.min(maxWaitMs, ConsumeService.WAIT_MAX_MS), this::onDeadline);
            call.whenRequestBehind(this::onRequestBehind);
        }
        List<FetchedPartition> order = new ArrayList<>(partitions.values());
        Collections.rotate(order, -Math.max(0, order.indexOf(partitions.get(state.firstSkipped()))));
        int largestRead = 1;
        for (FetchedPartition partition : order) {
            largestRead = Math.max(largestRead, partition.remainingBytes());
            if (!isDue && partition.replyFrom(state.watched(partition.id()))) {
                watched.add(partition.id());
            } else {
                unread.add(partition);
            }
        }
        window = Math.max(1, maxBytes / largestRead);
        window = state.requests().readsCommitted() ? Math.min(window, COMMITTED_WINDOW) : window;
        prepaidReads = unread.size();
        call.retain((long) prepaidReads * ClientSession.CALLBACK_BYTES);
        advance();
    }

    private void onDeadline() {
        if (!hasRequestBehind) {
            state.onWaitedAlone();
        }
        isDue = true;
        advance();
    }

    private void onRequestBehind() {
        hasRequestBehind = true;
        if (!isDue && state.tryEndEarly()) {
            isDue = true;
            advance();
        }
    }

    /** {@code woken} is given if the session had left the partition out of this Fetch. */
    void onWatchEnded(PartitionId id, FetchSession.@Nullable Cached woken, Offsets offsets, boolean hasFailed) {
        FetchedPartition partition;
        if (woken == null) {
            partition = watched.remove(id) ? partitions.get(id) : null;
        } else if (isDue) {
            // The next Fetch reads it.
            return;
        } else {
            partition = reply.add(reply.partFor(woken.topic()), woken.request());
            if (partition != null) {
                partition.replyFrom(offsets);
                window = Math.min(window, Math.max(1, maxBytes / Math.max(1, partition.remainingBytes())));
            }
            isDue = reply.hasError();
        }
        if (partition == null) {
            advance();
            return;
        }
        if (hasFailed) {
            // The lane may reject the next watch as well.
            readLater(partition);
        } else {
            unread.add(partition);
            advance();
        }
    }

    void onLoaded(PartitionId id) {
        FetchedPartition partition = partitions.get(id);
        if (partition != null && loading.remove(id)) {
            unread.add(partition);
            advance();
        }
    }

    private void advance() {
        while (!reading.isEmpty() && !reading.getFirst().isReading()) {
            onRead(reading.removeFirst());
        }
        while (!unread.isEmpty() && mayRead()) {
            FetchedPartition partition = unread.removeFirst();
            reading.add(partition);
            if (prepaidReads > 0) {
                prepaidReads--;
                call.retain(-ClientSession.CALLBACK_BYTES);
            }
            // A full reply still needs each partition's offsets or error.
            int limit = isFull ? Schema.NO_RECORDS : Math.min(partition.remainingBytes(), maxBytes - bytes);
            partition.read(state, limit, this::advance);
        }
        if (isDue && reading.isEmpty() && (bytes > 0 || loading.isEmpty() || isLoadOverdue)) {
            finish();
        }
    }

    private boolean mayRead() {
        return reading.size() < (isFull ? WINDOW_MAX : Math.min(window, WINDOW_MAX));
    }

    private void onRead(FetchedPartition partition) {
        Offsets offsets = partition.offsets();
        int size = partition.readBytes();
        window = Math.max(1, size <= partition.remainingBytes() / 2 ? window + 1 : window - 1);
        if (offsets == null) {
            // The Java consumer repeats a failed Fetch at once, so an error that can last for hours waits out this one.
            isDue |= !partition.awaitsReplicas();
        } else if (partition.isCold()) {
            load(partition);
        } else if (size > 0
                && aborted < ABORTED_MAX
                && (bytes == 0 || size <= Math.min(partition.remainingBytes(), maxBytes - bytes))) {
            emptyBytes += partition.hasReadOnlyEmptyBatches() ? size : 0;
            aborted += partition.keepRead();
            bytes += size;
            readsKept++;
            isFull |= bytes >= maxBytes || aborted >= ABORTED_MAX;
            isDue |= bytes - (state.sentOnlyEmptyBatches() ? emptyBytes : 0) >= minBytes
                    || partition.hasMoreRecords()
                    || partition.hasAborted()
                    || readsKept >= READS_KEPT_MAX;
            if (!isDue) {
                watch(partition, offsets);
            }
        } else if (size > 0 || (isFull && partition.hasMoreRecords())) {
            partition.releaseRead();
            firstSkipped = firstSkipped == null ? partition.id() : firstSkipped;
            isFull |= size > maxBytes - bytes;
            isDue = true;
        } else if (deadline != null) {
            watch(partition, offsets);
        }
    }

    private void load(FetchedPartition partition) {
        if (!state.load(partition.id(), partition.position(), Math.min(partition.remainingBytes(), maxBytes))) {
            firstSkipped = firstSkipped == null ? partition.id() : firstSkipped;
            readLater(partition);
            return;
        }
        loading.add(partition.id());
        if (loadDeadline == null) {
            loadDeadline = call.session().schedule(LOAD_WAIT_MS, () -> {
                isLoadOverdue = true;
                advance();
            });
        }
    }

    /** Once the reply is due, a new watch serves only later Fetches. */
    private void watch(FetchedPartition partition, Offsets offsets) {
        if (!state.watch(partition.id(), offsets)) {
            readLater(partition);
        } else if (!isDue) {
            watched.add(partition.id());
        }
    }

    private void readLater(FetchedPartition partition) {
        if (isDue) {
            return;
        }
        if (polled.isEmpty()) {
            poll = call.session().schedule(POLL_MS, () -> {
                unread.addAll(polled);
                polled.clear();
                advance();
            });
        }
        polled.add(partition);
    }

    private void finish() {
        if (deadline != null) {
            deadline.cancel();
        }
        if (poll != null) {
            poll.cancel();
        }
        if (loadDeadline != null) {
            loadDeadline.cancel();
        }
        state.onFinished(firstSkipped, bytes > 0 && bytes == emptyBytes);
        for (FetchedPartition partition : partitions.values()) {
            if (partition.isQuiet(state.watched(partition.id()))) {
                state.session().setQuiet(partition.topic(), partition.id());
            }
        }
        FetchResponseData response = reply.response();
        call.reply(state.session().trim(bytes > 0 ? response.setThrottleTimeMs(0) : response));
    }

    /** Releases the leases that the call does not own yet. */
    void releaseReads() {
        reading.forEach(FetchedPartition::releaseRead);
    }
}
