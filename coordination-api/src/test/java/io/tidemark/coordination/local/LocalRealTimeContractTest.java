package io.tidemark.coordination.local;

import io.tidemark.coordination.CoordinationContract;
import io.tidemark.coordination.CoordinationFixture;
import io.tidemark.coordination.IdleContract;
import org.junit.jupiter.api.Tag;

/** The contract on the in-memory back end in real time: the store's own thread renews and expires. */
@Tag("slow")
final class LocalRealTimeContractTest extends CoordinationContract implements IdleContract {
    @Override
    protected CoordinationFixture openFixture() {
        return LocalFixture.realTime();
    }
}
