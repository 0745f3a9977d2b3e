package io.tidemark.coordination.zk;

import io.tidemark.coordination.Change;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.internal.support.RetryPause;
import io.tidemark.coordination.spi.WatchFeed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.WatchedEvent;
import org.jspecify.annotations.Nullable;

/**
 * Watches a subtree. ZooKeeper's recursive watch reports only paths and misses changes while disconnected. This class
 * sets the watch, reads the subtree, rereads each node that an event names, and starts over after reconnecting.
 * Confined to the loop.
 *
 * <p><b>Revisions.</b> A server sends a transaction's events before any reply that reflects it. Once all dirty nodes
 * are read and no new event has arrived, the state is consistent at the highest revision of those replies. Under
 * continuous writes that may never happen, so after {@link #ROUNDS_MAX} rounds the changes are delivered with the
 * revision just before the first unprocessed event.
 *
 * <p><b>ACLs.</b> A server drops the events of a node that the client may not read, and sends none when an ACL is set.
 * This class therefore polls the ACL version of the top node, and starts over when it changes. It also starts over,
 * with backoff, after a rejected read.
 */
final class ZkWatch {
    private static final int ROUNDS_MAX = 3;
    private static final int ROUND_NODES_MAX = 256;
    private static final Duration FIRST_PAUSE = Duration.ofMillis(100);

    private final ZkContext context;
    private final WatchFeed feed;
    private final String top;
    /** Nodes with events that have not been reread, oldest first. */
    private final Map<String, NodeEvents> dirty = new LinkedHashMap<>();
    /** Nodes read in this round. */
    private final Map<String, NodeEvents> reading = new HashMap<>();
    /** Changes read since the last delivery. */
    private final Map<Key, Change> gathered = new HashMap<>();

    private final RetryPause pause = new RetryPause(FIRST_PAUSE, Duration.ofSeconds(1));
    private @Nullable RevisionClient client;
    /** The top node's ACL version before the snapshot; empty until it has been read. */
    private OptionalInt aclVersion = OptionalInt.empty();
    /** Incremented for each start, so that stale replies can be ignored. */
    private long generation;

    private boolean snapshotGiven;
    private boolean busy;
    private boolean closed;
    private int rounds;
    private long revision;

    ZkWatch(ZkContext context, WatchFeed feed) {
        this.context = context;
        this.feed = feed;
        this.top = context.paths().path(feed.dir());
    }

    String top() {
        return top;
    }

    boolean covers(String path) {
        return top.length() == 1 || path.equals(top) || (path.startsWith(top) && path.startsWith("/", top.length()));
    }

    void onUp(RevisionClient connected) {
        client = connected;
        generation++;
        long startedGeneration = generation;
        busy = true;
        dirty.clear();
        reading.clear();
        gathered.clear();
        aclVersion = OptionalInt.empty();
        readAclVersion(connected);
        connected.watchBelow(top, code -> {
            if (startedGeneration == generation && !closed) {
                onWatchSet(connected, startedGeneration, code);
            }
        });
    }

    void checkAcl() {
        RevisionClient connected = client;
        if (connected != null) {
            readAclVersion(connected);
        }
    }

    private void readAclVersion(RevisionClient connected) {
        long startedGeneration = generation;
        connected.aclVersion(top, version -> {
            if (startedGeneration != generation) {
                return;
            }
            if (aclVersion.isEmpty()) {
                aclVersion = OptionalInt.of(version);
            } else if (aclVersion.getAsInt() != version) {
                onUp(connected);
            }
        });
    }

    private void onWatchSet(RevisionClient connected, long startedGeneration, Code code) {
        if (code == Code.OK) {
            readAll(connected, startedGeneration);
        } else if (code != Code.CONNECTIONLOSS && code != Code.SESSIONEXPIRED) {
            reject(code);
        }
    }

    private void readAll(RevisionClient connected, long startedGeneration) {
        new NodeReader(connected, context.paths(), NodeReader.Depth.SUBTREE, new NodeReader.Receiver() {
                    @Override
                    public void onRead(NodeReader.Result result) {
                        if (startedGeneration == generation && !closed) {
                            snapshotGiven = true;
                            pause.reset();
                            revision = result.fromRevision();
                            feed.snapshot(new Listing(result.fromRevision(), result.entries()));
                            nextRound();
                        }
                    }

                    @Override
                    public void onFailed(Code code, boolean replied) {
                        failed(startedGeneration, code, replied);
                    }
                })
                .read(List.of(top));
    }

    private void failed(long startedGeneration, Code code, boolean replied) {
        if (startedGeneration == generation && !closed && replied) {
            reject(code);
        }
        // No reply means a lost connection; the next one takes a new snapshot.
    }

    private void reject(Code code) {
        long rejectedGeneration = ++generation;
        context.loop().scheduleNs(pause.nextNs(), () -> {
            RevisionClient connected = client;
            if (rejectedGeneration == generation && connected != null) {
                onUp(connected);
            }
        });
        CoordinationException cause = ZkErrors.rejected(
                code, "watch dir=" + feed.dir(), context.address().servers());
        if (cause instanceof ConnectionLostException) {
            feed.degraded(cause);
        } else {
            feed.refuse(cause);
        }
    }

    void onDown() {
        generation++;
        client = null;
        busy = false;
        if (snapshotGiven && !closed) {
            feed.degraded(new ConnectionLostException(
                    "connection to ZooKeeper lost, the watch will resynchronize after reconnecting: dir=" + feed.dir()
                            + ", servers=" + context.address().servers()));
        }
    }

    void onEvent(WatchedEvent event) {
        if (closed || client == null || !context.paths().mayHoldEntry(event.getPath())) {
            return;
        }
        switch (event.getType()) {
            case NodeCreated, NodeDeleted, NodeDataChanged -> {
                dirty.merge(event.getPath(), NodeEvents.of(event.getType(), EventZxid.of(event)), NodeEvents::and);
                if (!busy) {
                    rounds = 0;
                    nextRound();
                }
            }
            default -> {
                // Children are reported by their own events.
            }
        }
    }

    private void nextRound() {
        RevisionClient connected = client;
        if (dirty.isEmpty() || connected == null) {
            busy = false;
            return;
        }
        busy = true;
        rounds++;
        reading.clear();
        Iterator<Map.Entry<String, NodeEvents>> waiting = dirty.entrySet().iterator();
        while (waiting.hasNext() && reading.size() < ROUND_NODES_MAX) {
            Map.Entry<String, NodeEvents> next = waiting.next();
            reading.put(next.getKey(), next.getValue());
            waiting.remove();
        }
        long startedGeneration = generation;
        new NodeReader(connected, context.paths(), NodeReader.Depth.NODES, new NodeReader.Receiver() {
                    @Override
                    public void onRead(NodeReader.Result result) {
                        if (startedGeneration == generation && !closed) {
                            gather(result);
                        }
                    }

                    @Override
                    public void onFailed(Code code, boolean replied) {
                        failed(startedGeneration, code, replied);
                    }
                })
                .read(List.copyOf(reading.keySet()));
    }

    private void gather(NodeReader.Result result) {
        for (Entry entry : result.entries()) {
            gathered.put(entry.key(), new Change.Put(entry));
        }
        result.absent().forEach((path, readRevision) -> {
            Key key = context.paths().key(path);
            NodeEvents events =
                    reading.getOrDefault(path, NodeEvents.NONE).and(dirty.getOrDefault(path, NodeEvents.NONE));
            gathered.put(key, new Change.Deleted(key, events.deletedAt(readRevision)));
        });
        if (dirty.isEmpty() || rounds >= ROUNDS_MAX) {
            deliver(result.toRevision());
        }
        nextRound();
    }

    private void deliver(long readRevision) {
        long reached = readRevision;
        for (NodeEvents pending : dirty.values()) {
            reached = Math.min(reached, pending.first() - 1);
        }
        revision = Math.max(revision, reached);
        List<Change> changes = new ArrayList<>(gathered.values());
        changes.sort(Comparator.comparingLong(Change::revision));
        gathered.clear();
        rounds = 0;
        feed.changes(changes, revision);
    }

    void close() {
        closed = true;
        generation++;
        client = null;
    }
}
