package io.tidemark.broker.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.internal.EnsembleText;
import java.util.List;
import org.junit.jupiter.api.Test;

class EnsembleViewTest {
    private static final List<EnsembleMember> STORED = members("LEADER", "FOLLOWER", "DOWN");

    @Test
    void shouldCompleteAFollowersViewOnlyFromItsOwnLeader() {
        assertEquals(STORED, EnsembleView.combine(members("LEADER", "FOLLOWER", "UNKNOWN"), STORED, true));

        List<EnsembleMember> withNewLeader = members("UNKNOWN", "FOLLOWER", "LEADER");
        assertEquals(withNewLeader, EnsembleView.combine(withNewLeader, STORED, true));
    }

    @Test
    void shouldKeepOnlyTheListWithoutAConnection() {
        assertEquals(STORED, EnsembleView.combine(List.of(), STORED, true));
        assertEquals(members("UNKNOWN", "UNKNOWN", "UNKNOWN"), EnsembleView.combine(List.of(), STORED, false));
    }

    @Test
    void shouldReadWhatALaterReleaseMayStore() {
        assertEquals(
                List.of(new EnsembleMember(1, "h:1", EnsembleMember.State.UNKNOWN)),
                EnsembleText.decode("1 h:1 OBSERVER lag=3\n2 <b>\u001b:1 LEADER\n99999999999 h:1 DOWN\n"));
    }

    private static List<EnsembleMember> members(String first, String second, String third) {
        return EnsembleText.decode("1 a:1 " + first + "\n2 b:1 " + second + "\n3 c:1 " + third);
    }
}
