package io.tidemark.client.internal.producer;

import io.tidemark.client.FailedSendsException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.text.LogText;
import io.tidemark.wire.ErrorCode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.agrona.concurrent.NanoClock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the failed sends of one producer that the application has not seen, so that they are logged, and thrown once.
 * Thread-safe. It has a lock, because any thread may fail a send or look at one. A stored record never takes it.
 */
final class UnseenFailures {
    /** In place of a thread's id: only a close throws the failure. */
    static final long NO_THREAD = -1;

    static final int GROUPS_MAX = 256;

    /** The least time between two warnings, and the time that the application has to look at a failure before one. */
    private static final long LOG_DELAY_NS = 1_000_000_000L;

    private static final int NAMED_MAX = 5;
    private static final Key MERGED = new Key(NO_THREAD, "(several)", ErrorCode.NONE, false);
    private static final Logger LOG = LoggerFactory.getLogger(UnseenFailures.class);

    private final NanoClock clock;

    /** The oldest first. Guarded by this, like the fields of the groups and entries. */
    private final Map<Key, Group> groups = new LinkedHashMap<>();

    private long quietUntilNs;
    private volatile boolean isEmpty = true;

    private record Key(long thread, String topic, ErrorCode reason, boolean outcomeUnknown) {}

    /** Failures of one kind. Only the first is kept, so a million failed sends need no more memory than one. */
    private static final class Group {
        private final Key key;
        private final TidemarkException first;
        private long unthrown;
        private long unlogged;
        private long logAtNs;
        private boolean outcomeUnknown;

        /** The group that has taken over the counts, at the limit on groups. */
        private @Nullable Group heir;

        Group(Key key, TidemarkException first) {
            this.key = key;
            this.first = first;
            this.outcomeUnknown = first.outcomeUnknown();
        }
    }

    /** The share of one send in the counts of its group. */
    final class Entry {
        private final Group group;
        private boolean isPassedOn;
        private boolean isSeen;

        private Entry(Group group) {
            this.group = group;
        }

        /** Withdraws the failure from what is thrown, and if it is surely seen, from what is logged. Idempotent. */
        void withdraw(boolean isSurelySeen) {
            synchronized (UnseenFailures.this) {
                final Group counts = Objects.requireNonNullElse(group.heir, group);
                if (!isPassedOn && counts.unthrown > 0) {
                    counts.unthrown--;
                }
                if (isSurelySeen && !isSeen && counts.unlogged > 0) {
                    counts.unlogged--;
                }
                isPassedOn = true;
                isSeen |= isSurelySeen;
                removeIfSettled(counts);
            }
        }
    }

    UnseenFailures(NanoClock clock) {
        this.clock = clock;
        this.quietUntilNs = clock.nanoTime();
    }

    /** Counts failed sends of the thread with this id. */
    synchronized Entry add(long thread, String topic, TidemarkException failure, int count) {
        final Entry entry = new Entry(groupOf(thread, topic, failure));
        mergeOldest();
        addTo(entry.group, count, count);
        return entry;
    }

    private Group groupOf(long thread, String topic, TidemarkException failure) {
        isEmpty = false;
        return groups.computeIfAbsent(
                new Key(thread, topic, failure.reason(), failure.outcomeUnknown()), key -> new Group(key, failure));
    }

    private void addTo(Group group, long unthrown, long unlogged) {
        if (group.unlogged == 0) {
            group.logAtNs = Deadlines.after(clock.nanoTime(), LOG_DELAY_NS);
        }
        group.unthrown += unthrown;
        group.unlogged += unlogged;
    }

    /** The threads of the oldest groups have most likely ended, so their failures are left to the close. */
    private void mergeOldest() {
        while (groups.size() > GROUPS_MAX) {
            final Group oldest = groups.values().stream()
                    .filter(group -> !group.key.equals(MERGED))
                    .findFirst()
                    .orElseThrow();
            final Group heir = groups.computeIfAbsent(MERGED, key -> new Group(key, oldest.first));
            addTo(heir, oldest.unthrown, oldest.unlogged);
            heir.outcomeUnknown |= oldest.outcomeUnknown;
            oldest.heir = heir;
            groups.remove(oldest.key);
        }
    }

    private void removeIfSettled(Group group) {
        if (group.unthrown == 0 && group.unlogged == 0) {
            groups.remove(group.key, group);
            isEmpty = groups.isEmpty();
        }
    }

    boolean isEmpty() {
        return isEmpty;
    }

    /** Logs the failures that the application has had time to look at. */
    void tick(long nowNs) {
        if (!isEmpty) {
            log(group -> Deadlines.passed(nowNs, quietUntilNs) && Deadlines.passed(nowNs, group.logAtNs));
        }
    }

    /** Logs what is left, because the producer has ended. */
    void logAll() {
        if (!isEmpty) {
            log(group -> true);
        }
    }

    private void log(Predicate<Group> isDue) {
        final String text;
        synchronized (this) {
            final List<Group> due = select(group -> group.unlogged > 0 && isDue.test(group));
            if (due.isEmpty()) {
                return;
            }
            text = describe(due, group -> group.unlogged);
            quietUntilNs = Deadlines.after(clock.nanoTime(), LOG_DELAY_NS);
            for (Group group : due) {
                group.unlogged = 0;
                removeIfSettled(group);
            }
        }
        LOG.warn("{}", LogText.escape(text));
    }

    /** Throws the failures of the caller's own sends. Those of another thread are for that thread's flush. */
    void throwOwn() {
        if (!isEmpty) {
            final long thread = Thread.currentThread().getId();
            throwOnce(group -> group.key.thread == thread);
        }
    }

    void throwAll() {
        if (!isEmpty) {
            throwOnce(group -> true);
        }
    }

    private void throwOnce(Predicate<Group> isWanted) {
        log(group -> isWanted.test(group) && Deadlines.passed(clock.nanoTime(), quietUntilNs));
        synchronized (this) {
            final List<Group> wanted = select(group -> group.unthrown > 0 && isWanted.test(group));
            if (wanted.isEmpty()) {
                return;
            }
            final FailedSendsException thrown = new FailedSendsException(
                    describe(wanted, group -> group.unthrown),
                    wanted.get(0).first,
                    wanted.stream().anyMatch(group -> group.outcomeUnknown));
            for (Group group : wanted) {
                retire(group);
            }
            throw thrown;
        }
    }

    /** Later failures get a new group, or a look at a thrown one would withdraw one of them. The log may be due yet. */
    private void retire(Group thrown) {
        final long unlogged = thrown.unlogged;
        thrown.unthrown = 0;
        thrown.unlogged = 0;
        removeIfSettled(thrown);
        if (unlogged > 0) {
            addTo(groupOf(NO_THREAD, thrown.key.topic, thrown.first), 0, unlogged);
        }
    }

    private List<Group> select(Predicate<Group> isWanted) {
        return groups.values().stream().filter(isWanted).toList();
    }

    private static String describe(List<Group> failed, ToLongFunction<Group> count) {
        final String causes = failed.stream()
                .map(group -> "[topic=" + group.key.topic + ", cause=" + group.first.getMessage() + "]")
                .distinct()
                .limit(NAMED_MAX)
                .collect(Collectors.joining(", "));
        return "sends have failed, and no callback or caller has seen it: count="
                + failed.stream().mapToLong(count).sum() + ", first=" + causes
                + "; to handle each failure, join the future of its send or pass a callback";
    }
}
