package io.tidemark.backup.internal;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Gives each test a broker with the topic {@code orders} of one partition, and an empty location. */
public abstract class OneBroker {
    @TempDir
    public Path root;

    public Cluster cluster;
    public Store store;

    @BeforeEach
    void start() {
        cluster = new Cluster(root.resolve("cluster"), 1);
        store = new Store(root);
        cluster.admin().createTopic("orders", 1, 1);
    }

    @AfterEach
    void stop() {
        store.close();
        cluster.close();
    }
}
