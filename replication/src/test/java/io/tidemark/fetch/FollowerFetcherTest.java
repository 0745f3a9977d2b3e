package io.tidemark.fetch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.PartitionId;
import io.tidemark.wire.Schema;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The choice of the leader's lane. The fetcher is not registered, so it uses no network and no log. */
class FollowerFetcherTest {
    private static final BrokerRegistration LEADER = new BrokerRegistration(
            1,
            1,
            0,
            0,
            "leader",
            7000,
            2,
            "",
            "storage",
            BrokerRegistration.Status.RUNNING,
            Schema.VERSION,
            null,
            0,
            0,
            FileNames.CASE_SENSITIVE,
            /* knowsLostEntries= */ false,
            "",
            null);

    @Test
    void shouldFindTheLaneIfAStateArrivesBeforeTheRegistrationOfARestartedLeader() {
        FollowerFetcher fetcher = new FollowerFetcher(FetchConfig.defaults(), null, null);
        List<FollowedPartition> partitions = IntStream.range(0, 2)
                .mapToObj(number -> new FollowedPartition(new PartitionId(new UUID(1, 2), number), null, this))
                .toList();
        for (int epoch = 0; epoch < 2; epoch++) {
            fetcher.onBrokers(List.of(), 0);
            for (FollowedPartition partition : partitions) {
                fetcher.follow(partition, LEADER.broker(), epoch, 0);
            }

            fetcher.onBrokers(List.of(LEADER), 0);

            for (FollowedPartition partition : partitions) {
                assertEquals(FollowerFetcher.laneOf(partition, LEADER), partition.leader.lane, "epoch=" + epoch);
            }
        }
    }
}
