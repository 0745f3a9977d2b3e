package io.tidemark.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplyMemoryTest {
    private static final int KIB = 1024;

    private final ReplyMemory budget = new ReplyMemory(1000 * KIB);
    private final List<String> evicted = new ArrayList<>();

    private ReplyMemory.Account holding(String name, int kib) {
        ReplyMemory.Account account = new ReplyMemory.Account();
        account.join(budget, () -> evicted.add(name));
        account.add((long) kib * KIB);
        return account;
    }

    @Test
    void shouldSlowDownAndThenRejectOnlyThoseAboveTheirShare() {
        ReplyMemory.Account modest = holding("modest", 10);
        ReplyMemory.Account greedy = holding("greedy", 490);
        assertFalse(modest.isShort());
        greedy.add(250 * KIB);
        assertTrue(modest.isShort());
        assertFalse(greedy.isOverShare());
        greedy.add(KIB);
        assertTrue(greedy.isOverShare());
        assertFalse(modest.isOverShare());
        assertTrue(greedy.reject().contains("limitBytes=1024000"));
        assertEquals(1, budget.rejections());
        greedy.leave();
        greedy.add(-KIB);
        modest.add(-10 * KIB);
        assertEquals(0, budget.usedBytes());
    }

    @Test
    void shouldEvictAConnectionThatDoesNotReadBeforeALargerOneThatDoes() {
        holding("stalled", 40).setBlocked(true);
        holding("largest", 240);
        for (int i = 0; i < 7; i++) {
            holding("other", 100);
        }
        ReplyMemory.Account last = holding("last", 20);
        assertEquals(List.of(), evicted);
        last.add(KIB);
        assertEquals(List.of("stalled"), evicted);
        last.add(40 * KIB);
        assertEquals(List.of("stalled", "largest"), evicted);
        assertEquals(761 * KIB, budget.usedBytes());
    }

    @Test
    void shouldAllowOneReplyAboveTheLimit() {
        ReplyMemory.Account first = holding("first", 5000);
        holding("small", 200);
        assertEquals(List.of(), evicted);
        holding("second", 4000);
        assertEquals(List.of("first"), evicted);
        first.add(5000 * KIB);
        assertEquals(4200 * KIB, budget.usedBytes());
        holding("endless", 21_000);
        assertEquals(List.of("first", "endless"), evicted);
    }
}
