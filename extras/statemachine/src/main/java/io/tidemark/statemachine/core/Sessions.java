package io.tidemark.statemachine.core;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Each host's last applied sequence and unconfirmed results. A session starts with its first command. A command of an
 * unknown session is new if it was first sent after the last command of every evicted session.
 */
final class Sessions {
    private final Limits limits;

    /** Ordered by last applied command. Not in access order, which a lookup on one host would change. */
    private final Map<Long, Session> byHost = new LinkedHashMap<>();

    /** The last entry, which a run of commands from one host need not look up or move. */
    private @Nullable Session newest;

    private long newestHost;
    private long evictedOffset = -1;
    private long resultBytes;

    private record Result(long sequence, Outcome outcome) {}

    private static final class Session {
        final ArrayDeque<Result> results = new ArrayDeque<>(2);
        long sequence;
        long offset;
    }

    Sessions(Limits limits) {
        this.limits = limits;
    }

    /** Returns the outcome of a command that must not be applied again, or null if the command is new. */
    @Nullable
    Outcome find(long host, long sequence, long floor) {
        final Session session = newest != null && host == newestHost ? newest : byHost.get(host);
        if (session == null) {
            return floor <= evictedOffset ? Outcome.EXPIRED : null;
        }
        if (sequence > session.sequence) {
            return null;
        }
        for (Result result : session.results) {
            if (result.sequence == sequence) {
                return result.outcome;
            }
        }
        return Outcome.EXPIRED;
    }

    void add(long host, long sequence, long confirmed, long offset, Outcome outcome) {
        final Session session = newest != null && host == newestHost ? newest : makeNewest(host);
        session.sequence = sequence;
        session.offset = offset;
        while (!session.results.isEmpty() && session.results.getFirst().sequence < confirmed) {
            dropResult(session);
        }
        retain(session, sequence, outcome);
        if (byHost.size() > limits.sessions() || resultBytes > limits.resultBytes()) {
            evict();
        }
    }

    private Session makeNewest(long host) {
        final Session known = byHost.remove(host);
        final Session session = known == null ? new Session() : known;
        byHost.put(host, session);
        newest = session;
        newestHost = host;
        return session;
    }

    private void retain(Session session, long sequence, Outcome outcome) {
        session.results.add(new Result(sequence, outcome));
        resultBytes += outcome.retainedBytes();
    }

    private void dropResult(Session session) {
        resultBytes -= session.results.removeFirst().outcome.retainedBytes();
    }

    private void evict() {
        final Iterator<Session> oldestFirst = byHost.values().iterator();
        while (byHost.size() > limits.sessions() || resultBytes > limits.resultBytes()) {
            final Session session = oldestFirst.next();
            final boolean whole = byHost.size() > limits.sessions();
            while (!session.results.isEmpty() && (whole || resultBytes > limits.resultBytes())) {
                dropResult(session);
            }
            if (whole) {
                evictedOffset = session.offset;
                oldestFirst.remove();
            }
        }
    }

    void write(DataOutput out) throws IOException {
        out.writeLong(evictedOffset);
        out.writeInt(byHost.size());
        for (Map.Entry<Long, Session> entry : byHost.entrySet()) {
            final Session session = entry.getValue();
            out.writeLong(entry.getKey());
            out.writeLong(session.sequence);
            out.writeLong(session.offset);
            out.writeInt(session.results.size());
            for (Result result : session.results) {
                out.writeLong(result.sequence);
                result.outcome.write(out);
            }
        }
    }

    void read(DataInput in) throws IOException {
        byHost.clear();
        newest = null;
        resultBytes = 0;
        evictedOffset = in.readLong();
        for (int sessions = in.readInt(); sessions > 0; sessions--) {
            final Session session = new Session();
            byHost.put(in.readLong(), session);
            session.sequence = in.readLong();
            session.offset = in.readLong();
            for (int results = in.readInt(); results > 0; results--) {
                retain(session, in.readLong(), Outcome.read(in));
            }
        }
    }
}
