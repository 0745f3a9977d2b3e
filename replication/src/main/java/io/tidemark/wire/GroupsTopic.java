package io.tidemark.wire;

import java.util.UUID;
import org.jetbrains.annotations.ApiStatus;

/**
 * The internal topic that stores consumer groups. It is recognized by its id, because release 0.1 let users
 * create topics of any name.
 */
@ApiStatus.Internal
public final class GroupsTopic {
    /** The topic's name. It gets a numeric suffix if a user topic has this name. */
    public static final String NAME = "__groups";

    public static final int PARTITIONS = 8;

    /** The high half of the topic id: the name in ASCII. */
    public static final long ID_HIGH = 0x5f5f_6772_6f75_7073L;

    private GroupsTopic() {}

    public static boolean hasId(UUID topicId) {
        return topicId.getMostSignificantBits() == ID_HIGH;
    }

    public static int partitionOf(String group) {
        return Math.floorMod(group.hashCode(), PARTITIONS);
    }
}
