package io.tidemark.coordination.zk;

import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Version;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

/**
 * Reads many nodes with a bounded number of requests in flight. The result is not a consistent snapshot: each node
 * reflects {@link Result#fromRevision} or later. Single use; confined to the loop.
 */
final class NodeReader {
    private static final int IN_FLIGHT_MAX = 128;

    /** Selects the given nodes, their children, or their whole subtrees. */
    enum Depth {
        NODES,
        CHILDREN,
        SUBTREE
    }

    /** Receives the result once, on the loop. */
    interface Receiver {
        void onRead(Result result);

        /** {@code replied} distinguishes a server's rejection from a connection loss. */
        void onFailed(Code code, boolean replied);
    }

    /**
     * The result of a read.
     *
     * @param fromRevision all transactions up to this one are visible
     * @param toRevision no later transaction is visible
     * @param entries the entries, sorted by key
     * @param absent the paths without an entry, each with the revision at which it was read
     */
    record Result(long fromRevision, long toRevision, List<Entry> entries, Map<String, Long> absent) {}

    private final RevisionClient client;
    private final ZkPaths paths;
    private final Depth depth;
    private final Receiver receiver;
    private final Queue<Runnable> todo = new ArrayDeque<>();
    private final List<Entry> entries = new ArrayList<>();
    private final Map<String, Long> absent = new HashMap<>();
    private long fromRevision;
    private long toRevision;
    private int inFlight;
    private boolean over;

    NodeReader(RevisionClient client, ZkPaths paths, Depth depth, Receiver receiver) {
        this.client = client;
        this.paths = paths;
        this.depth = depth;
        this.receiver = receiver;
    }

    void read(Iterable<String> tops) {
        for (String top : tops) {
            todo.add(depth == Depth.CHILDREN ? () -> listChildren(top) : () -> readNode(top));
        }
        next();
    }

    private void next() {
        while (!over && inFlight < IN_FLIGHT_MAX && !todo.isEmpty()) {
            inFlight++;
            todo.remove().run();
        }
        if (!over && inFlight == 0) {
            over = true;
            entries.sort(Comparator.comparing(Entry::key));
            receiver.onRead(new Result(fromRevision, toRevision, entries, absent));
        }
    }

    private void readNode(String path) {
        client.read(path, reply -> {
            if (arrived(reply)) {
                ZkNode node = reply.value();
                byte[] data = node == null ? null : node.data();
                if (node != null && data != null && paths.mayHoldEntry(path)) {
                    entries.add(entry(paths.key(path), data, node.stat()));
                } else {
                    absent.put(path, reply.revision());
                    listBelow(path, node);
                }
                next();
            }
        });
    }

    private void listBelow(String path, @Nullable ZkNode node) {
        if (depth == Depth.SUBTREE && node != null && node.stat().getNumChildren() > 0 && !ZkPaths.isReserved(path)) {
            todo.add(() -> listChildren(path));
        }
    }

    private void listChildren(String path) {
        client.children(path, reply -> {
            if (arrived(reply)) {
                List<String> names = reply.value();
                if (names != null) {
                    for (String name : names) {
                        String child = ZkPaths.child(path, name);
                        todo.add(() -> readNode(child));
                    }
                }
                next();
            }
        });
    }

    /** Records a reply and returns whether to continue. */
    private boolean arrived(Reply<?> reply) {
        inFlight--;
        if (over) {
            return false;
        }
        if (reply.code() != Code.OK && reply.code() != Code.NONODE) {
            over = true;
            receiver.onFailed(reply.code(), reply.isReplied());
            return false;
        }
        if (fromRevision == 0) {
            fromRevision = reply.revision();
        }
        toRevision = Math.max(toRevision, reply.revision());
        return true;
    }

    static Entry entry(Key key, byte[] data, Stat stat) {
        long owner = stat.getEphemeralOwner();
        return new Entry(key, data, version(stat), owner == 0 ? OptionalLong.empty() : OptionalLong.of(owner));
    }

    static Version version(Stat stat) {
        return new Version(stat.getCzxid(), stat.getMzxid(), stat.getVersion());
    }
}
