package io.tidemark.coordination.zk;

import io.tidemark.coordination.Key;
import java.util.ArrayList;
import java.util.List;

/** Converts between keys and node paths below the chroot. Immutable. */
final class ZkPaths {
    /** ZooKeeper's internal nodes, which are not entries. */
    private static final String RESERVED = "/zookeeper";

    private final String chroot;

    ZkPaths(String chroot) {
        this.chroot = chroot;
    }

    String path(Key key) {
        if (key.isRoot()) {
            return chroot.isEmpty() ? "/" : chroot;
        }
        return chroot + key.path();
    }

    Key key(String path) {
        String rest = path.substring(chroot.length());
        return rest.isEmpty() ? Key.ROOT : Key.of(rest);
    }

    /** Returns false for the chroot, nodes outside it, and ZooKeeper's internal nodes. */
    boolean mayHoldEntry(String path) {
        if (path.length() < 2 || isReserved(path)) {
            return false;
        }
        return chroot.isEmpty() || (path.startsWith(chroot) && path.startsWith("/", chroot.length()));
    }

    static boolean isReserved(String path) {
        return path.equals(RESERVED) || path.startsWith(RESERVED + "/");
    }

    static String child(String parent, String name) {
        return parent.length() == 1 ? "/" + name : parent + "/" + name;
    }

    /** Returns the ancestors of a key, including the chroot, in creation order. */
    List<String> directoriesAbove(Key key) {
        List<String> paths = new ArrayList<>();
        String path = path(key);
        for (int slash = path.indexOf('/', 1); slash > 0; slash = path.indexOf('/', slash + 1)) {
            paths.add(path.substring(0, slash));
        }
        return paths;
    }

    /** Returns whether an ancestor of a key is the chroot or above it. Such nodes are kept when empty. */
    boolean isChroot(String path) {
        return path.length() <= chroot.length();
    }

    boolean isAboveChroot(String path) {
        return path.length() < chroot.length();
    }
}
