package io.tidemark.wire;

import org.jetbrains.annotations.ApiStatus;

/** The role that the connecting side declares in its Hello. */
@ApiStatus.Internal
public enum Role {
    /** Produces, consumes and administers. */
    CLIENT(0),
    /** A broker that fetches from a leader's lane. */
    FOLLOWER(1),
    /** The controller, which sends partition states. */
    CONTROLLER(2),
    /**
     * A short-lived connection that identifies the broker on a port, or asks it to confirm another broker's failure.
     */
    PROBE(3);

    private static final Role[] ROLES = values();

    private final int code;

    Role(int code) {
        this.code = code;
    }

    public int code() {
        return code;
    }

    public static Role of(int code) {
        if (code < 0 || code >= ROLES.length) {
            throw new WireFormatException(
                    "unknown role: message=Hello, field=role, value=" + code + ", allowed=0.." + (ROLES.length - 1));
        }
        return ROLES[code];
    }
}
