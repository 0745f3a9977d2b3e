package io.tidemark.kafka.coordinator;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.wire.ErrorCode;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class GroupErrorsTest {
    @Test
    void anUnavailableCoordinatorGivesCodesThatConsumersRetry() {
        for (ErrorCode code : List.of(
                ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
                ErrorCode.COORDINATOR_NOT_AVAILABLE,
                ErrorCode.BACK_PRESSURE,
                ErrorCode.BROKER_CLOSING)) {
            assertTrue(Set.of(Errors.NOT_COORDINATOR, Errors.COORDINATOR_NOT_AVAILABLE)
                    .contains(MembershipHandler.memberError(code)));
            assertTrue(Set.of(Errors.NOT_COORDINATOR, Errors.COORDINATOR_LOAD_IN_PROGRESS)
                    .contains(OffsetFetchHandler.groupError(code)));
        }
    }
}
