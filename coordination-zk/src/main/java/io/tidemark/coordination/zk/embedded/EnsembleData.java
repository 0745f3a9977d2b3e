package io.tidemark.coordination.zk.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.UUID;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.data.Stat;
import org.apache.zookeeper.server.DataNode;
import org.apache.zookeeper.server.DataTree;
import org.jspecify.annotations.Nullable;

/** Reads what the replicated data says about its ensemble. */
final class EnsembleData {
    private EnsembleData() {}

    /**
     * Derives an id from the creation of the oldest top-level node, or returns an empty one if there is none. Members
     * that are upgraded at different times get the same id without agreeing on it.
     */
    static String ensembleId(DataTree tree) {
        Stat oldest = null;
        for (String name : children(tree)) {
            DataNode node = tree.getNode("/" + name);
            Stat stat = new Stat();
            if (node != null) {
                node.copyStat(stat);
            }
            if (stat.getCzxid() > 0 && (oldest == null || stat.getCzxid() < oldest.getCzxid())) {
                oldest = stat;
            }
        }
        return oldest == null
                ? ""
                : UUID.nameUUIDFromBytes((oldest.getCzxid() + "@" + oldest.getCtime()).getBytes(UTF_8))
                        .toString();
    }

    private static List<String> children(DataTree tree) {
        try {
            return tree.getChildren("/", null, null);
        } catch (KeeperException.NoNodeException beingReplaced) {
            return List.of();
        }
    }

    static byte[] encodeChange(String ensemble, Roster next) {
        return (ensemble + " " + next.encode()).getBytes(UTF_8);
    }

    /** Returns the list in a value of {@link Roster#CHANGE_KEY}, unless it is malformed or for another ensemble. */
    static @Nullable Roster decodeChange(byte @Nullable [] value, Identity of) {
        String[] parts = value == null ? new String[0] : new String(value, UTF_8).split(" ", -1);
        // The change may be the first write, from which the ensemble then takes its id.
        if (parts.length != 2 || !(parts[0].isEmpty() ? of.replaced().isEmpty() : parts[0].equals(of.ensemble()))) {
            return null;
        }
        try {
            return Roster.decode(parts[1]);
        } catch (IllegalArgumentException malformed) {
            return null;
        }
    }
}
