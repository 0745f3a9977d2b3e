package io.tidemark.tools.soak;

import io.tidemark.tools.soak.Fault.Kind;
import io.tidemark.tools.soak.Fault.Scope;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Derives rounds of overlapping faults from a seed. In each cycle, every kind starts one round.
 *
 * <p>A round starts with full ISRs and only its first fault may wipe or restore files, so every acknowledged record
 * must survive. After the first cycle broker 1 is never restarted, so that leaks accumulate in it. A rolling restart
 * covers the brokers from its target upwards.
 */
final class FaultPlan {
    /** The number of brokers, and of coordination members. Both are numbered from 1. */
    static final int NODES = 3;

    /** The broker whose disk can be filled. */
    static final int SMALL_DISK_BROKER = 3;

    private final Random random;
    private final List<Kind> kinds;
    private final List<Kind> remaining = new ArrayList<>();
    private int cycle;

    FaultPlan(long seed, Set<Kind> kinds) {
        this.random = new Random(seed);
        this.kinds = kinds.stream().sorted().toList();
    }

    List<Fault> nextRound() {
        if (remaining.isEmpty()) {
            remaining.addAll(kinds);
            Collections.shuffle(remaining, random);
            cycle++;
        }
        Fault first = draw(remaining.remove(0), Duration.ZERO);
        Duration delay =
                Duration.ofMillis(random.nextInt(1_000, (int) first.duration().toMillis()));
        List<Fault> candidates = kinds.stream()
                .map(kind -> draw(kind, delay))
                .filter(second -> canOverlap(first, second))
                .toList();
        return candidates.isEmpty()
                ? List.of(first)
                : List.of(first, candidates.get(random.nextInt(candidates.size())));
    }

    private Fault draw(Kind kind, Duration delay) {
        int firstRestartable = cycle == 1 ? 1 : 2;
        int target = switch (kind) {
            case FULL_DISK -> SMALL_DISK_BROKER;
            case ROLLING_RESTART -> firstRestartable;
            case KILL, WIPE, RESTORE, RESTORE_MEMBER, EMPTY_MEMBER, REPLACE_MEMBER ->
                random.nextInt(firstRestartable, NODES + 1);
            default -> random.nextInt(1, NODES + 1);
        };
        int peer = (target + random.nextInt(NODES - 1)) % NODES + 1;
        // Durations fall on both sides of the session TTL (6 s) and the replica lag limit (10 s).
        int durationMs = kind.scope == Scope.CLUSTER ? 3_000 : random.nextInt(1_500, 14_000);
        return new Fault(kind, target, peer, delay, Duration.ofMillis(durationMs));
    }

    private static boolean canOverlap(Fault first, Fault second) {
        if (second.kind().losesData() || second.kind() == Kind.ROLLING_RESTART) {
            return false;
        }
        Scope scope = second.kind().scope;
        if (first.kind() == Kind.ROLLING_RESTART) {
            return scope != Scope.BROKER;
        }
        return scope != first.kind().scope
                || ((scope == Scope.BROKER || scope == Scope.LINK) && first.target() != second.target());
    }
}
