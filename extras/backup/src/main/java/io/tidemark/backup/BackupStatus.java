package io.tidemark.backup;

import io.tidemark.backup.internal.restore.Survey;
import io.tidemark.backup.internal.store.BackupStore;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Whether one cluster's backup can be restored, and how it is related to the others at its location. Unlike {@link
 * Backup#describe}, this includes a backup that cannot be read, and lists the objects that the last point needs. It
 * downloads no records.
 *
 * @param clusterId the cluster that was backed up
 * @param description its last point that can be read, or null if there is none
 * @param isReadable whether its manifest and its very last point can be read
 * @param restoredFrom the cluster whose backup was restored into this one, or null
 * @param succeededBy the cluster that continues this one after a restore, or null. A restore prefers its backup
 * @param notes what else the user should know, such as a fork. The wording may change
 * @param problems why the last point cannot be relied on, apart from its age; empty if no reason is known
 */
public record BackupStatus(
        String clusterId,
        @Nullable BackupDescription description,
        boolean isReadable,
        @Nullable String restoredFrom,
        @Nullable String succeededBy,
        List<String> notes,
        List<String> problems) {
    /**
     * Examines each cluster at a location that has a restore point or is damaged. It does not list the objects of those
     * that have a successor.
     *
     * @return at least one. The first is the current backup: the latest of those that have no successor. One of
     *     which nothing can be read counts as the latest. Its problems include why a restore of all topics into an
     *     empty cluster would fail or ask
     * @throws BackupException if the store cannot be read, or has no restore point that can be read
     */
    public static List<BackupStatus> read(String location) {
        try (BackupStore store = BackupStore.open(location)) {
            return new Survey(store, "").statuses();
        }
    }

    /**
     * Examines one cluster's backup.
     *
     * @param cluster the cluster id, or a prefix that only it has
     * @throws BackupException if the store cannot be read, or not exactly one cluster matches
     */
    public static BackupStatus read(String location, String cluster) {
        try (BackupStore store = BackupStore.open(location)) {
            return new Survey(store, cluster).statusOf(cluster);
        }
    }
}
