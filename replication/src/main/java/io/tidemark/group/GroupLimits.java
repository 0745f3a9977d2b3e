package io.tidemark.group;

import static io.tidemark.wire.GroupOffset.METADATA_LENGTH_MAX;
import static io.tidemark.wire.GroupRequest.NAME_LENGTH_MAX;

import io.tidemark.log.TopicPartition;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Validates requests, and estimates sizes that bound both the heap and the length of replies. */
final class GroupLimits {
    /** With {@link #OBJECT_BYTES}, keeps a group's description within one message. */
    static final int GROUP_BYTES_MAX = 12 << 20;

    private static final int OBJECT_BYTES = 200;

    private static final int PROTOCOLS_MAX = 16;
    private static final int SESSION_MIN_MS = 100;
    private static final int SESSION_MAX_MS = 1_800_000;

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
            return checkJoin(join);
        }
        return request instanceof GroupRequest.Commit commit ? checkOffsets(commit.offsets()) : null;
    }

    private static @Nullable GroupReply checkJoin(GroupRequest.Join join) {
        if (join.sessionTimeoutMs() < SESSION_MIN_MS || join.sessionTimeoutMs() > SESSION_MAX_MS) {
            return GroupReply.of(
                    ErrorCode.INVALID_SESSION_TIMEOUT,
                    "invalid session timeout: group=" + join.group() + ", sessionTimeoutMs=" + join.sessionTimeoutMs()
                            + "; choose " + SESSION_MIN_MS + " to " + SESSION_MAX_MS);
        }
        if (join.protocolType().isEmpty()
                || join.protocols().isEmpty()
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
            if (offset.metadata().length() > METADATA_LENGTH_MAX) {
                return GroupReply.of(
                        ErrorCode.OFFSET_METADATA_TOO_LARGE,
                        "offset metadata is too long: length="
                                + offset.metadata().length() + "; use at most " + METADATA_LENGTH_MAX + " characters");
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

    /** Estimates an object that holds these strings. A character takes up to three bytes in a message. */
    static long bytes(String... strings) {
        long bytes = OBJECT_BYTES;
        for (String string : strings) {
            bytes += 3L * string.length();
        }
        return bytes;
    }

    static long bytes(GroupOffset offset) {
        return bytes(offset.topic(), offset.metadata());
    }

    static long bytes(GroupRequest.Join join) {
        // The second client id stands for the member id, which contains it.
        long bytes = bytes(join.group(), join.instanceId(), join.clientId(), join.clientId(), join.protocolType());
        for (GroupRequest.Entry protocol : join.protocols()) {
            bytes += bytes(protocol.name()) + protocol.content().length;
        }
        return bytes;
    }
}
