package io.tidemark.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * The condition that must hold at the leader for {@link Producer#appendIf} to store its records. Immutable.
 *
 * <pre>{@code
 * AppendCondition.inLeaderEpoch(leadership.leaderEpoch()).withTopicId(leadership.topicId())
 * }</pre>
 */
public final class AppendCondition {
    private static final AppendCondition ALWAYS =
            new AppendCondition(OptionalLong.empty(), OptionalInt.empty(), Optional.empty());

    private final OptionalLong expectedOffset;
    private final OptionalInt leaderEpoch;
    private final Optional<UUID> topicId;

    private AppendCondition(OptionalLong expectedOffset, OptionalInt leaderEpoch, Optional<UUID> topicId) {
        if (expectedOffset.orElse(0) < 0) {
            throw new IllegalArgumentException(
                    "the offset must be 0 or more: expectedOffset=" + expectedOffset.getAsLong());
        }
        if (leaderEpoch.orElse(0) < 0) {
            throw new IllegalArgumentException("the epoch must be 0 or more: leaderEpoch=" + leaderEpoch.getAsInt());
        }
        this.expectedOffset = expectedOffset;
        this.leaderEpoch = leaderEpoch;
        this.topicId = topicId;
    }

    /** Requires that the first record gets this offset, which is 0 in a new partition. */
    public static AppendCondition atOffset(long expectedOffset) {
        return new AppendCondition(OptionalLong.of(expectedOffset), OptionalInt.empty(), Optional.empty());
    }

    /** Requires that the partition is in this leader epoch, so that a deposed host cannot write. */
    public static AppendCondition inLeaderEpoch(int leaderEpoch) {
        return ALWAYS.withLeaderEpoch(leaderEpoch);
    }

    /** Returns a copy that also requires a leader epoch. */
    public AppendCondition withLeaderEpoch(int epoch) {
        return new AppendCondition(expectedOffset, OptionalInt.of(epoch), topicId);
    }

    /** Returns a copy that also requires a topic id. Offsets and epochs start again when a topic is re-created. */
    public AppendCondition withTopicId(UUID id) {
        return new AppendCondition(expectedOffset, leaderEpoch, Optional.of(Objects.requireNonNull(id, "id")));
    }

    /** Returns the required offset of the first record. */
    public OptionalLong expectedOffset() {
        return expectedOffset;
    }

    /** Returns the required leader epoch. */
    public OptionalInt leaderEpoch() {
        return leaderEpoch;
    }

    /** Returns the required topic id. */
    public Optional<UUID> topicId() {
        return topicId;
    }

    @Override
    public String toString() {
        final List<String> parts = new ArrayList<>();
        expectedOffset.ifPresent(offset -> parts.add("expectedOffset=" + offset));
        leaderEpoch.ifPresent(epoch -> parts.add("leaderEpoch=" + epoch));
        topicId.ifPresent(id -> parts.add("topicId=" + id));
        return String.join(", ", parts);
    }
}
