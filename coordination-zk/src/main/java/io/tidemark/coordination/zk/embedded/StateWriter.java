package io.tidemark.coordination.zk.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.internal.EnsembleText;
import io.tidemark.coordination.internal.support.SystemSeam;
import io.tidemark.coordination.zk.ZkCoordinationProvider;
import java.net.URI;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.server.DataNode;
import org.apache.zookeeper.server.ZKDatabase;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * While its member leads, keeps the members' states in {@link EnsembleText#KEY}, where every broker watches them, and
 * logs those that stay away. Used by the member's own thread; each write has a short-lived thread and client.
 */
final class StateWriter {
    private static final Logger LOG = LoggerFactory.getLogger(StateWriter.class);

    /** Skips the states between the steps of an election or of a cluster's shutdown. */
    private static final long SETTLE_NS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long WARN_AFTER_NS = TimeUnit.SECONDS.toNanos(10);

    private final CoordinationServer.Config config;
    private final String chroot;
    private final URI ownServer;
    private List<EnsembleMember> last = List.of();
    private long changedNs;
    private long nextWriteNs;
    private boolean isReported;
    private @Nullable Thread writing;

    /** Written by one writing thread at a time. */
    private volatile int failures;

    StateWriter(CoordinationServer.Config config, MemberList.Member own, URI clientUri) {
        this.config = config;
        chroot = clientUri.getPath().equals("/") ? "" : clientUri.getPath();
        ownServer = URI.create("zk://" + own + clientUri.getRawPath());
    }

    void tick(List<EnsembleMember> members, ZKDatabase database, long nowNs) {
        if (!members.equals(last)) {
            last = members;
            changedNs = nowNs;
            nextWriteNs = nowNs + SETTLE_NS;
            isReported = false;
        }
        if (members.stream()
                .noneMatch(member -> member.id() == config.id() && member.state() == EnsembleMember.State.LEADER)) {
            return;
        }
        if (!isReported && nowNs - changedNs >= WARN_AFTER_NS) {
            isReported = true;
            warnIfMissing(members);
        }
        if (nowNs - nextWriteNs < 0 || (writing != null && writing.isAlive())) {
            return;
        }
        byte[] value = EnsembleText.encode(members).getBytes(UTF_8);
        // The brokers create the chroot, because its ACL depends on their credentials.
        if (database.getNode(chroot) == null || holds(database.getNode(chroot + EnsembleText.KEY.path()), value)) {
            return;
        }
        nextWriteNs = nowNs + RETRY_NS;
        writing = SystemSeam.newDaemonThread(config.name() + "-states", () -> write(value));
        writing.start();
    }

    private static boolean holds(@Nullable DataNode node, byte[] value) {
        return node != null && Arrays.equals(node.getData(), value);
    }

    private static void warnIfMissing(List<EnsembleMember> members) {
        List<String> missing = members.stream()
                .filter(member -> member.state().isMissing())
                .map(member -> member.id() + "=" + member.address())
                .toList();
        if (!missing.isEmpty()) {
            LOG.warn(
                    "members of the embedded ZooKeeper are missing: missing={}, members={}, majority={}; start or"
                            + " replace them before you stop another host",
                    missing,
                    members.size(),
                    members.size() / 2 + 1);
        }
    }

    private void write(byte[] value) {
        var settings = config.security().applyTo(CoordinationConfig.builder().clientName(config.name()));
        try (Coordination client = new ZkCoordinationProvider().open(ownServer, settings.build())) {
            Optional<Entry> stored = client.get(EnsembleText.KEY, ReadMode.LOCAL)
                    .toCompletableFuture()
                    .get();
            Txn.Builder txn = stored.isEmpty()
                    ? Txn.builder().create(EnsembleText.KEY, value)
                    : Txn.builder().update(EnsembleText.KEY, value, stored.get().version());
            var unused = client.commit(txn.build()).toCompletableFuture().get();
            failures = 0;
        } catch (ExecutionException | RuntimeException failed) {
            int count = failures + 1;
            failures = count;
            // One failure is normal if the quorum is lost meanwhile.
            if (count == 2) {
                LOG.warn(
                        "the leader of the embedded ZooKeeper cannot store the members' states, so brokers may show"
                                + " outdated ones: server={}, cause={}; give every member the brokers' credentials",
                        ownServer,
                        failed.getMessage());
            }
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }

    /** Ends a write in progress. Its threads belong to the member's group, which waits for them. */
    void close() {
        if (writing != null) {
            writing.interrupt();
        }
    }
}
