package io.tidemark.coordinator.group;

import io.tidemark.log.TopicPartition;
import io.tidemark.wire.RecordFields;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A partition in an incremental group. */
final class PartitionSlot {
    final TopicPartition name;
    /** The member that has the partition, or is giving it up. */
    @Nullable
    MemberShare owner;
    /** The member that should have it. Not stored. */
    @Nullable
    MemberShare target;
    /** The owner's first epoch with the partition. */
    int epoch;
    /** Whether the owner's assignment no longer has the partition. */
    boolean isRevoked;
    /** Whether the owner has reported its partitions without this one. */
    boolean isDropped;

    private int topicIdHash;
    /** Whether the topic was deleted and created again. Only a revocation makes the owner discard its position. */
    private boolean isReplaced;

    PartitionSlot(TopicPartition name) {
        this.name = name;
    }

    void grant(MemberShare share) {
        owner = share;
        epoch = share.member.epoch;
    }

    void free() {
        owner = null;
        isRevoked = false;
        isDropped = false;
        isReplaced = false;
    }

    void belongTo(TopicShape topic) {
        isReplaced |= owner != null && topicIdHash != 0 && topicIdHash != topic.idHash();
        topicIdHash = topic.idHash();
    }

    boolean isMoving() {
        return isRevoked || isReplaced || owner != target;
    }

    /** Returns the member in whose assignment the partition is. */
    @Nullable
    MemberShare assignee() {
        return isRevoked ? null : owner;
    }

    void write(RecordFields.Output out) {
        out.int32(epoch).int32(topicIdHash).flag(isRevoked).flag(isDropped).flag(isReplaced);
    }

    void read(ByteBuffer in) {
        epoch = in.getInt();
        topicIdHash = in.getInt();
        isRevoked = RecordFields.flag(in);
        isDropped = RecordFields.flag(in);
        isReplaced = RecordFields.flag(in);
    }
}
