package io.tidemark.wire;

/**
 * The error codes in replies. Numeric codes never change their meaning.
 *
 * <p>{@link #retriable()} means that the same request may succeed later, possibly on another broker after a metadata
 * refresh. It does not mean that a retry is safe; sequence numbers prevent duplicates.
 */
public enum ErrorCode {
    /** No error. */
    NONE(0, false, "no error"),
    /** The topic or partition is unknown to the broker. */
    UNKNOWN_TOPIC(1, true, "the topic or partition is unknown to the broker"),
    /** The broker is not the leader of the partition. */
    NOT_LEADER(2, true, "the broker is not the leader of the partition"),
    /** The leader epoch in the request is stale. */
    STALE_EPOCH(3, true, "the leader epoch in the request is stale"),
    /** The leader epoch in the request is newer than the broker's. */
    UNKNOWN_EPOCH(4, true, "the leader epoch in the request is newer than the broker's"),
    /** The sender is not a replica of the partition in this incarnation. */
    NOT_REPLICA(5, false, "the sender is not a replica of the partition in this incarnation"),
    /** The follower's log has diverged from the leader's; it must truncate first. */
    DIVERGED(6, false, "the follower's log has diverged from the leader's; it must truncate first"),
    /** The offset is not between log start and high watermark. */
    OFFSET_OUT_OF_RANGE(7, false, "the offset is not between log start and high watermark"),
    /** The new leader does not know the high watermark yet. */
    OFFSET_NOT_AVAILABLE(8, true, "the new leader does not know the high watermark yet"),
    /** Fewer replicas are in sync than the topic requires; nothing was appended. */
    NOT_ENOUGH_REPLICAS(9, true, "fewer replicas are in sync than the topic requires; nothing was appended"),
    /** The request timed out; the outcome is unknown. */
    REQUEST_TIMED_OUT(10, true, "the request timed out; the outcome is unknown"),
    /** The checksum of a batch does not match its bytes. */
    CORRUPT_BATCH(11, true, "the checksum of a batch does not match its bytes"),
    /** The batch is larger than the broker accepts. */
    BATCH_TOO_LARGE(12, false, "the batch is larger than the broker accepts"),
    /** A producer sequence number is missing before this batch. */
    OUT_OF_ORDER_SEQUENCE(13, false, "a producer sequence number is missing before this batch"),
    /** The broker has no state for this producer. */
    UNKNOWN_PRODUCER(14, false, "the broker has no state for this producer"),
    /** The batch is already stored, but its offset is no longer known. */
    DUPLICATE_SEQUENCE(15, false, "the batch is already stored, but its offset is no longer known"),
    /** A newer epoch of the producer id is in use. */
    STALE_PRODUCER_EPOCH(16, false, "a newer epoch of the producer id is in use"),
    /** The broker is not the active controller. */
    NOT_CONTROLLER(17, true, "the broker is not the active controller"),
    /** A newer controller is active. */
    STALE_CONTROLLER_EPOCH(18, false, "a newer controller is active"),
    /** A topic with this name already exists. */
    TOPIC_EXISTS(19, false, "a topic with this name already exists"),
    /** A value in the request is not allowed. */
    INVALID_REQUEST(20, false, "a value in the request is not allowed"),
    /** The fetch session is out of sync; it must restart with a full request. */
    INVALID_FETCH_SESSION(21, true, "the fetch session is out of sync; it must restart with a full request"),
    /** The peers use different protocol versions. */
    UNSUPPORTED_VERSION(22, false, "the peers use different protocol versions"),
    /** The broker belongs to another cluster. */
    WRONG_CLUSTER(23, false, "the broker belongs to another cluster"),
    /** The broker is busy; nothing was done. */
    BACK_PRESSURE(24, true, "the broker is busy; nothing was done"),
    /** The storage of the partition failed on this broker. */
    STORAGE_ERROR(25, true, "the storage of the partition failed on this broker"),
    /** The broker lost its coordination session and acknowledges nothing. */
    COORDINATION_LOST(26, true, "the broker lost its coordination session and acknowledges nothing"),
    /** The broker is closing. */
    BROKER_CLOSING(27, true, "the broker is closing"),
    /** The broker had an unexpected error; see its log. */
    INTERNAL(28, false, "the broker had an unexpected error; see its log"),
    /** The change is stored, but not every broker with a new replica has replied. */
    REPLICAS_NOT_READY(29, false, "the change is stored, but not every broker with a new replica has replied"),
    /** The cluster is already in the requested state; nothing was changed. */
    NO_CHANGE(30, false, "the cluster is already in the requested state; nothing was changed"),
    /** Records that the consumer has read are no longer in the log. */
    RECORDS_LOST(31, false, "records that the consumer has read are no longer in the log"),
    /** The broker is not the coordinator of the group. */
    NOT_COORDINATOR(32, true, "the broker is not the coordinator of the group"),
    /** The group has no coordinator that can store changes now. */
    COORDINATOR_NOT_AVAILABLE(33, true, "the group has no coordinator that can store changes now"),
    /** The coordinator is still loading its groups. */
    COORDINATOR_LOAD_IN_PROGRESS(34, true, "the coordinator is still loading its groups"),
    /** The member is not in the group; it must join again without an id. */
    UNKNOWN_MEMBER_ID(35, false, "the member is not in the group; it must join again without an id"),
    /** The group has a different generation; the member must join again. */
    ILLEGAL_GENERATION(36, false, "the group has a different generation; the member must join again"),
    /** The group is rebalancing; the member must join again. */
    REBALANCE_IN_PROGRESS(37, false, "the group is rebalancing; the member must join again"),
    /** The member must join again with the id in the reply. */
    MEMBER_ID_REQUIRED(38, false, "the member must join again with the id in the reply"),
    /** Another member has joined with the same instance id. */
    FENCED_INSTANCE_ID(39, false, "another member has joined with the same instance id"),
    /** The member has no protocol in common with the group. */
    INCONSISTENT_GROUP_PROTOCOL(40, false, "the member has no protocol in common with the group"),
    /** The session timeout is out of range. */
    INVALID_SESSION_TIMEOUT(41, false, "the session timeout is out of range"),
    /** The group id is empty or too long. */
    INVALID_GROUP_ID(42, false, "the group id is empty or too long"),
    /** The group does not exist. */
    GROUP_ID_NOT_FOUND(43, false, "the group does not exist"),
    /** The group has active members. */
    NON_EMPTY_GROUP(44, false, "the group has active members"),
    /** The metadata of a committed offset is too long. */
    OFFSET_METADATA_TOO_LARGE(45, false, "the metadata of a committed offset is too long"),
    /** The group or its coordinator has reached a size limit. */
    GROUP_MAX_SIZE_REACHED(46, false, "the group or its coordinator has reached a size limit"),
    /** The log does not end at the offset that a conditional append expects. */
    OFFSET_MISMATCH(47, false, "the log does not end at the expected offset"),
    /** The leader epoch that a conditional append requires has ended. */
    FENCED_LEADER_EPOCH(48, false, "the required leader epoch has ended"),
    /** The login failed, or the broker requires one. */
    AUTHENTICATION_FAILED(49, false, "the login failed, or the broker requires one"),
    /** The caller lacks the right for this request. */
    AUTHORIZATION_FAILED(50, false, "the caller lacks the right for this request"),
    /** A record's timestamp is further from the leader's clock than its topic allows. */
    INVALID_TIMESTAMP(51, false, "a record's timestamp is outside the limits of its topic"),
    /** The request is valid, but needs brokers that are not running. */
    TOO_FEW_BROKERS(52, true, "the request needs brokers that are not running; nothing was changed"),
    /** A newer producer has the same transactional id. */
    PRODUCER_FENCED(53, false, "a newer producer has the same transactional id"),
    /** The request does not fit the state of the transaction, which has usually ended. */
    INVALID_TRANSACTION_STATE(54, false, "the request does not fit the state of the transaction"),
    /** The producer's previous transaction is still being ended. */
    CONCURRENT_TRANSACTIONS(55, true, "the previous transaction is still being ended"),
    /** The coordinator does not know the transactional id with this producer id. */
    UNKNOWN_TRANSACTIONAL_ID(56, false, "the coordinator does not know the transactional id"),
    /** The transaction timeout is out of range. */
    INVALID_TRANSACTION_TIMEOUT(57, false, "the transaction timeout is out of range"),
    /** The transaction was aborted: by its timeout, an operator or its producer. */
    TRANSACTION_ABORTED(58, false, "the transaction was aborted"),
    /** A member that uses Kafka's consumer protocol has sent an epoch that is not valid for its request. */
    STALE_MEMBER_EPOCH(59, false, "the member has another epoch"),
    /** A static member cannot join with Kafka's consumer protocol until its previous process has left. */
    UNRELEASED_INSTANCE_ID(60, false, "another member has the instance id");

    private static final ErrorCode[] CODES = values();

    private final short code;
    private final boolean retriable;
    private final String text;

    ErrorCode(int code, boolean retriable, String text) {
        this.code = (short) code;
        this.retriable = retriable;
        this.text = text;
    }

    /** Returns the value used in the wire protocol: 0 for {@link #NONE}, positive for errors. */
    public short code() {
        return code;
    }

    /** Returns whether the same request may succeed later; false for {@link #NONE}. */
    public boolean retriable() {
        return retriable;
    }

    /** Returns a description for use in messages, without a final period. */
    public String text() {
        return text;
    }

    /**
     * Returns the constant for a wire value, or {@link #INTERNAL} for an unknown one, which a newer broker may send.
     */
    public static ErrorCode of(short code) {
        return code >= 0 && code < CODES.length ? CODES[code] : INTERNAL;
    }
}
