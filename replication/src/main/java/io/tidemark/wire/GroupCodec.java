package io.tidemark.wire;

import io.tidemark.wire.GroupRequest.Entry;
import io.tidemark.wire.GroupRequest.Membership;
import io.tidemark.wire.sbe.GroupReplyDecoder;
import io.tidemark.wire.sbe.GroupReplyEncoder;
import io.tidemark.wire.sbe.GroupRequestDecoder;
import io.tidemark.wire.sbe.GroupRequestEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Converts group requests and replies to and from their messages. Strings and bytes are read in schema order. */
public final class GroupCodec {
    /** The most elements that a list in a message can have. */
    public static final int ELEMENTS_MAX = 65_534;

    /** The request types, indexed by operation number. */
    private static final List<Class<? extends GroupRequest>> OPERATIONS = List.of(
            GroupRequest.Find.class,
            GroupRequest.Join.class,
            GroupRequest.Sync.class,
            GroupRequest.Heartbeat.class,
            GroupRequest.Leave.class,
            GroupRequest.Commit.class,
            GroupRequest.FetchOffsets.class,
            GroupRequest.Describe.class,
            GroupRequest.ListGroups.class,
            GroupRequest.Delete.class,
            GroupRequest.DeleteOffsets.class);

    private GroupCodec() {}

    public static void encode(MessageWriter writer, long correlationId, GroupRequest request) {
        Membership member = Membership.NONE;
        List<Entry> entries = List.of();
        List<GroupOffset> offsets = List.of();
        GroupRequest.Join join = request instanceof GroupRequest.Join joining ? joining : null;
        if (join != null) {
            member = new Membership(join.memberId(), join.instanceId(), -1);
            entries = join.protocols();
        } else if (request instanceof GroupRequest.Sync sync) {
            member = sync.member();
            entries = sync.assignments();
        } else if (request instanceof GroupRequest.Heartbeat heartbeat) {
            member = heartbeat.member();
        } else if (request instanceof GroupRequest.Leave leave) {
            member = new Membership(leave.memberId(), leave.instanceId(), -1);
        } else if (request instanceof GroupRequest.Commit commit) {
            member = commit.member();
            offsets = commit.offsets();
        } else if (request instanceof GroupRequest.DeleteOffsets delete) {
            offsets = delete.offsets();
        }
        GroupRequestEncoder out = writer.groupRequest()
                .correlationId(correlationId)
                .operation((short) OPERATIONS.indexOf(request.getClass()))
                .generation(member.generation())
                .sessionTimeoutMs(join == null ? 0 : join.sessionTimeoutMs())
                .rebalanceTimeoutMs(join == null ? 0 : join.rebalanceTimeoutMs())
                .groupsPartition(request.groupsPartition());
        GroupRequestEncoder.EntriesEncoder entriesOut = out.entriesCount(entries.size());
        for (Entry entry : entries) {
            entriesOut.next().name(entry.name()).putContent(entry.content(), 0, entry.content().length);
        }
        GroupRequestEncoder.OffsetsEncoder offsetsOut = out.offsetsCount(offsets.size());
        for (GroupOffset offset : offsets) {
            offsetsOut
                    .next()
                    .topicIdHigh(offset.topicId().getMostSignificantBits())
                    .topicIdLow(offset.topicId().getLeastSignificantBits())
                    .partition(offset.partition())
                    .nextOffset(offset.offset())
                    .leaderEpoch(offset.leaderEpoch())
                    .safeBelow(offset.safeBelow())
                    .topic(offset.topic())
                    .metadata(offset.metadata());
        }
        out.groupId(request.group())
                .memberId(member.memberId())
                .instanceId(member.instanceId())
                .clientId(join == null ? "" : join.clientId())
                .protocolType(join == null ? "" : join.protocolType());
    }

    public static void encode(MessageWriter writer, long correlationId, GroupReply reply) {
        GroupReply.Location at = reply.coordinator();
        GroupReplyEncoder out = writer.groupReply()
                .correlationId(correlationId)
                .code(reply.code().code())
                .brokerId(at.brokerId())
                .port(at.port())
                .lane(at.lane());
        GroupReplyEncoder.GroupsEncoder groups = out.groupsCount(reply.groups().size());
        for (GroupReply.Summary group : reply.groups()) {
            groups.next()
                    .generation(group.generation())
                    .groupId(group.group())
                    .state(group.state())
                    .protocolType(group.protocolType())
                    .protocol(group.protocol())
                    .leaderId(group.leaderId());
        }
        GroupReplyEncoder.MembersEncoder members =
                out.membersCount(reply.members().size());
        for (GroupReply.Member member : reply.members()) {
            members.next()
                    .memberId(member.memberId())
                    .instanceId(member.instanceId())
                    .clientId(member.clientId())
                    .putSubscription(member.subscription(), 0, member.subscription().length)
                    .putAssignment(member.assignment(), 0, member.assignment().length);
        }
        GroupReplyEncoder.OffsetsEncoder offsets =
                out.offsetsCount(reply.offsets().size());
        for (GroupOffset offset : reply.offsets()) {
            offsets.next()
                    .topicIdHigh(offset.topicId().getMostSignificantBits())
                    .topicIdLow(offset.topicId().getLeastSignificantBits())
                    .partition(offset.partition())
                    .nextOffset(offset.offset())
                    .leaderEpoch(offset.leaderEpoch())
                    .safeBelow(offset.safeBelow())
                    .topic(offset.topic())
                    .metadata(offset.metadata());
        }
        out.host(at.host()).memberId(reply.memberId()).message(reply.message());
    }

    /** Returns null for an unknown operation. */
    public static @Nullable GroupRequest decode(GroupRequestDecoder in) {
        List<Entry> entries = new ArrayList<>();
        for (GroupRequestDecoder.EntriesDecoder entry : in.entries()) {
            entries.add(new Entry(entry.name(), bytes(entry.contentLength(), entry::getContent)));
        }
        List<GroupOffset> offsets = new ArrayList<>();
        for (GroupRequestDecoder.OffsetsDecoder at : in.offsets()) {
            UUID id = new UUID(at.topicIdHigh(), at.topicIdLow());
            offsets.add(new GroupOffset(
                    at.topic(), id, at.partition(), at.nextOffset(), at.leaderEpoch(), at.metadata(), at.safeBelow()));
        }
        String group = in.groupId();
        Membership member = new Membership(in.memberId(), in.instanceId(), in.generation());
        return switch (in.operation()) {
            case 0 -> new GroupRequest.Find(group);
            case 1 ->
                new GroupRequest.Join(
                        group,
                        member.memberId(),
                        member.instanceId(),
                        in.clientId(),
                        in.sessionTimeoutMs(),
                        in.rebalanceTimeoutMs(),
                        in.protocolType(),
                        entries);
            case 2 -> new GroupRequest.Sync(group, member, entries);
            case 3 -> new GroupRequest.Heartbeat(group, member);
            case 4 -> new GroupRequest.Leave(group, member.memberId(), member.instanceId());
            case 5 -> new GroupRequest.Commit(group, member, offsets);
            case 6 -> new GroupRequest.FetchOffsets(group);
            case 7 -> new GroupRequest.Describe(group);
            case 8 -> new GroupRequest.ListGroups(in.groupsPartition());
            case 9 -> new GroupRequest.Delete(group);
            case 10 -> new GroupRequest.DeleteOffsets(group, offsets);
            default -> null;
        };
    }

    public static GroupReply decode(GroupReplyDecoder in) {
        List<GroupReply.Summary> groups = new ArrayList<>();
        for (GroupReplyDecoder.GroupsDecoder at : in.groups()) {
            groups.add(new GroupReply.Summary(
                    at.groupId(), at.state(), at.generation(), at.protocolType(), at.protocol(), at.leaderId()));
        }
        List<GroupReply.Member> members = new ArrayList<>();
        for (GroupReplyDecoder.MembersDecoder at : in.members()) {
            members.add(new GroupReply.Member(
                    at.memberId(),
                    at.instanceId(),
                    at.clientId(),
                    bytes(at.subscriptionLength(), at::getSubscription),
                    bytes(at.assignmentLength(), at::getAssignment)));
        }
        List<GroupOffset> offsets = new ArrayList<>();
        for (GroupReplyDecoder.OffsetsDecoder at : in.offsets()) {
            UUID id = new UUID(at.topicIdHigh(), at.topicIdLow());
            offsets.add(new GroupOffset(
                    at.topic(), id, at.partition(), at.nextOffset(), at.leaderEpoch(), at.metadata(), at.safeBelow()));
        }
        GroupReply.Location coordinator = new GroupReply.Location(in.brokerId(), in.host(), in.port(), in.lane());
        String memberId = in.memberId();
        return new GroupReply(ErrorCode.of(in.code()), in.message(), coordinator, memberId, groups, members, offsets);
    }

    private static byte[] bytes(int length, DataField field) {
        byte[] bytes = new byte[length];
        field.copyTo(bytes, 0, length);
        return bytes;
    }

    private interface DataField {
        void copyTo(byte[] target, int index, int length);
    }
}
