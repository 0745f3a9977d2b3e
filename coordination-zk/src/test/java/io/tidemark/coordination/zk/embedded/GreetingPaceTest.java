package io.tidemark.coordination.zk.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.coordination.zk.embedded.GreetingPace.Outcome;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The pauses between attempts to greet a member. */
class GreetingPaceTest {
    private static final Member FIRST = new Member(1, 1, "h1", 2181);
    private static final Member SECOND = new Member(2, 2, "h2", 2181);
    private static final Roster ORIGINAL = Roster.first(List.of(FIRST, SECOND));
    private static final Roster GROWN = Roster.first(List.of(FIRST)).adding(SECOND, "token");
    private static final List<Long> BACKING_OFF = List.of(400L, 800L, 1_600L, 3_200L, 5_000L, 5_000L);

    private static List<Long> pauses(GreetingPace pace, Outcome outcome, Roster roster, int count) {
        return Stream.generate(() -> pace.pauseMsAfter(outcome, roster))
                .limit(count)
                .toList();
    }

    @Test
    void shouldBackOffAndStartAgainWhenTheOutcomeChanges() {
        GreetingPace pace = new GreetingPace(FIRST);
        assertEquals(BACKING_OFF, pauses(pace, Outcome.ABSENT, ORIGINAL, 6));
        assertEquals(BACKING_OFF, pauses(pace, Outcome.FAILED, ORIGINAL, 6));
        assertEquals(List.of(400L, 800L, 1_000L, 1_000L), pauses(pace, Outcome.REPLIED, ORIGINAL, 4));
        assertEquals(List.of(5_000L), pauses(pace, Outcome.SETTLED, ORIGINAL, 1));
        assertEquals(BACKING_OFF, pauses(pace, Outcome.ABSENT, ORIGINAL, 6));
    }

    @Test
    void shouldKeepTryingOnlyTheClosedPortOfAMemberThatMayStartAlone() {
        assertEquals(List.of(400L, 400L, 400L), pauses(new GreetingPace(FIRST), Outcome.ABSENT, GROWN, 3));
        assertEquals(BACKING_OFF, pauses(new GreetingPace(FIRST), Outcome.FAILED, GROWN, 6));
        assertEquals(BACKING_OFF, pauses(new GreetingPace(GROWN.all().get(1)), Outcome.ABSENT, GROWN, 6));
    }
}
