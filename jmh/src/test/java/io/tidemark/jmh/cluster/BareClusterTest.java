package io.tidemark.jmh.cluster;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.jmh.cluster.RunningCluster.Sender;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BareClusterTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyRecordReachesTheLastReplicaAndNoFileRemains(boolean isEmbedded, @TempDir Path directory)
            throws Exception {
        BareCluster cluster = new BareCluster(directory, isEmbedded);
        for (int records : new int[] {0, 3000}) {
            Sender sender = cluster.open(Load.parse("throughput:1024:3:none"), () -> {});
            for (int i = 0; i < records; i++) {
                sender.send();
            }
            sender.sendAndWait();
            assertEquals(records + 1, sender.finish());
            assertArrayEquals(new String[0], directory.toFile().list());
        }
    }
}
