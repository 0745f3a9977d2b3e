package io.tidemark.coordinator.group;

import static io.tidemark.wire.GroupOffset.METADATA_BYTES_MAX;
import static io.tidemark.wire.GroupRequest.NAME_LENGTH_MAX;

import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ConsumerProtocol;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Validates requests, and estimates sizes on the heap and in replies. */
public final class GroupLimits {
    public static final int SESSION_MIN_MS = 100;
    public static final int SESSION_MAX_MS = 1_800_000;

    /** Keeps a group's description, and the list of a partition's groups, within one message. */
    static final int REPLY_BYTES_MAX = 12 << 20;

    /** Also keeps the number of a group's offsets within the limit of a list in a message. */
    private static final int OFFSET_REPLY_BYTES = 200;

    private static final int LIST_ENTRY_BYTES = 100;

    // Measured with compressed references. Each includes the entries of the maps that hold the object.
    private static final int GROUP_BYTES = 520;
    private static final int BLOCK_BYTES = 220;
    private static final int PROTOCOL_BYTES = 100;
    private static final int OFFERED_ID_BYTES = 200;
    /** Includes the request that the member waits on. */
    private static final int MEMBER_BYTES = 700;

    private static final int INCREMENTAL_BYTES = 320;
    private static final int SHARE_BYTES = 100;
    private static final int SLOT_BYTES = 110;
    /** Includes the longest name. */
    private static final int SUBSCRIBED_TOPIC_BYTES = 360;

    private static final int PROTOCOLS_MAX = 16;

    /** What a request adds to the heap, and to its group's description. */
    record Growth(long heapBytes, long replyBytes) {
        static final Growth NONE = new Growth(0, 0);
    }

    private GroupLimits() {}

    /** Returns null if the request's values are allowed. */
    static @Nullable GroupReply check(GroupRequest request) {
        int length = request.group().length();
        if (length == 0 || length > NAME_LENGTH_MAX) {
            return GroupReply.of(
                    ErrorCode.INVALID_GROUP_ID,
                    "invalid group id: length=" + length + "; use 1 to " + NAME_LENGTH_MAX + " characters");
        }
        if (request instanceof GroupRequest.Join join) {
            return checkJoin(join, 1);
        }
        if (request instanceof GroupRequest.Reconcile reconcile) {
            return checkReconcile(reconcile);
        }
        return request instanceof GroupRequest.Commit commit ? checkOffsets(commit.offsets()) : null;
    }

    private static @Nullable GroupReply checkReconcile(GroupRequest.Reconcile reconcile) {
        try {
            ConsumerProtocol.decodeAssignment(reconcile.owned() == null ? new byte[0] : reconcile.owned());
        } catch (IllegalArgumentException e) {
            return GroupReply.of(
                    ErrorCode.INVALID_REQUEST, "the owned partitions are malformed: group=" + reconcile.group());
        }
        int idLength = reconcile.join().memberId().length();
        return idLength > 0 && idLength <= NAME_LENGTH_MAX && reconcile.epoch() >= GroupRequest.Reconcile.AWAY
                ? checkJoin(reconcile.join(), 0)
                : GroupReply.of(
                        ErrorCode.INVALID_REQUEST,
                        "a member needs an id of 1 to " + NAME_LENGTH_MAX
                                + " characters and an epoch of at least -2: length=" + idLength + ", epoch="
                                + reconcile.epoch());
    }

    private static @Nullable GroupReply checkJoin(GroupRequest.Join join, int protocolsMin) {
        if (join.sessionTimeoutMs() < SESSION_MIN_MS || join.sessionTimeoutMs() > SESSION_MAX_MS) {
            return GroupReply.of(
                    ErrorCode.INVALID_SESSION_TIMEOUT,
                    "invalid session timeout: group=" + join.group() + ", sessionTimeoutMs=" + join.sessionTimeoutMs()
                            + "; choose " + SESSION_MIN_MS + " to " + SESSION_MAX_MS);
        }
        if (join.protocolType().isEmpty()
                || join.protocols().size() < protocolsMin
                || join.protocols().size() > PROTOCOLS_MAX) {
            return GroupReply.of(
                    ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
                    "a member needs a protocol type and 1 to " + PROTOCOLS_MAX + " protocols: group=" + join.group()
                            + ", protocols=" + join.protocols().size());
        }
        List<String> names = new ArrayList<>(List.of(join.instanceId(), join.clientId(), join.protocolType()));
        join.protocols().forEach(protocol -> names.add(protocol.name()));
        if (names.stream().anyMatch(name -> name.length() > NAME_LENGTH_MAX)) {
            return GroupReply.of(
                    ErrorCode.INVALID_REQUEST,
                    "an instance id, client id or protocol name is too long: group=" + join.group() + "; use at most "
                            + NAME_LENGTH_MAX + " characters");
        }
        return null;
    }

    private static @Nullable GroupReply checkOffsets(List<GroupOffset> offsets) {
        for (GroupOffset offset : offsets) {
            long bytes = GroupOffset.metadataBytes(offset.metadata());
            if (bytes > METADATA_BYTES_MAX) {
                return GroupReply.of(
                        ErrorCode.OFFSET_METADATA_TOO_LARGE,
                        "offset metadata is too long: bytes=" + bytes + "; use at most " + METADATA_BYTES_MAX);
            }
            if (offset.partition() < 0
                    || offset.offset() < GroupOffset.OFFSET_MIN
                    || !TopicPartition.isValidTopic(offset.topic())) {
                return GroupReply.of(
                        ErrorCode.INVALID_REQUEST,
                        "a commit needs a valid topic name, partition and offset: topic=" + shorten(offset.topic())
                                + ", partition=" + offset.partition() + ", offset=" + offset.offset());
            }
        }
        return null;
    }

    /** Bounds unvalidated text for use in a message. */
    static String shorten(String text) {
        return text.length() > NAME_LENGTH_MAX ? text.substring(0, NAME_LENGTH_MAX) + "..." : text;
    }

    /** Returns a bound on the size of the strings' characters, both on the heap and in a message. */
    public static long bytes(String... strings) {
        long bytes = 0;
        for (String string : strings) {
            bytes += (isAscii(string) ? 1L : 3L) * string.length();
        }
        return bytes;
    }

    private static boolean isAscii(String string) {
        for (int i = 0; i < string.length(); i++) {
            if (string.charAt(i) > Byte.MAX_VALUE) {
                return false;
            }
        }
        return true;
    }

    static long bytes(GroupRequest.Join join) {
        // The member id contains the client id, and both the member and its request have a copy of it.
        long bytes = MEMBER_BYTES + 3 * bytes(join.clientId());
        bytes += bytes(join.group(), join.instanceId(), join.protocolType());
        for (GroupRequest.Entry protocol : join.protocols()) {
            bytes += PROTOCOL_BYTES + bytes(protocol.name()) + protocol.content().length;
        }
        return bytes;
    }

    static long sharesBytes(long members) {
        return INCREMENTAL_BYTES + members * SHARE_BYTES;
    }

    static long ownershipBytes(long topics, long partitions) {
        return topics * SUBSCRIBED_TOPIC_BYTES + partitions * SLOT_BYTES;
    }

    static long groupBytes(String id) {
        return GROUP_BYTES + bytes(id);
    }

    static long offeredIdBytes(String id) {
        return OFFERED_ID_BYTES + bytes(id);
    }

    /** Topic names are ASCII. */
    static long blockBytes(String topic) {
        return BLOCK_BYTES + (long) topic.length();
    }

    static long offsetReplyBytes(String topic) {
        return OFFSET_REPLY_BYTES + (long) topic.length();
    }

    static long listBytes(String group) {
        return LIST_ENTRY_BYTES + bytes(group);
    }
}
