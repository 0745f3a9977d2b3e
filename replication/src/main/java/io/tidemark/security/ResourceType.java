package io.tidemark.security;

/** The kinds of resource that a {@link Right} applies to. */
public enum ResourceType {
    /** A topic. */
    TOPIC,
    /** A consumer group. */
    GROUP,
    /** The cluster. Its resource name is empty. */
    CLUSTER,
    /** A transactional id. */
    TRANSACTION
}
