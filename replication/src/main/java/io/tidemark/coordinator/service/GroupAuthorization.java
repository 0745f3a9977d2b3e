package io.tidemark.coordinator.service;

import io.tidemark.metadata.image.ClusterImage;
import io.tidemark.metadata.image.TopicState;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.security.internal.Caller;
import io.tidemark.text.LogText;
import io.tidemark.wire.ErrorCode;
import io.tidemark.wire.GroupOffset;
import io.tidemark.wire.GroupReply;
import io.tidemark.wire.GroupRequest;
import io.tidemark.wire.TransactionRequest;
import io.tidemark.wire.WireFormatException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The rights that group operations need, and the parts of their replies that a caller may see. */
final class GroupAuthorization {
    private static final Map<Class<? extends GroupRequest>, Right> RIGHTS = Map.ofEntries(
            Map.entry(GroupRequest.Find.class, Right.DESCRIBE),
            Map.entry(GroupRequest.Describe.class, Right.DESCRIBE),
            Map.entry(GroupRequest.FetchOffsets.class, Right.DESCRIBE),
            Map.entry(GroupRequest.Join.class, Right.READ),
            Map.entry(GroupRequest.Sync.class, Right.READ),
            Map.entry(GroupRequest.Reconcile.class, Right.READ),
            Map.entry(GroupRequest.Heartbeat.class, Right.READ),
            Map.entry(GroupRequest.Leave.class, Right.READ),
            Map.entry(GroupRequest.Commit.class, Right.READ),
            Map.entry(GroupRequest.Delete.class, Right.ADMIN),
            Map.entry(GroupRequest.DeleteOffsets.class, Right.ADMIN));

    /** The allowed offsets of a commit, and the reply to send once they are stored. */
    record PartialCommit(GroupRequest.Commit allowed, GroupReply denial) {}

    private GroupAuthorization() {}

    /** Returns the denial, or null. */
    static @Nullable String check(Caller caller, GroupRequest request, ClusterImage image) {
        if (request instanceof GroupRequest.ListGroups) {
            return null;
        }
        if (request instanceof TransactionRequest transactional) {
            return checkTransaction(caller, transactional, image);
        }
        Right right = RIGHTS.get(request.getClass());
        if (right == null) {
            throw new WireFormatException(
                    "no access rule: operation=" + request.getClass().getSimpleName());
        }
        String denial = caller.check(right, ResourceType.GROUP, request.group());
        List<GroupOffset> offsets = offsetsOf(request);
        for (int i = 0; denial == null && i < offsets.size(); i++) {
            denial = checkTopic(caller, Right.READ, offsets.get(i), image);
        }
        return denial;
    }

    /** Returns what remains of a denied request, or null. The offsets of a transaction are never divided. */
    static @Nullable PartialCommit remainder(Caller caller, GroupRequest request, String denial, ClusterImage image) {
        if (!(request instanceof GroupRequest.Commit commit)
                || !commit.transaction().isNone()
                || !caller.may(Right.READ, ResourceType.GROUP, commit.group())) {
            return null;
        }
        List<GroupOffset> allowed = new ArrayList<>();
        Set<GroupOffset> denied = new LinkedHashSet<>();
        Set<String> names = new TreeSet<>();
        for (GroupOffset offset : commit.offsets()) {
            if (caller.may(Right.READ, ResourceType.TOPIC, offset.topic())
                    && caller.may(Right.READ, ResourceType.TOPIC, actualName(offset, image))) {
                allowed.add(offset);
            } else {
                denied.add(GroupOffset.hidden(offset.topicId()));
                names.add(offset.topic());
            }
        }
        String text = denial + "; only the offsets of the allowed topics were committed: notCommitted="
                + LogText.escape(names);
        return allowed.isEmpty() || denied.isEmpty()
                ? null
                : new PartialCommit(
                        new GroupRequest.Commit(commit.group(), commit.member(), allowed),
                        GroupReply.of(ErrorCode.AUTHORIZATION_FAILED, text).withOffsets(List.copyOf(denied)));
    }

    private static @Nullable String checkTransaction(Caller caller, TransactionRequest request, ClusterImage image) {
        if (request instanceof TransactionRequest.ListTransactions) {
            return null;
        }
        if (request instanceof TransactionRequest.Resolve) {
            return caller.check(Right.ADMIN, ResourceType.CLUSTER, "");
        }
        Right right = request.isFind() || request instanceof TransactionRequest.DescribeTransaction
                ? Right.DESCRIBE
                : request instanceof TransactionRequest.Abort ? Right.ADMIN : Right.WRITE;
        String denial = caller.check(right, ResourceType.TRANSACTION, request.id());
        if (denial == null && !request.consumerGroup().isEmpty()) {
            denial = caller.check(Right.READ, ResourceType.GROUP, request.consumerGroup());
        }
        for (int i = 0; denial == null && i < request.partitions().size(); i++) {
            denial = checkTopic(caller, Right.WRITE, request.partitions().get(i), image);
        }
        return denial;
    }

    private static List<GroupOffset> offsetsOf(GroupRequest request) {
        if (request instanceof GroupRequest.Commit commit) {
            return commit.offsets();
        }
        return request instanceof GroupRequest.DeleteOffsets delete ? delete.offsets() : List.of();
    }

    /** Offsets are stored by topic id, which need not belong to the name that the client sent. */
    private static String actualName(GroupOffset offset, ClusterImage image) {
        return image.topic(offset.topicId()).map(TopicState::name).orElse(offset.topic());
    }

    private static @Nullable String checkTopic(Caller caller, Right right, GroupOffset offset, ClusterImage image) {
        String denial = caller.check(right, ResourceType.TOPIC, offset.topic());
        String actual = actualName(offset, image);
        return denial != null || actual.equals(offset.topic())
                ? denial
                : caller.check(right, ResourceType.TOPIC, actual);
    }

    /** Applies the caller's rights at the time of the reply. Joins and syncs may have waited for minutes. */
    static GroupReply filter(Caller caller, GroupRequest request, GroupReply reply) {
        if (request instanceof GroupRequest.Join || request instanceof GroupRequest.Sync) {
            String denial = caller.check(Right.READ, ResourceType.GROUP, request.group());
            return denial == null ? reply : GroupReply.of(ErrorCode.AUTHORIZATION_FAILED, denial);
        }
        if (request instanceof GroupRequest.ListGroups) {
            return reply.withGroups(
                    reply.groups().stream()
                            .filter(group -> caller.maySee(ResourceType.GROUP, group.group()))
                            .toList(),
                    List.of());
        }
        if (request instanceof TransactionRequest.ListTransactions) {
            return reply.withTransactions(reply.transactions().stream()
                    .filter(transaction -> caller.maySee(ResourceType.TRANSACTION, transaction.id()))
                    .toList());
        }
        return reply.withOffsets(reply.offsets().stream()
                .map(offset -> caller.maySee(ResourceType.TOPIC, offset.topic())
                        ? offset
                        : GroupOffset.hidden(offset.topicId()))
                .distinct()
                .toList());
    }
}
