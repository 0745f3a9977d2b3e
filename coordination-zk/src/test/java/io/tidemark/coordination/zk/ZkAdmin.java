package io.tidemark.coordination.zk;

import io.tidemark.coordination.Await;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;

/** Administrative actions through a plain ZooKeeper client. */
final class ZkAdmin {
    private static final int SESSION_MS = 20_000;
    /** From it and its number a server makes the password of a session (ZooKeeperServer.generatePasswd). */
    private static final long SESSION_SECRET = 0xB3415C00L;

    private static final int SESSION_PASSWORD_BYTES = 16;

    private ZkAdmin() {}

    /** Calls of ZooKeeper's client. */
    private interface Work {
        void run(ZooKeeper client) throws KeeperException, InterruptedException;
    }

    /** Creates a node, with its ancestors, that no test client is authorized to read or write. */
    static void guard(String servers, String path) {
        run(servers, 0, new byte[0], client -> {
            client.addAuthInfo("digest", "owner:known-to-nobody".getBytes(StandardCharsets.UTF_8));
            for (int slash = path.indexOf('/', 1); slash > 0; slash = path.indexOf('/', slash + 1)) {
                client.create(path.substring(0, slash), null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            }
            client.create(path, null, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
        });
    }

    /** Gives all nodes of a subtree to another digest user, as {@code setAcl -R} does. Users are name:password. */
    static void changeOwner(String servers, String path, String from, String to) {
        run(servers, 0, new byte[0], client -> {
            client.addAuthInfo("digest", from.getBytes(StandardCharsets.UTF_8));
            List<String> nodes = new ArrayList<>(ZKUtil.listSubTreeBFS(client, path));
            Id owner = new Id("digest", digest(to));
            // The top comes last, because a watch notices the change there.
            Collections.reverse(nodes);
            for (String node : nodes) {
                int permissions = client.getACL(node, null).get(0).getPerms();
                client.setACL(node, new ArrayList<>(List.of(new ACL(permissions, owner))), -1);
            }
        });
    }

    private static String digest(String user) {
        try {
            return DigestAuthenticationProvider.generateDigest(user);
        } catch (NoSuchAlgorithmException missing) {
            throw new AssertionError(missing);
        }
    }

    /**
     * Ends a session now, by another connection of the same session, of which its owner knows nothing. Nothing happens
     * if it is over already.
     *
     * @param servers where the service is
     * @param sessionId the number of the session
     */
    static void expire(String servers, long sessionId) {
        byte[] password = new byte[SESSION_PASSWORD_BYTES];
        new Random(sessionId ^ SESSION_SECRET).nextBytes(password);
        run(servers, sessionId, password, client -> {});
    }

    /** Works by a connection that joins a session; it makes one of its own if the number is zero. */
    private static void run(String servers, long sessionId, byte[] password, Work work) {
        CountDownLatch told = new CountDownLatch(1);
        Watcher watcher = event -> {
            if (event.getState() == Watcher.Event.KeeperState.SyncConnected
                    || event.getState() == Watcher.Event.KeeperState.Expired) {
                told.countDown();
            }
        };
        try {
            ZooKeeper client = new ZooKeeper(servers, SESSION_MS, watcher, sessionId, password);
            try {
                Await.until(() -> "a reply from ZooKeeper: servers=" + servers, () -> told.getCount() == 0);
                work.run(client);
            } finally {
                client.close();
            }
        } catch (IOException | KeeperException failed) {
            throw new IllegalStateException("ZooKeeper rejected a request: servers=" + servers, failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted during a call of ZooKeeper: servers=" + servers, interrupted);
        }
    }
}
