package io.tidemark.coordination.zk.embedded;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StandingTest {
    // A new member cannot know whether the operator means to keep all the others.
    @Test
    void shouldAdviseAnUnlistedMemberOfBothWaysToJoin() {
        var member = Roster.decodeMember("5/5=h5:2181");
        Identity identity = Identity.initial(member, Roster.first(List.of(member)), "token");
        Greeting own = new Greeting(identity, "", "/tidemark", Greeting.Position.EMPTY, -1, false, "ensemble");

        String advice = new Standing(own, Map.of()).need(null);

        assertTrue(advice.contains("tidemark coordination members add URI 5=h5:2181"), advice);
        assertTrue(advice.contains("tidemark coordination members replace URI OLD_ID 5=h5:2181"), advice);
    }
}
