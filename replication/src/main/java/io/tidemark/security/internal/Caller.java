package io.tidemark.security.internal;

import io.tidemark.security.Authorizer;
import io.tidemark.security.Principal;
import io.tidemark.security.ResourceType;
import io.tidemark.security.Right;
import io.tidemark.wire.GroupsTopic;
import org.jspecify.annotations.Nullable;

/** A connected client that is subject to the authorizer. Thread-safe; allocates only to deny. */
public final class Caller {
    private static final Right[] RIGHTS = Right.values();
    private static final String RENAMED_GROUPS_TOPIC = GroupsTopic.NAME + ".";

    private final Principal principal;
    private final String peer;
    private final Authorizer authorizer;
    private final DenialLog log;

    Caller(Principal principal, String peer, Authorizer authorizer, DenialLog log) {
        this.principal = principal;
        this.peer = peer;
        this.authorizer = authorizer;
        this.log = log;
    }

    /** Returns whether a list may show the resource. Logs no denial. */
    public boolean maySee(ResourceType type, String name) {
        return allows(Right.DESCRIBE, type, name);
    }

    /** Returns whether {@link #check} would pass. Logs no denial. */
    public boolean may(Right right, ResourceType type, String name) {
        return allows(right, type, name) && !lacksClusterRight(right, type, name);
    }

    /** Returns null if the caller has the right. Otherwise logs the denial and returns its text. */
    public @Nullable String check(Right right, ResourceType type, String name) {
        String denial;
        if (!allows(right, type, name)) {
            denial = Denials.text(principal, right, type, name);
        } else if (lacksClusterRight(right, type, name)) {
            denial =
                    Denials.text(principal, right, type, name) + "; the internal topic also needs ADMIN on the cluster";
        } else {
            return null;
        }
        log.onDenied(denial, peer);
        return denial;
    }

    /** Without this check, a rule for all topics would expose every group. */
    private boolean lacksClusterRight(Right right, ResourceType type, String name) {
        return right != Right.DESCRIBE && isGroupsTopic(type, name) && !allows(Right.ADMIN, ResourceType.CLUSTER, "");
    }

    private static boolean isGroupsTopic(ResourceType type, String name) {
        return type == ResourceType.TOPIC && (name.equals(GroupsTopic.NAME) || name.startsWith(RENAMED_GROUPS_TOPIC));
    }

    private boolean allows(Right needed, ResourceType type, String name) {
        boolean wasInterrupted = Thread.currentThread().isInterrupted();
        try {
            for (Right right : RIGHTS) {
                if ((right == needed || needed == Right.DESCRIBE) && authorizer.allows(principal, right, type, name)) {
                    return true;
                }
            }
        } catch (Throwable e) {
            if (e instanceof InternalError fault
                    && String.valueOf(e.getMessage()).contains("unsafe memory access")) {
                // The JVM can deliver the fault of a mapped segment late, and the lane must see it.
                throw fault;
            }
            log.onFailure(e);
        } finally {
            if (!wasInterrupted) {
                // An interrupt that the authorizer leaves behind would stop the lane.
                Thread.interrupted();
            }
        }
        return false;
    }
}
