package io.tidemark.backup.internal;

/** Keeps the objects beside a writer's journal, through which readers find it. Owned by the writer's thread. */
final class Registration {
    private final BackupStore store;
    private final String clusterId;

    Registration(BackupStore store, String clusterId) {
        this.store = store;
        this.clusterId = clusterId;
    }

    /** Puts the cluster back into the location's list if its object has gone, as by a bucket's age rule. */
    void beforeCut() {
        store.register(clusterId, false);
    }
}
