package io.tidemark.sim;

import io.tidemark.statemachine.core.Records;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** Checks what the hosts of a replicated counter apply, and what their callers see (S-01 to S-05, S-09). */
final class MachineRules {
    private static final long NONE = -1;

    private final Consumer<SimViolation> report;
    private final List<Increment> increments = new ArrayList<>();
    private final Linearizability<Long> history = new Linearizability<>(0L);
    private final Map<Long, State> statesByOffset = new HashMap<>();
    /** Whether each term is active, by token. */
    private final NavigableMap<Long, BooleanSupplier> terms = new TreeMap<>();

    private final NavigableSet<Long> termEnds = new TreeSet<>();

    /** Orders the starts and ends of calls. */
    private long tick;

    private record State(String host, long hash) {}

    /** One command, however often it is submitted. */
    static final class Increment {
        final int number;
        final long term;
        /** The lowest time that the command may get. */
        long timeMinMs;

        private final long start;
        private long offset = NONE;
        private long result = NONE;
        private boolean hasReturned;
        private boolean isRejected;

        private Increment(int number, long term, long start) {
            this.number = number;
            this.term = term;
            this.start = start;
        }

        boolean isApplied() {
            return offset != NONE;
        }

        boolean hasReturned() {
            return hasReturned;
        }

        boolean isRejected() {
            return isRejected;
        }

        @Override
        public String toString() {
            return "command=" + number + ", term=" + term + ", firstOffset=" + offset + ", firstResult=" + result;
        }
    }

    /** Violations are reported, not thrown, because a host catches what its machine throws. */
    MachineRules(Consumer<SimViolation> report) {
        this.report = report;
    }

    /** Starts a command that is valid only in a term, or in any with {@link Records#NO_TERM}. */
    Increment start(long term) {
        Increment increment = new Increment(increments.size(), term, tick++);
        increments.add(increment);
        return increment;
    }

    void onApplied(int number, long offset, long timeMs, long result) {
        Increment increment = increments.get(number);
        require("S-09", timeMs >= increment.timeMinMs, "the time has stopped at " + timeMs, increment);
        if (!increment.isApplied()) {
            increment.offset = offset;
            increment.result = result;
        }
        require("S-02", increment.offset == offset, "a command was applied again at " + offset, increment);
        require("S-02", !increment.isRejected, "a rejected command was applied", increment);
        checkTerm(increment);
    }

    void onState(String host, long nextOffset, long hash) {
        State first = statesByOffset.computeIfAbsent(nextOffset, key -> new State(host, hash));
        require("S-01", first.hash == hash, host + " has another state before offset " + nextOffset, first);
    }

    void onResult(Increment increment, long result) {
        require("S-02", result == increment.result, "a caller got the result " + result, increment);
        if (!increment.hasReturned) {
            increment.hasReturned = true;
            history.completed(
                    "increment to " + result, increment.start, tick++, value -> value + 1 == result ? result : null);
        }
    }

    /** Records that the only caller of a command was told that it will never be applied. */
    void onRejected(Increment increment) {
        increment.isRejected = true;
        require("S-02", !increment.isApplied(), "an applied command was reported as rejected", increment);
    }

    /** Starts a read, and returns the receiver of its result. */
    LongConsumer startRead() {
        long start = tick++;
        return result -> history.read("read " + result, start, tick++, value -> value == result);
    }

    void onTerm(long token, BooleanSupplier isActive) {
        require("S-05", terms.ceilingKey(token) == null, "the token " + token + " does not increase", terms.keySet());
        terms.forEach((other, active) ->
                require("S-05", !active.getAsBoolean(), "term " + token + " started during another", other));
        terms.put(token, isActive);
        onTermsEnded(token);
    }

    /** Records the offset of an accepted claim or resignation. A token is the offset of its term's claim. */
    void onTermsEnded(long offset) {
        if (termEnds.add(offset)) {
            increments.forEach(this::checkTerm);
        }
    }

    private void checkTerm(Increment increment) {
        if (increment.term != Records.NO_TERM) {
            long end = Objects.requireNonNullElse(termEnds.higher(increment.term), Long.MAX_VALUE);
            require("S-04", increment.offset < end, "a command was applied after its term ended at " + end, increment);
        }
    }

    /** Checks the callers' history. Call once, at the end. */
    void checkHistory() {
        for (Increment increment : increments) {
            if (!increment.hasReturned && !increment.isRejected) {
                history.unknown("increment", increment.start, value -> value + 1);
            }
        }
        history.violation().ifPresent(text -> {
            throw new SimViolation("S-03", text);
        });
    }

    private void require(String invariant, boolean holds, String text, Object details) {
        if (!holds) {
            report.accept(new SimViolation(invariant, text + ": " + details));
        }
    }
}
