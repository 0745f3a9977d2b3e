package io.tidemark.coordination.zk;

import java.util.List;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooDefs.Perms;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;

/**
 * The ACLs of new nodes: restricted to the client's user if it has one, otherwise open. They also make the server
 * enforce, without races, that entries have no children and directories have no data. Immutable.
 */
final class ZkAcl {
    /** Ancestors of the chroot may be shared with other applications, so they are never restricted. */
    private static final List<ACL> ABOVE = directory(Ids.ANYONE_ID_UNSAFE);

    private final List<ACL> entry;
    private final List<ACL> directory;

    ZkAcl(boolean hasUser) {
        Id owner = hasUser ? Ids.AUTH_IDS : Ids.ANYONE_ID_UNSAFE;
        this.entry = List.of(new ACL(Perms.READ | Perms.WRITE | Perms.ADMIN, owner));
        this.directory = directory(owner);
    }

    private static List<ACL> directory(Id owner) {
        return List.of(new ACL(Perms.READ | Perms.CREATE | Perms.DELETE | Perms.ADMIN, owner));
    }

    List<ACL> entry() {
        return entry;
    }

    List<ACL> directory() {
        return directory;
    }

    List<ACL> above() {
        return ABOVE;
    }
}
