package io.tidemark.wire;

import java.util.List;
import org.jetbrains.annotations.ApiStatus;

/** A request to a group coordinator, with the semantics of Kafka's classic protocol. An absent string is empty. */
@ApiStatus.Internal
public sealed interface GroupRequest
        permits GroupRequest.Find,
                GroupRequest.Join,
                GroupRequest.Sync,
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

    /** Reads the group, its members and its offsets, or fails with GROUP_ID_NOT_FOUND. */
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
