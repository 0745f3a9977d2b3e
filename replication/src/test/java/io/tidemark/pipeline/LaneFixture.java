package io.tidemark.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.partition.PartitionId;
import io.tidemark.pipeline.event.AcksCode;
import io.tidemark.wire.ErrorCode;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Three brokers on one thread, and a client of the first. */
abstract class LaneFixture {
    static final int ALL = AcksCode.ALL;
    static final int LEADER = AcksCode.LEADER;
    static final int NONE = AcksCode.NONE;

    @TempDir
    Path directory;

    LaneCluster cluster;
    LaneClient client;

    @BeforeEach
    void startLanes() {
        cluster = new LaneCluster(directory, 3, settings());
        client = connect(1);
    }

    /** Override to change the lane settings. */
    LaneNode.Settings settings() {
        return LaneNode.Settings.defaults();
    }

    @AfterEach
    void stopLanes() {
        cluster.close();
    }

    final LaneClient connect(int broker) {
        LaneClient made = cluster.client();
        made.connect("node" + broker, cluster.node(broker).transport().port());
        cluster.run();
        assertEquals(ErrorCode.NONE, made.helloCode);
        return made;
    }

    /** Partition 0 on all three, led by broker 1, with a minimum of two replicas in sync; its followers fetch. */
    final PartitionId three() {
        PartitionId pid = cluster.create(0, 2, 1, 2, 3);
        cluster.advanceMs(1000);
        return pid;
    }
}
