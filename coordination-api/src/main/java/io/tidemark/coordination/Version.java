package io.tidemark.coordination;

/**
 * The version of a key. Opaque except for equality and the order of revisions.
 *
 * <p>Revisions are store-wide, increase with every transaction, and are equal for all writes of one transaction. They
 * do not survive a restore from a backup, so use an election term as a fencing token instead.
 *
 * @param createRevision revision of the transaction that created the key; the order of a queue
 * @param modRevision revision of the transaction that wrote the key last
 * @param casToken the back end's own token of the key's state, compared by conditional writes
 */
public record Version(long createRevision, long modRevision, long casToken) {}
