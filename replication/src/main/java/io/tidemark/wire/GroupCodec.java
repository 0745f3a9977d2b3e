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
import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.Nullable;

/** Converts group requests and replies to and from their messages. Strings and bytes are read in schema order. */
@ApiStatus.Internal
public final class GroupCodec {
    /** The most elements that a list in a message can have. */
    public static final int ELEMENTS_MAX = 65_534;

    /** The largest subscription or assignment of one member. A peer closes the connection if it gets a larger one. */
    public static final int MEMBER_BYTES_MAX = MessageShape.DATA_LENGTH_MAX;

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
            GroupRequest.DeleteOffsets.class,
            TransactionRequest.FindTransaction.class,
            TransactionRequest.Init.class,
            TransactionRequest.Add.class,
            TransactionRequest.Verify.class,
            TransactionRequest.End.class,
            TransactionRequest.Abort.class,
            TransactionRequest.Resolve.class,
            TransactionRequest.DescribeTransaction.class,
            TransactionRequest.ListTransactions.class,
            GroupRequest.Reconcile.class);

    private GroupCodec() {}

    /** Throws {@link IllegalArgumentException} if a list or an entry is too long. */
    public static void encode(MessageWriter writer, long correlationId, GroupRequest request) {
        Membership member = Membership.NONE;
        List<Entry> entries = List.of();
        List<GroupOffset> offsets = List.of();
        GroupRequest.Join join = request instanceof GroupRequest.Join joining ? joining : null;
        if (join != null) {
            member = new Membership(join.memberId(), join.instanceId(), -1);
            entries = join.protocols();
        } else if (request instanceof GroupRequest.Reconcile reconcile) {
            join = reconcile.join();
            member = new Membership(join.memberId(), join.instanceId(), reconcile.epoch());
            entries = new ArrayList<>(join.protocols());
            if (reconcile.owned() != null) {
                entries.add(0, new Entry("", reconcile.owned()));
            }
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
        } else if (request instanceof TransactionRequest transactional) {
            member = new Membership(transactional.consumerGroup(), "", -1);
            offsets = transactional.partitions();
        }
        GroupRequestEncoder out = writer.groupRequest()
                .correlationId(correlationId)
                .operation((short) OPERATIONS.indexOf(request.getClass()))
                .generation(member.generation())
                .sessionTimeoutMs(join == null ? 0 : join.sessionTimeoutMs())
                .rebalanceTimeoutMs(join == null ? 0 : join.rebalanceTimeoutMs())
                .groupsPartition(request.groupsPartition());
        encodeTransaction(request, out);
        GroupRequestEncoder.EntriesEncoder entriesOut = out.entriesCount(entries.size());
        for (Entry entry : entries) {
            if (entry.content().length > MEMBER_BYTES_MAX) {
                throw new IllegalArgumentException(tooLarge(entry.content().length));
            }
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

    public static String tooLarge(int memberBytes) {
        return "a member's subscription or assignment is too large: bytes=" + memberBytes + ", max=" + MEMBER_BYTES_MAX
                + "; divide the topics among several groups";
    }

    private static void encodeTransaction(GroupRequest request, GroupRequestEncoder out) {
        TransactionRef ref = request instanceof TransactionRequest transactional
                ? transactional.transaction()
                : request instanceof GroupRequest.Commit commit ? commit.transaction() : TransactionRef.NONE;
        boolean flag = (request instanceof GroupRequest.FetchOffsets fetch && fetch.marksUnstable())
                || (request instanceof GroupRequest.Reconcile reconcile && reconcile.owned() != null)
                || (request instanceof TransactionRequest.End end && end.commits())
                || (request instanceof TransactionRequest.Resolve resolve && resolve.aborts())
                || (request instanceof TransactionRequest.ListTransactions list && list.onlyOpen());
        out.producerId(request instanceof TransactionRequest.ListTransactions list ? list.page() : ref.producerId())
                .producerEpoch(ref.epoch())
                .transactionNumber(ref.number())
                .flag((short) (flag ? 1 : 0));
        if (request instanceof TransactionRequest.Init init) {
            out.sessionTimeoutMs(init.timeoutMs());
        }
    }

    private static void encodeGroups(GroupReply reply, GroupReplyEncoder out) {
        GroupReplyEncoder.GroupsEncoder groups =
                out.groupsCount(reply.groups().size() + reply.transactions().size());
        for (GroupReply.Summary group : reply.groups()) {
            groups.next()
                    .generation(group.generation())
                    .producerId(-1)
                    .producerEpoch((short) -1)
                    .timeoutMs(0)
                    .startedAtMs(-1)
                    .groupId(group.group())
                    .state(group.state())
                    .protocolType(group.protocolType())
                    .protocol(group.protocol())
                    .leaderId(group.leaderId());
        }
        for (GroupReply.Transaction transaction : reply.transactions()) {
            groups.next()
                    .generation(transaction.ref().number())
                    .producerId(transaction.ref().producerId())
                    .producerEpoch(transaction.ref().epoch())
                    .timeoutMs(transaction.timeoutMs())
                    .startedAtMs(transaction.startedAtMs())
                    .groupId(transaction.id())
                    .state(transaction.state())
                    .protocolType("")
                    .protocol("")
                    .leaderId("");
        }
    }

    public static void encode(MessageWriter writer, long correlationId, GroupReply reply) {
        GroupReply.Location at = reply.coordinator();
        GroupReplyEncoder out = writer.groupReply()
                .correlationId(correlationId)
                .code(reply.code().code())
                .brokerId(at.brokerId())
                .port(at.port())
                .lane(at.lane());
        encodeGroups(reply, out);
        GroupReplyEncoder.MembersEncoder members =
                out.membersCount(reply.members().size());
        for (GroupReply.Member member : reply.members()) {
            int bytes = Math.max(member.subscription().length, member.assignment().length);
            if (bytes > MEMBER_BYTES_MAX) {
                encode(writer, correlationId, GroupReply.of(ErrorCode.GROUP_MAX_SIZE_REACHED, tooLarge(bytes)));
                return;
            }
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
        TransactionRef ref = in.producerId() < 0
                ? TransactionRef.NONE
                : new TransactionRef(in.producerId(), in.producerEpoch(), in.transactionNumber());
        boolean flag = in.flag() == 1;
        return switch (in.operation()) {
            case 0 -> new GroupRequest.Find(group);
            case 1 -> decodeJoin(in, group, member, entries);
            case 2 -> new GroupRequest.Sync(group, member, entries);
            case 3 -> new GroupRequest.Heartbeat(group, member);
            case 4 -> new GroupRequest.Leave(group, member.memberId(), member.instanceId());
            case 5 -> new GroupRequest.Commit(group, member, offsets, ref);
            case 6 -> new GroupRequest.FetchOffsets(group, flag);
            case 7 -> new GroupRequest.Describe(group);
            case 8 -> new GroupRequest.ListGroups(in.groupsPartition());
            case 9 -> new GroupRequest.Delete(group);
            case 10 -> new GroupRequest.DeleteOffsets(group, offsets);
            case 11 -> new TransactionRequest.FindTransaction(group);
            case 12 -> new TransactionRequest.Init(group, ref, in.sessionTimeoutMs());
            case 13 -> new TransactionRequest.Add(group, ref, offsets, member.memberId());
            case 14 -> new TransactionRequest.Verify(group, ref, offsets, member.memberId());
            case 15 -> new TransactionRequest.End(group, ref, flag);
            case 16 -> new TransactionRequest.Abort(group);
            case 17 -> new TransactionRequest.Resolve(ref, offsets, flag);
            case 18 -> new TransactionRequest.DescribeTransaction(group);
            case 19 -> new TransactionRequest.ListTransactions(in.groupsPartition(), flag, in.producerId());
            case 20 -> {
                byte[] owned = flag && !entries.isEmpty() ? entries.remove(0).content() : null;
                yield new GroupRequest.Reconcile(decodeJoin(in, group, member, entries), member.generation(), owned);
            }
            default -> null;
        };
    }

    private static GroupRequest.Join decodeJoin(
            GroupRequestDecoder in, String group, Membership member, List<Entry> entries) {
        return new GroupRequest.Join(
                group,
                member.memberId(),
                member.instanceId(),
                in.clientId(),
                in.sessionTimeoutMs(),
                in.rebalanceTimeoutMs(),
                in.protocolType(),
                entries);
    }

    public static GroupReply decode(GroupReplyDecoder in) {
        List<GroupReply.Summary> groups = new ArrayList<>();
        List<GroupReply.Transaction> transactions = new ArrayList<>();
        for (GroupReplyDecoder.GroupsDecoder at : in.groups()) {
            GroupReply.Summary group = new GroupReply.Summary(
                    at.groupId(), at.state(), at.generation(), at.protocolType(), at.protocol(), at.leaderId());
            if (at.producerId() < 0) {
                groups.add(group);
            } else {
                TransactionRef ref = new TransactionRef(at.producerId(), at.producerEpoch(), at.generation());
                transactions.add(new GroupReply.Transaction(
                        group.group(), ref, group.state(), at.timeoutMs(), at.startedAtMs()));
            }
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
        return new GroupReply(
                ErrorCode.of(in.code()), in.message(), coordinator, memberId, groups, members, offsets, transactions);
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
