package io.tidemark.tools.soak;

import java.time.Duration;
import java.util.Locale;

/**
 * A planned fault.
 *
 * @param target a broker id, or the number of a coordination member
 * @param peer the other broker of a link
 * @param delay the time from the start of the round
 */
record Fault(Kind kind, int target, int peer, Duration delay, Duration duration) {
    /** What a fault acts on. */
    enum Scope {
        BROKER,
        LINK,
        MEMBER,
        CLUSTER
    }

    /** The faults that the soak injects. */
    enum Kind {
        KILL(Scope.BROKER),
        PAUSE(Scope.BROKER),
        WIPE(Scope.BROKER),
        FULL_DISK(Scope.BROKER),
        ISOLATE(Scope.BROKER),
        CUT_COORDINATION(Scope.BROKER),
        CUT(Scope.LINK),
        ONE_WAY(Scope.LINK),
        KILL_MEMBER(Scope.MEMBER),
        PAUSE_MEMBER(Scope.MEMBER),
        ROLLING_RESTART(Scope.CLUSTER),
        OVERLOAD(Scope.CLUSTER),
        MOVE(Scope.CLUSTER),
        DRAIN(Scope.CLUSTER);

        final Scope scope;

        Kind(Scope scope) {
            this.scope = scope;
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    String describe() {
        String time = " durationMs=" + duration.toMillis();
        return switch (kind.scope) {
            case BROKER -> kind + " broker=" + target + time;
            case LINK -> kind + " from=" + target + " to=" + peer + time;
            case MEMBER -> kind + " member=" + target + time;
            case CLUSTER -> kind + (kind == Kind.DRAIN ? " broker=" + target : "");
        };
    }
}
