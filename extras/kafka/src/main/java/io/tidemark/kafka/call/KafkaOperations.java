package io.tidemark.kafka.call;

import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.ALTER_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.CLUSTER_ACTION;
import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.IDEMPOTENT_WRITE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;

import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import java.util.List;
import org.apache.kafka.common.acl.AclOperation;

/** Translates rights to the operations of Kafka's ACLs. */
public final class KafkaOperations {
    private KafkaOperations() {}

    /** Returns the operations that a right allows, without those that it includes through DESCRIBE. */
    public static List<AclOperation> of(Right right, ResourceType type) {
        return switch (right) {
            case DESCRIBE -> type == ResourceType.TRANSACTION ? List.of(DESCRIBE) : List.of(DESCRIBE, DESCRIBE_CONFIGS);
            case READ -> type == ResourceType.TOPIC || type == ResourceType.GROUP ? List.of(READ) : List.of();
            case WRITE -> type == ResourceType.TOPIC || type == ResourceType.TRANSACTION ? List.of(WRITE) : List.of();
            case ADMIN ->
                switch (type) {
                    case TOPIC -> List.of(CREATE, DELETE, ALTER, ALTER_CONFIGS);
                    case GROUP -> List.of(DELETE, ALTER_CONFIGS);
                    case TRANSACTION -> List.of();
                    case CLUSTER -> List.of(ALTER, ALTER_CONFIGS);
                };
        };
    }

    /** Returns the bit field of the client's authorized operations. Logs no denial. */
    public static int authorized(ClientSession session, ResourceType type, String name) {
        int bits = 0;
        for (Right right : Right.values()) {
            if (session.may(right, type, name)) {
                for (AclOperation operation : of(right, type)) {
                    bits |= bit(operation);
                }
            }
        }
        return bits;
    }

    /** As in Kafka, a client that may not describe the cluster is told of no operation. */
    public static int authorizedOnCluster(ClientSession session) {
        int bits = authorized(session, ResourceType.CLUSTER, "");
        if (bits == 0) {
            return 0;
        }
        // CREATE on the cluster stands for every topic, and only a rule for every topic matches this name.
        return bits
                | bit(IDEMPOTENT_WRITE)
                | (session.may(Right.ADMIN, ResourceType.TOPIC, "*") ? bit(CREATE) : 0)
                | (session.hasAllRights() ? bit(CLUSTER_ACTION) : 0);
    }

    private static int bit(AclOperation operation) {
        return 1 << operation.code();
    }
}
