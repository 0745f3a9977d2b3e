package io.tidemark.security;

/** An action that a principal may be allowed on a resource. */
public enum Right {
    /** See that the resource exists, with its metadata and offsets. Each of the other rights implies this one. */
    DESCRIBE,
    /** Consume a topic; join a group and commit its offsets. */
    READ,
    /** Produce to a topic; run transactions with an id. */
    WRITE,
    /**
     * Create, alter or delete a topic or its records; delete a group; abort a transaction; move replicas and leaders in
     * the cluster.
     */
    ADMIN
}
