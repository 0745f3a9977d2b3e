package io.tidemark.coordination.postgres;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.spi.WatchFeed;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The watches of a client. One query brings all of them up to date, from the keys in the history. Only the thread of
 * the calls may use {@link #refresh} and {@link #interrupt}; the rest is thread-safe.
 */
final class Watches {
    private final Store store;

    /** Whether each feed has its snapshot. */
    private final Map<WatchFeed, Boolean> feeds = new ConcurrentHashMap<>();

    private final AtomicLong announced = new AtomicLong();

    /** Every feed that has its snapshot has all changes up to this revision of this epoch. */
    private volatile long revision;

    private int epoch;

    Watches(Store store) {
        this.store = store;
    }

    void add(WatchFeed feed) {
        feeds.put(feed, false);
    }

    void remove(WatchFeed feed) {
        feeds.remove(feed);
    }

    /** Returns whether a refresh is due because the store has reached a revision. */
    boolean announce(long reached) {
        announced.accumulateAndGet(reached, Math::max);
        return !feeds.isEmpty() && reached > revision;
    }

    void refresh(Link link) {
        if ((announced.getAndSet(0) > revision || store.epoch() != epoch) && feeds.containsValue(true)) {
            List<WatchFeed> current = feeds(true);
            Store.Rows rows =
                    store.changes(link, current.stream().map(WatchFeed::dir).toList(), revision);
            if (rows.epoch != epoch || rows.pruned > revision) {
                current.forEach(feed -> feeds.replace(feed, false));
            } else {
                rows.changes.sort(Comparator.comparingLong(Change::revision));
                current.forEach(feed -> feed.changes(rows.changes, rows.revision));
                revision = rows.revision;
            }
        }
        for (WatchFeed feed : feeds(false)) {
            Store.Rows rows = store.subtree(link, feed.dir());
            // A feed whose snapshot is newer than the others drops the changes that it already has.
            if (!feeds.containsValue(true)) {
                epoch = rows.epoch;
                revision = rows.revision;
            }
            feed.snapshot(rows.listing());
            feeds.replace(feed, true);
        }
    }

    private List<WatchFeed> feeds(boolean hasSnapshot) {
        return feeds.entrySet().stream()
                .filter(feed -> feed.getValue() == hasSnapshot)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Tells the listeners of a lost connection or a rejection. The next refresh gives them a snapshot. */
    void interrupt(CoordinationException cause) {
        for (WatchFeed feed : List.copyOf(feeds.keySet())) {
            feeds.replace(feed, false);
            if (SqlErrors.isRejection(cause)) {
                feed.refuse(cause);
            } else if (feed.interruption().isEmpty()) {
                feed.degraded(cause);
            }
        }
    }

    void close() {
        feeds.keySet().forEach(WatchFeed::close);
    }
}
