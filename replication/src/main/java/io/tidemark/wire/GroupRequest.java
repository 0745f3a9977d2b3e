package io.tidemark.wire;

import java.util.List;
import java.util.Set;
import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.Nullable;

/** A request to a group coordinator, with the semantics of Kafka's protocols. An absent string is empty. */
@ApiStatus.Internal
public sealed interface GroupRequest
        permits GroupRequest.Find,
                GroupRequest.Join,
                GroupRequest.Sync,
                GroupRequest.Reconcile,
                GroupRequest.Heartbeat,
                GroupRequest.Leave,
                GroupRequest.Commit,
                GroupRequest.FetchOffsets,
                GroupRequest.Describe,
                GroupRequest.ListGroups,
                GroupRequest.Delete,
                GroupRequest.DeleteOffsets,
                TransactionRequest {
    /** The longest group id, instance id, client id or protocol name. */
    int NAME_LENGTH_MAX = 255;

    String group();

    /** Returns the partition of the groups topic whose leader handles the request. */
    default int groupsPartition() {
        return GroupsTopic.partitionOf(group());
    }

    /** Returns whether the request only locates a coordinator, which any broker can do. */
    default boolean isFind() {
        return this instanceof Find || this instanceof TransactionRequest.FindTransaction;
    }

    /** The identity that fences a request. Only static members have an instance id. */
    record Membership(String memberId, String instanceId, int generation) {
        /** A sender outside the group, which may commit only while the group has no members. */
        public static final Membership NONE = new Membership("", "", -1);
    }

    /** A protocol name with its subscription, or a member id with its assignment. */
    @SuppressWarnings("ArrayRecordComponent")
    record Entry(String name, byte[] content) {}

    /** Locates the coordinator. Optional, because a broker redirects every request that it cannot handle. */
    record Find(String group) implements GroupRequest {}

    /**
     * Joins the next generation. A new dynamic member first gets MEMBER_ID_REQUIRED with its id. The reply can take the
     * longest rebalance timeout in the group. It has the member id, the group, and for the leader all members.
     * A restarted static leader that must keep the assignments gets the members too, but its previous id as the leader.
     */
    record Join(
            String group,
            String memberId,
            String instanceId,
            String clientId,
            int sessionTimeoutMs,
            int rebalanceTimeoutMs,
            String protocolType,
            List<Entry> protocols)
            implements GroupRequest {}

    /** Waits for {@link GroupReply#assignment()}. Only the leader sends assignments. */
    record Sync(String group, Membership member, List<Entry> assignments) implements GroupRequest {}

    /**
     * The heartbeat of Kafka's consumer protocol. Unless the member leaves, the reply has its
     * {@link GroupReply#assignment()}, its pattern as the subscription, and its own epoch and state as the group's.
     *
     * @param join its entries are the changed parts of the subscription; an empty one deletes the part
     * @param owned the partitions that the member reads, encoded like an assignment; null if it does not report them
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Reconcile(Join join, int epoch, byte @Nullable [] owned) implements GroupRequest {
        // Special epochs. A static member leaves with AWAY if it will return.
        public static final int JOIN = 0;
        public static final int LEAVE = -1;
        public static final int AWAY = -2;

        // The parts of a subscription. The sender evaluates the pattern, and lists the matching topics.
        public static final String NAMES = ":names";
        public static final String MATCHES = ":matches";
        public static final String PATTERN = ":pattern";
        public static final String ASSIGNOR = ":assignor";
        public static final String RACK = ":rack";

        /** The parts that are UTF-8 text. The others are encoded like a classic subscription. */
        public static final Set<String> TEXTS = Set.of(PATTERN, ASSIGNOR, RACK);

        // The assignors.
        public static final String UNIFORM = "uniform";
        public static final String RANGE = "range";

        @Override
        public String group() {
            return join.group();
        }
    }

    /** Renews the member's session. */
    record Heartbeat(String group, Membership member) implements GroupRequest {}

    /** Removes the member, which either id may name. */
    record Leave(String group, String memberId, String instanceId) implements GroupRequest {}

    /** Stores the offsets, atomically if they fit in one batch. Those of a transaction take effect when it commits. */
    record Commit(String group, Membership member, List<GroupOffset> offsets, TransactionRef transaction)
            implements GroupRequest {
        public Commit(String group, Membership member, List<GroupOffset> offsets) {
            this(group, member, offsets, TransactionRef.NONE);
        }
    }

    /**
     * Reads all committed offsets. An unknown group has none.
     *
     * @param marksUnstable whether offsets that an open transaction may change are {@link GroupOffset#UNSTABLE}
     */
    record FetchOffsets(String group, boolean marksUnstable) implements GroupRequest {
        public FetchOffsets(String group) {
            this(group, false);
        }
    }

    /**
     * Reads the group, its members and its offsets, or fails with GROUP_ID_NOT_FOUND. The message of a success can say
     * why the coordinator does not assign.
     */
    record Describe(String group) implements GroupRequest {}

    /** Lists the groups in one partition of the groups topic. */
    record ListGroups(int groupsPartition) implements GroupRequest {
        @Override
        public String group() {
            return "";
        }
    }

    /** Deletes a group without members, and its offsets. */
    record Delete(String group) implements GroupRequest {}

    /**
     * Deletes offsets, named by topic id and partition, unless the members may read one of the topics. If they are
     * consumers, the NON_EMPTY_GROUP reply then has one of the offsets for each topic that they read.
     */
    record DeleteOffsets(String group, List<GroupOffset> offsets) implements GroupRequest {}
}
