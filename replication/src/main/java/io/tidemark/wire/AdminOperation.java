package io.tidemark.wire;

import java.util.Optional;
import org.jetbrains.annotations.ApiStatus;

/** The operation of an {@link AdminCommand}. Codes never change their meaning. */
@ApiStatus.Internal
public enum AdminOperation {
    CREATE_TOPIC(1),
    ADD_PARTITIONS(2),
    DELETE_TOPIC(3),
    ALTER_TOPIC(4),
    REASSIGN(10),
    CANCEL_REASSIGNMENT(11),
    ELECT_PREFERRED(12),
    ELECT_UNCLEAN(13),
    REPLICATION_THROTTLE(20),
    DRAIN_BROKER(21),
    DESCRIBE_DELETION(22);

    private static final AdminOperation[] OPERATIONS = values();

    private final short code;

    AdminOperation(int code) {
        this.code = (short) code;
    }

    public short code() {
        return code;
    }

    /** Returns the operation, or empty for an unknown code, which a newer client may send. */
    public static Optional<AdminOperation> of(short code) {
        for (AdminOperation operation : OPERATIONS) {
            if (operation.code == code) {
                return Optional.of(operation);
            }
        }
        return Optional.empty();
    }
}
