package io.tidemark.kafka.admin;

import io.tidemark.wire.GroupsTopic;
import java.util.Set;

/** The topics that are never created by use. A lag monitor would mistake an empty one for a cluster without groups. */
final class InternalTopicNames {
    private static final Set<String> NAMES = Set.of(
            GroupsTopic.NAME,
            "__consumer_offsets",
            "__transaction_state",
            "__share_group_state",
            "__cluster_metadata",
            "__remote_log_metadata");

    private InternalTopicNames() {}

    static boolean contains(String name) {
        return NAMES.contains(name);
    }
}
