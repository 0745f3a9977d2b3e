package io.tidemark.sim;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Records calls on one object, and checks that they can be put into an order that explains every result and in which a
 * call precedes those that started after it ended. All times must come from one clock. Thread-safe.
 *
 * @param <S> the state of the sequential model: immutable, with {@code equals} and {@code hashCode}
 */
public final class Linearizability<S> {
    private static final int STEPS_MAX = 2_000_000;

    private final S initial;
    private final List<Call<S>> completed = new ArrayList<>();
    private final List<Call<S>> unknown = new ArrayList<>();

    /** What a call does to the model. */
    @FunctionalInterface
    public interface Effect<S> {
        /** Returns the next state, or null if the call cannot have had its result in this state. */
        @Nullable
        S apply(S state);
    }

    private record Call<S>(String description, long start, long end, Effect<S> effect, boolean isRead) {}

    /** A prefix of an order. It has the completed calls before {@code next}, except those in {@code open}. */
    private record Prefix<S>(int next, List<Integer> open, S state) {
        int length() {
            return next - open.size();
        }
    }

    private record Step<S>(Prefix<S> prefix, BitSet usedUnknown) {}

    public Linearizability(S initial) {
        this.initial = initial;
    }

    /** Adds a call that returned a result. */
    public void completed(String description, long start, long end, Effect<S> effect) {
        add(new Call<>(description, start, end, effect, false));
    }

    /** Adds a call that never changes the state, which makes the search cheaper. Leave out reads that failed. */
    public void read(String description, long start, long end, Predicate<S> explainsResult) {
        add(new Call<>(description, start, end, state -> explainsResult.test(state) ? state : null, true));
    }

    /**
     * Adds a call that takes effect at any time after its start, or never. Such calls must have the same effect if they
     * have the same description.
     */
    public synchronized void unknown(String description, long start, Effect<S> effect) {
        unknown.add(new Call<>(description, start, Long.MAX_VALUE, effect, false));
    }

    private synchronized void add(Call<S> call) {
        if (call.end < call.start) {
            throw new IllegalArgumentException("a call ends before it starts: " + describe(call));
        }
        completed.add(call);
    }

    /**
     * Searches depth first for an order. Returns nothing if there is one, and otherwise describes where the longest
     * attempt ended.
     *
     * @throws IllegalStateException if too many calls overlap for the search to finish
     */
    public synchronized Optional<String> violation() {
        completed.sort(Comparator.comparingLong(Call::start));
        unknown.sort(Comparator.comparingLong(Call::start));
        Map<Prefix<S>, List<BitSet>> visited = new HashMap<>();
        Deque<Step<S>> stack = new ArrayDeque<>();
        Prefix<S> longest = prefix(0, new ArrayList<>(), initial);
        stack.push(new Step<>(longest, new BitSet()));
        for (long steps = 0; !stack.isEmpty(); steps++) {
            Step<S> step = stack.pop();
            if (step.prefix.open.isEmpty()) {
                return Optional.empty();
            }
            if (steps > STEPS_MAX + completed.size()) {
                throw new IllegalStateException("too many calls overlap to decide: " + describe(longest));
            }
            longest = step.prefix.length() > longest.length() ? step.prefix : longest;
            if (isNew(step, visited.computeIfAbsent(step.prefix, key -> new ArrayList<>()))) {
                extend(step, stack);
            }
        }
        return Optional.of("the history is not linearizable: " + describe(longest));
    }

    /** A prefix that was reached before with only some of these unknown calls offers nothing new. */
    private boolean isNew(Step<S> step, List<BitSet> before) {
        for (BitSet used : before) {
            if (used.stream().allMatch(step.usedUnknown::get)) {
                return false;
            }
        }
        return before.add(step.usedUnknown);
    }

    /** Pushes the possible next calls, so that the one that ended first is tried first and unknown ones last. */
    private void extend(Step<S> step, Deque<Step<S>> stack) {
        Prefix<S> prefix = step.prefix;
        Deque<Step<S>> next = new ArrayDeque<>();
        for (Integer index : prefix.open) {
            Call<S> call = completed.get(index);
            S state = call.effect.apply(prefix.state);
            if (state != null) {
                List<Integer> rest = new ArrayList<>(prefix.open);
                rest.remove(index);
                next.add(new Step<>(prefix(prefix.next, rest, state), step.usedUnknown));
                if (call.isRead) {
                    // Placing a read as early as possible rules out no order of the other calls.
                    stack.push(next.getLast());
                    return;
                }
            }
        }
        Set<String> tried = new HashSet<>();
        for (int i = 0; i < unknown.size() && unknown.get(i).start <= firstEnd(prefix.open); i++) {
            Call<S> call = unknown.get(i);
            S state = !step.usedUnknown.get(i) && tried.add(call.description) ? call.effect.apply(prefix.state) : null;
            if (state != null) {
                BitSet used = (BitSet) step.usedUnknown.clone();
                used.set(i);
                next.add(new Step<>(new Prefix<>(prefix.next, prefix.open, state), used));
            }
        }
        next.descendingIterator().forEachRemaining(stack::push);
    }

    /** Opens every call that may come next: those that started before any remaining call ended. */
    private Prefix<S> prefix(int from, List<Integer> open, S state) {
        int next = from;
        while (next < completed.size() && (open.isEmpty() || completed.get(next).start <= firstEnd(open))) {
            open.add(next++);
            open.sort(Comparator.comparingLong(index -> completed.get(index).end));
        }
        return new Prefix<>(next, open, state);
    }

    private long firstEnd(List<Integer> open) {
        return completed.get(open.get(0)).end;
    }

    private String describe(Prefix<S> prefix) {
        return "ordered=" + prefix.length() + ", completed=" + completed.size() + ", unknown=" + unknown.size()
                + ", state=" + prefix.state + ", next="
                + prefix.open.stream().map(completed::get).map(this::describe).toList();
    }

    private String describe(Call<S> call) {
        return call.description + " (start=" + call.start + ", end=" + call.end + ")";
    }
}
