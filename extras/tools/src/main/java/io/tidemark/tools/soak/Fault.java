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
        DRAIN(Scope.CLUSTER),
        RESTORE(Scope.BROKER),
        RESTORE_MEMBER(Scope.BROKER),
        EMPTY_MEMBER(Scope.BROKER),
        REPLACE_MEMBER(Scope.BROKER);

        final Scope scope;

        Kind(Scope scope) {
            this.scope = scope;
        }

        /** Returns whether a host loses stored data, which the cluster survives on one host at a time. */
        boolean losesData() {
            return this == WIPE || needsEmbedded();
        }

        /** Returns whether the fault exists with, or else without, an embedded ZooKeeper. */
        boolean appliesTo(boolean isEmbedded) {
            return isEmbedded ? scope != Scope.MEMBER && this != CUT_COORDINATION && this != MOVE : !needsEmbedded();
        }

        private boolean needsEmbedded() {
            return this == RESTORE || this == RESTORE_MEMBER || this == EMPTY_MEMBER || this == REPLACE_MEMBER;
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
