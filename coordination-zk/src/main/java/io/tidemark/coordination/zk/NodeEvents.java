package io.tidemark.coordination.zk;

import org.apache.zookeeper.Watcher.Event.EventType;

/**
 * The unprocessed watch events of one node.
 *
 * @param first the revision of the first
 * @param last the revision of the last
 * @param lastDeletion the revision of the last deletion among them; 0 if there is none, or if events carry no revision
 *     (server or client before 3.9)
 */
record NodeEvents(long first, long last, long lastDeletion) {
    static final NodeEvents NONE = new NodeEvents(0, 0, 0);

    /** The revision is negative if the event carries none. */
    static NodeEvents of(EventType type, long revision) {
        return new NodeEvents(revision, revision, type == EventType.NodeDeleted ? Math.max(revision, 0) : 0);
    }

    NodeEvents and(NodeEvents later) {
        return new NodeEvents(first, later.last, Math.max(lastDeletion, later.lastDeletion));
    }

    /**
     * Returns the revision at which a node that was read as absent was deleted, or the read's revision if unknown. The
     * last event may be a later re-creation, which is a separate change.
     */
    long deletedAt(long readRevision) {
        return lastDeletion > 0 ? lastDeletion : readRevision;
    }
}
