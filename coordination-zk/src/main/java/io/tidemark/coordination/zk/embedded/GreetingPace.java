package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.zk.embedded.MemberList.Member;

/**
 * Decides how long a member waits before it greets another one again. The pause doubles while the outcome stays the
 * same. That does not delay a returning member, which greets the others itself. Not thread-safe.
 */
final class GreetingPace {
    static final long SHORT_PAUSE_MS = 400;
    static final long LONG_PAUSE_MS = 5_000;

    /** Keeps the last reply among the recent {@link Contacts}, even if a handshake is slow. */
    static final long UNSETTLED_PAUSE_MS = 1_000;

    private final Member to;
    private Outcome last = Outcome.SETTLED;
    private long pauseMs;

    /** The result of an attempt to greet. */
    enum Outcome {
        /** The other member is admitted, and this one has a quorum. */
        SETTLED,
        /** The other member replied, but it is not admitted or this one has no quorum. */
        REPLIED,
        /** No connection was opened, or no reply came in time. */
        ABSENT,
        /** The handshake failed, or the other side closed the connection. */
        FAILED
    }

    GreetingPace(Member to) {
        this.to = to;
    }

    long pauseMsAfter(Outcome outcome, Roster roster) {
        long doubledMs = outcome == last ? 2 * pauseMs : SHORT_PAUSE_MS;
        last = outcome;
        pauseMs = switch (outcome) {
            case SETTLED -> LONG_PAUSE_MS;
            case REPLIED -> Math.min(doubledMs, UNSETTLED_PAUSE_MS);
            case ABSENT -> mayStartAlone(roster) ? SHORT_PAUSE_MS : Math.min(doubledMs, LONG_PAUSE_MS);
            case FAILED -> Math.min(doubledMs, LONG_PAUSE_MS);
        };
        return pauseMs;
    }

    /**
     * The oldest member of a changed list may once have been the only one. If it returns with that URI or with a backup
     * of that time, it knows no member to greet, and must be greeted before it forms a quorum alone.
     */
    private boolean mayStartAlone(Roster roster) {
        return roster.version() > 0 && roster.all().get(0).serverId() == to.serverId();
    }
}
