package io.tidemark.wire;

import java.util.List;
import org.jetbrains.annotations.ApiStatus;

/**
 * The reply to a {@link GroupRequest}. Parts that the operation does not return are empty.
 *
 * @param coordinator the group's coordinator if known, or with NOT_COORDINATOR the place to ask next
 */
@ApiStatus.Internal
public record GroupReply(
        ErrorCode code,
        String message,
        Location coordinator,
        String memberId,
        List<Summary> groups,
        List<Member> members,
        List<GroupOffset> offsets,
        List<Transaction> transactions) {
    public static final GroupReply OK = of(ErrorCode.NONE, "");

    /**
     * Starts the message of a rejection for lack of memory, which shares its code with other limits. Released clients
     * compare this text, so it is part of the protocol.
     */
    public static final String FULL = "the coordinator is full";

    private static final String MEMBER_DETAILS = ":details";
    private static final int ELEMENT_BYTES = 64;

    /** A lane of a broker. */
    public record Location(int brokerId, String host, int port, int lane) {
        public static final Location UNKNOWN = new Location(-1, "", 0, 0);
    }

    /** A group. Its state is Empty, PreparingRebalance, CompletingRebalance or Stable. */
    public record Summary(
            String group, String state, int generation, String protocolType, String protocol, String leaderId) {
        public static final String PREPARING = "PreparingRebalance";
        public static final String COMPLETING = "CompletingRebalance";
        public static final String STABLE = "Stable";

        /** Returns whether a listed or described group uses Kafka's consumer protocol, or did so last. */
        public boolean usesConsumerProtocol() {
            return leaderId.isEmpty() && !protocol.isEmpty();
        }
    }

    /** A member, with its subscription for the group's protocol. */
    @SuppressWarnings("ArrayRecordComponent")
    public record Member(String memberId, String instanceId, String clientId, byte[] subscription, byte[] assignment) {}

    /**
     * The last transaction of an id.
     *
     * @param state Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit or CompleteAbort
     * @param startedAtMs -1 if it is not open
     */
    public record Transaction(String id, TransactionRef ref, String state, int timeoutMs, long startedAtMs) {}

    public static GroupReply of(ErrorCode code, String message) {
        return new GroupReply(code, message, Location.UNKNOWN, "", List.of(), List.of(), List.of(), List.of());
    }

    public GroupReply withCoordinator(Location location) {
        return new GroupReply(code, message, location, memberId, groups, members, offsets, transactions);
    }

    public GroupReply withMemberId(String id) {
        return new GroupReply(code, message, coordinator, id, groups, members, offsets, transactions);
    }

    public GroupReply withGroups(List<Summary> newGroups, List<Member> newMembers) {
        return new GroupReply(code, message, coordinator, memberId, newGroups, newMembers, offsets, transactions);
    }

    public GroupReply withOffsets(List<GroupOffset> newOffsets) {
        return new GroupReply(code, message, coordinator, memberId, groups, members, newOffsets, transactions);
    }

    public GroupReply withTransactions(List<Transaction> newTransactions) {
        return new GroupReply(code, message, coordinator, memberId, groups, members, offsets, newTransactions);
    }

    /** Sets {@link #nextPage}, which is sent in place of a member id. A negative value means none. */
    public GroupReply withNextPage(long page) {
        return withMemberId(page < 0 ? "" : Long.toString(page));
    }

    /** Returns where a list of transactional ids continues, or -1 at its end. */
    public long nextPage() {
        return memberId.isEmpty() ? -1 : Long.parseLong(memberId);
    }

    /** Sets {@link #hasMemberDetails}, which is sent in place of a member id. */
    public GroupReply withMemberDetails() {
        return withMemberId(MEMBER_DETAILS);
    }

    /** Returns whether the coordinator assigns in a described group. The subscriptions then have the targets. */
    public boolean hasMemberDetails() {
        return memberId.equals(MEMBER_DETAILS);
    }

    /** Returns the transaction of a successful Init, Verify or DescribeTransaction. */
    public Transaction transaction() {
        return transactions.get(0);
    }

    /** Estimates the size of the reply, in a message or on the heap. */
    public long estimatedBytes() {
        long bytes = ELEMENT_BYTES * (2L + groups.size() + members.size() + offsets.size()) + message.length();
        for (Summary group : groups) {
            bytes += group.group.length() + group.leaderId.length();
        }
        for (Transaction transaction : transactions) {
            bytes += 2L * ELEMENT_BYTES + transaction.id.length();
        }
        for (Member member : members) {
            bytes += 2L * member.memberId.length() + member.subscription.length + member.assignment.length;
        }
        for (GroupOffset offset : offsets) {
            bytes += offset.topic().length() + offset.metadata().length();
        }
        return bytes;
    }

    public boolean isCoordinatorFull() {
        return message.startsWith(FULL);
    }

    /** Returns the group of a successful Join, Sync or Describe. */
    public Summary group() {
        return groups.get(0);
    }

    /** Returns the topics that the members of a described group subscribe to. */
    public List<String> subscribedTopics() {
        if (!group().protocolType().equals(ConsumerProtocol.TYPE)) {
            return List.of();
        }
        return members.stream()
                .flatMap(member -> ConsumerProtocol.decodeSubscription(member.subscription).stream())
                .distinct()
                .toList();
    }

    /** Returns the result of a successful Sync, which is empty if the leader assigned nothing to the member. */
    public byte[] assignment() {
        return members.get(0).assignment();
    }
}
