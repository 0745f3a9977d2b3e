package io.tidemark.metadata;

import io.tidemark.coordination.Key;
import java.util.List;
import java.util.Set;

/** The keys that describe a coordination store itself, and those that a move copies. */
public final class StoreKeys {
    /** A {@link MoveRecord}. Never deleted. */
    public static final Key MOVE = Key.of("/cluster/move");

    /** The number that brokers add to the store's revisions; 0 if absent. Set by a live move into the store. */
    public static final Key REVISION_BASE = Key.of("/cluster/revision_base");

    /** The subtrees that brokers use. Other keys may belong to the host application and are never touched. */
    public static final List<Key> ROOTS = List.of(
            MetadataKeys.CLUSTER_ID.parent(),
            MetadataKeys.BROKER_IDS.parent(),
            MetadataKeys.ADMIN,
            MetadataKeys.CONTROLLER,
            MetadataKeys.CONTROLLER_EPOCH,
            MetadataKeys.PRODUCER_IDS);

    /** The keys that are not copied as they are: the two above, and those that a {@link StoreMarker} changes. */
    public static final Set<Key> NOT_COPIED = Set.of(
            MOVE, REVISION_BASE, MetadataKeys.CLUSTER_ID, MetadataKeys.BROKER_IDS, MetadataKeys.CONTROLLER_EPOCH);

    private StoreKeys() {}
}
