package io.tidemark.coordinator.group;

import static io.tidemark.wire.RecordFields.bytes;
import static io.tidemark.wire.RecordFields.string;

import io.tidemark.partition.PartitionId;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.RecordFields.Output;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The keys and values in the groups topic, as specified in docs/internals/format.md. */
public final class GroupRecords {
    private static final int OFFSET = 1;
    private static final int GENERATION = 2;

    /**
     * The stored membership of a group. The first member is the leader.
     *
     * @param idleMs how long the group has had no member and no commit; a later offset record resets it
     * @param shares the epochs and partitions of an incremental group's members; empty for a classic group
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Generation(
            int number, String protocolType, String protocol, List<Member> members, long idleMs, byte[] shares) {
        boolean isIncremental() {
            return shares.length > 0;
        }
    }

    private GroupRecords() {}

    static GroupLog.Entry offset(String group, GroupOffset offset) {
        Output value = new Output()
                .int64(offset.offset())
                .int32(offset.leaderEpoch())
                .string(offset.topic())
                .string(offset.metadata());
        if (offset.safeBelow() != GroupOffset.UNCHECKED) {
            value.int64(offset.safeBelow());
        }
        return new GroupLog.Entry(offsetKey(group, offset), value.toArray());
    }

    static byte[] offsetKey(String group, GroupOffset offset) {
        return new Output()
                .int32(OFFSET)
                .string(group)
                .int64(offset.topicId().getMostSignificantBits())
                .int64(offset.topicId().getLeastSignificantBits())
                .int32(offset.partition())
                .toArray();
    }

    static GroupLog.Entry generation(String group, Generation generation) {
        Output value = new Output()
                .int32(generation.number)
                .string(generation.protocolType)
                .string(generation.protocol);
        if (generation.isIncremental()) {
            // Releases up to 0.6 read no further than these: no members, and no idle time.
            value.int32(0).int64(0);
        }
        value.int32(generation.members.size());
        Map<byte[], Integer> written = new TreeMap<>(Arrays::compare);
        for (Member member : generation.members) {
            GroupRequest.Join join = member.join;
            value.string(member.id)
                    .string(join.instanceId())
                    .string(join.clientId())
                    .int32(join.sessionTimeoutMs())
                    .int32(join.rebalanceTimeoutMs())
                    .int32(join.protocols().size());
            for (GroupRequest.Entry protocol : join.protocols()) {
                value.string(protocol.name());
                // Members mostly have the same topics, and a pattern can match many.
                Integer earlier =
                        generation.isIncremental() ? written.putIfAbsent(protocol.content(), written.size()) : null;
                if (earlier == null) {
                    value.bytes(protocol.content());
                } else {
                    value.int32(-1 - earlier);
                }
            }
            value.bytes(generation.isIncremental() ? Member.NO_BYTES : member.assignment);
        }
        if (generation.isIncremental()) {
            value.bytes(generation.shares);
        } else if (generation.idleMs > 0) {
            value.int64(generation.idleMs);
        }
        return new GroupLog.Entry(generationKey(group), value.toArray());
    }

    static byte[] generationKey(String group) {
        return new Output().int32(GENERATION).string(group).toArray();
    }

    /**
     * Applies a record and returns its group, or null if its type is unknown.
     *
     * @throws BufferUnderflowException if the record is malformed
     */
    static @Nullable Group apply(GroupLog.Entry entry, Function<String, Group> groups, PendingOffsets pending) {
        ByteBuffer key = ByteBuffer.wrap(entry.key());
        int type = key.getInt();
        if (type != OFFSET && type != GENERATION) {
            return null;
        }
        Group group = groups.apply(string(key));
        ByteBuffer value = entry.value() == null ? null : ByteBuffer.wrap(entry.value());
        if (type == GENERATION) {
            group.restore(value == null ? Group.NEVER_JOINED : readGeneration(group.id, value));
            return group;
        }
        UUID topicId = new UUID(key.getLong(), key.getLong());
        int partition = key.getInt();
        if (value == null) {
            group.offsets.remove(topicId, partition);
        } else {
            group.offsets.put(readOffset(topicId, partition, value));
            group.idle.restore(0);
        }
        if (pending.has(group.id)) {
            pending.onWritten(group.id, new PartitionId(topicId, partition));
        }
        return group;
    }

    /** Adds the record of a transaction, and returns false unless it is an offset. Throws as {@link #apply} does. */
    static boolean addPending(GroupLog.Entry entry, long producerId, PendingOffsets pending) {
        ByteBuffer key = ByteBuffer.wrap(entry.key());
        if (key.getInt() != OFFSET || entry.value() == null) {
            return false;
        }
        String group = string(key);
        UUID topicId = new UUID(key.getLong(), key.getLong());
        pending.add(producerId, group, readOffset(topicId, key.getInt(), ByteBuffer.wrap(entry.value())));
        return true;
    }

    private static GroupOffset readOffset(UUID topicId, int partition, ByteBuffer value) {
        long offset = value.getLong();
        int leaderEpoch = value.getInt();
        String topic = string(value);
        String metadata = string(value);
        long safeBelow = value.remaining() < Long.BYTES ? GroupOffset.UNCHECKED : value.getLong();
        return new GroupOffset(topic, topicId, partition, offset, leaderEpoch, metadata, safeBelow);
    }

    private static Generation readGeneration(String group, ByteBuffer in) {
        int number = in.getInt();
        String protocolType = string(in);
        String protocol = string(in);
        List<Member> members = readMembers(group, protocolType, in);
        long idleMs = in.remaining() < Long.BYTES ? 0 : in.getLong();
        return members.isEmpty() && !protocol.isEmpty() && in.hasRemaining()
                ? new Generation(
                        number, protocolType, protocol, readMembers(group, protocolType, in), idleMs, bytes(in))
                : new Generation(number, protocolType, protocol, members, idleMs, Member.NO_BYTES);
    }

    private static List<Member> readMembers(String group, String protocolType, ByteBuffer in) {
        List<Member> members = new ArrayList<>();
        List<byte[]> subscriptions = new ArrayList<>();
        for (int count = in.getInt(); count > 0; count--) {
            String id = string(in);
            List<GroupRequest.Entry> protocols = new ArrayList<>();
            GroupRequest.Join join = new GroupRequest.Join(
                    group, id, string(in), string(in), in.getInt(), in.getInt(), protocolType, protocols);
            for (int left = in.getInt(); left > 0; left--) {
                protocols.add(new GroupRequest.Entry(string(in), readSubscription(in, subscriptions)));
            }
            members.add(new Member(id, join, bytes(in)));
        }
        return members;
    }

    private static byte[] readSubscription(ByteBuffer in, List<byte[]> earlier) {
        if (in.getInt(in.position()) < 0) {
            return earlier.get(-1 - in.getInt());
        }
        earlier.add(bytes(in));
        return earlier.get(earlier.size() - 1);
    }
}
