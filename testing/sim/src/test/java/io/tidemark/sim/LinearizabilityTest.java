package io.tidemark.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class LinearizabilityTest {
    private static final long NEVER = Long.MAX_VALUE;

    private final Linearizability<Integer> stock = new Linearizability<>(2);

    @Test
    void shouldOrderOverlappingCallsByTheirResults() {
        assertAccepted();
        sold(0, 10);
        read(1, 2, 0);
        sold(2, 11);
        assertAccepted();
    }

    @Test
    void shouldRejectAStaleRead() {
        sold(0, 1);
        read(2, 3, 2);
        assertRejected("state=1, next=[read 2 (start=2, end=3)]");
    }

    @Test
    void shouldRejectReadsThatGoBackDuringAWrite() {
        sold(0, 10);
        read(1, 2, 1);
        read(3, 4, 2);
        assertRejected("read 2");
    }

    @Test
    void shouldRejectOverselling() {
        sold(0, 10);
        sold(0, 10);
        sold(0, 10);
        assertRejected("ordered=2, completed=3");
    }

    @Test
    void shouldLetAnUnknownCallTakeEffectLateOrNeverButOnlyOnce() {
        timedOut(0);
        read(1, 2, 2);
        assertAccepted();
        read(3, 4, 1);
        assertAccepted();
        read(5, 6, 0);
        assertRejected("read 0");
    }

    @Test
    void shouldRejectAnEffectBeforeItsCall() {
        read(0, 1, 1);
        timedOut(2);
        assertRejected("read 1");
    }

    @Test
    void shouldRejectACallThatEndsBeforeItStarts() {
        assertThrows(IllegalArgumentException.class, () -> sold(1, 0));
    }

    @Test
    void shouldFindOneStaleReadAfterManyOverlappingAndUnknownCalls() {
        var counter = new Linearizability<>(0);
        for (int i = 0; i < 5000; i++) {
            int before = i;
            if (i % 100 == 0) {
                counter.unknown("add", i - 8, state -> state + 1);
            } else {
                counter.completed("add", i - 8, i + 8, state -> state == before ? state + 1 : null);
            }
            counter.read("read", i - 20, i + 20, state -> state == before);
        }
        assertEquals(Optional.empty(), counter.violation());
        counter.read("stale", 6000, 6001, state -> state == 4999);
        assertTrue(counter.violation().orElseThrow().contains("stale"));
    }

    @Test
    void shouldAgreeWithTryingEveryOrder() {
        int accepted = 0;
        for (long seed = 0; seed < 3000; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            var register = new Linearizability<>(0);
            List<Call> calls = new ArrayList<>();
            for (int i = 0; i < 6; i++) {
                calls.add(addRandomCall(register, random));
            }
            boolean expected = hasOrder(calls, 0);
            assertEquals(expected, register.violation().isEmpty(), "seed=" + seed);
            accepted += expected ? 1 : 0;
        }
        assertTrue(accepted > 300 && accepted < 2700, "accepted=" + accepted);
    }

    private record Call(long start, long end, Linearizability.Effect<Integer> effect) {}

    private static Call addRandomCall(Linearizability<Integer> register, SplittableRandom random) {
        long start = random.nextInt(10);
        long end = random.nextInt(4) == 0 ? NEVER : start + random.nextInt(6);
        int from = random.nextInt(-2, 3);
        int to = random.nextInt(3);
        Linearizability.Effect<Integer> effect = state -> from < 0 || state == from ? to : null;
        if (end == NEVER) {
            register.unknown(from + " to " + to, start, effect);
        } else if (from == to) {
            register.read("read " + to, start, end, state -> state == to);
        } else {
            register.completed(from + " to " + to, start, end, effect);
        }
        return new Call(start, end, effect);
    }

    private static boolean hasOrder(List<Call> calls, int state) {
        for (Call call : calls) {
            Integer next = call.effect.apply(state);
            List<Call> rest = new ArrayList<>(calls);
            rest.remove(call);
            if (next != null && rest.stream().allMatch(other -> other.end >= call.start) && hasOrder(rest, next)) {
                return true;
            }
        }
        return calls.stream().allMatch(call -> call.end == NEVER);
    }

    private void sold(long start, long end) {
        stock.completed("sold", start, end, left -> left > 0 ? left - 1 : null);
    }

    private void timedOut(long start) {
        stock.unknown("sell", start, left -> Math.max(0, left - 1));
    }

    private void read(long start, long end, int result) {
        stock.read("read " + result, start, end, left -> left == result);
    }

    private void assertAccepted() {
        assertEquals(Optional.empty(), stock.violation());
    }

    private void assertRejected(String detail) {
        String violation = stock.violation().orElseThrow();
        assertTrue(violation.contains(detail), violation);
    }
}
