package io.tidemark.client.internal;

import io.tidemark.client.AuthorizationException;
import io.tidemark.client.Client;
import io.tidemark.client.ClientClosedException;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.log.MissingCodecException;
import io.tidemark.log.TopicPartition;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.agrona.concurrent.NanoClock;

/**
 * The lag of a group, for the command line, the metrics and the status page: the offsets from the group's position to
 * the partition's last record. The markers and aborted records after that record do not count.
 */
public final class Lag {
    private static final int FETCH_BYTES = 64 * 1024;
    private static final Duration POLL = Duration.ofMillis(5);
    private static final int WINDOW_GROWTH = 8;

    /** The offsets from the lowest position that matters up to the high watermark. */
    public record Range(long from, long end) {}

    /** Reads ever larger windows, backwards from the high watermark. */
    private static final class Search {
        private final long floor;
        private long from;
        private long to;
        private long recordEnd = -1;

        Search(Range range) {
            floor = range.from;
            to = range.end;
            from = Math.max(floor, to - 2);
        }

        void widen() {
            final long length = WINDOW_GROWTH * (to - from);
            to = from;
            from = Math.max(floor, to - length);
        }
    }

    private Lag() {}

    /** Returns the offset at which a group continues. {@code committed} is negative if the group has no offset. */
    public static long position(long committed, long logStart) {
        return Math.max(committed, logStart);
    }

    /** Returns the lag, given a result of {@link #recordEnds} or else the high watermark. */
    public static long of(long committed, long logStart, long recordEnd) {
        return Math.max(0, recordEnd - position(committed, logStart));
    }

    /**
     * Returns the offset after the last record in each range, or the range's start if it has none. Blocks for about the
     * timeout. The result lacks a partition that has an open transaction, or could not be read in time.
     */
    public static Map<TopicPartition, Long> recordEnds(
            Client client, Map<TopicPartition, Range> ranges, Duration timeout) {
        final Map<TopicPartition, Long> found = new HashMap<>();
        if (ranges.isEmpty()) {
            return found;
        }
        final NanoClock clock =
                ((TidemarkClient) client).agent().started().join().clock();
        final ConsumerConfig config = ConsumerConfig.builder()
                .isolationLevel(IsolationLevel.READ_COMMITTED)
                .fetchMaxBytes(FETCH_BYTES)
                .build();
        try (Consumer consumer = client.consumer(config)) {
            final Map<TopicPartition, Search> searches = begin(consumer, ranges);
            final long deadlineNs = Deadlines.after(clock.nanoTime(), Deadlines.durationNs(timeout));
            while (!searches.isEmpty()
                    && !Deadlines.passed(clock.nanoTime(), deadlineNs)
                    && !Thread.currentThread().isInterrupted()) {
                poll(consumer, searches);
                searches.entrySet().removeIf(next -> advance(consumer, next.getKey(), next.getValue(), found));
            }
        } catch (ClientClosedException e) {
            throw e;
        } catch (TidemarkException e) {
            // The caller may lack the right to read, or a topic is gone. The high watermark is an upper bound.
        }
        return found;
    }

    private static Map<TopicPartition, Search> begin(Consumer consumer, Map<TopicPartition, Range> ranges) {
        final Map<TopicPartition, Long> stableEnds = consumer.endOffsets(ranges.keySet());
        final Map<TopicPartition, Search> searches = new HashMap<>();
        ranges.forEach((name, range) -> {
            if (stableEnds.getOrDefault(name, -1L) >= range.end) {
                searches.put(name, new Search(range));
            }
        });
        consumer.assign(searches.keySet());
        searches.forEach((name, search) -> consumer.seek(name, search.from));
        return searches;
    }

    private static void poll(Consumer consumer, Map<TopicPartition, Search> searches) {
        try {
            consumer.poll(POLL, record -> {
                final Search search = searches.get(new TopicPartition(record.topic(), record.partition()));
                if (search != null && record.offset() < search.to) {
                    search.recordEnd = record.offset() + 1;
                }
            });
        } catch (ClientClosedException | AuthorizationException e) {
            throw e;
        } catch (TidemarkException | MissingCodecException e) {
            // One partition cannot be read, and the others continue.
        }
    }

    /** Returns whether the search has ended. */
    private static boolean advance(
            Consumer consumer, TopicPartition name, Search search, Map<TopicPartition, Long> found) {
        if (consumer.position(name) < search.to) {
            return false;
        }
        if (search.recordEnd < 0 && search.from > search.floor) {
            search.widen();
            consumer.seek(name, search.from);
            return false;
        }
        found.put(name, Math.max(search.floor, search.recordEnd));
        consumer.pause(List.of(name));
        return true;
    }
}
