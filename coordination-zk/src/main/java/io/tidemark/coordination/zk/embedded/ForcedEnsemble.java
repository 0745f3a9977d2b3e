package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.spi.SystemSeam;
import io.tidemark.coordination.spi.TlsCache;
import io.tidemark.coordination.zk.embedded.Greeting.Position;
import io.tidemark.coordination.zk.embedded.Identity.Copy;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.zookeeper.server.util.ZxidUtils;
import org.jspecify.annotations.Nullable;

/** Makes a stopped member the only one of a new ensemble, which has its data. */
final class ForcedEnsemble {
    private ForcedEnsemble() {}

    static void create(MemberList uri, CoordinationServer.Config config) {
        Path path = MemberDirectory.of(config);
        try (IdentityFile file = IdentityFile.lock(path)) {
            Identity old = file.resolve(uri, config.id());
            if (file.epoch() == 0) {
                throw new CoordinationException("the member has no data; choose one that has");
            }
            MemberFiles files = new MemberFiles(path);
            try {
                MemberRecovery.repair(files);
                Position position = new Position(file.epoch(), files.getLastLoggedZxid());
                for (Member member : old.roster().all()) {
                    requireNoBetter(member.equals(old.own()) ? null : ask(member, config), old, position);
                }
                Identity alone = new Identity(
                        old.own(),
                        new Roster(old.roster().version() + 1, List.of(old.own()), ""),
                        SystemSeam.randomIds().get().toString(),
                        old.ensemble().isEmpty() ? "unknown" : old.ensemble(),
                        old.cluster(),
                        "",
                        ZxidUtils.makeZxid(position.epoch(), 0),
                        Copy.NO,
                        Map.of());
                files.replace(() -> file.replace(alone));
            } finally {
                files.close();
            }
        } catch (IOException | CoordinationException failed) {
            throw new CoordinationException(
                    "cannot force a new ensemble: directory=" + path + ": " + failed.getMessage(), failed);
        }
    }

    private static @Nullable Greeting ask(Member member, CoordinationServer.Config config) {
        try {
            return GreetingWire.ask(
                    member, config.security().tls().map(TlsCache::new).orElse(null));
        } catch (GreetingWire.Unanswered earlierRelease) {
            throw new CoordinationException(
                    "another member runs and does not report its state: member=" + member + "; stop it first",
                    earlierRelease);
        } catch (IOException lost) {
            return null;
        }
    }

    private static void requireNoBetter(@Nullable Greeting other, Identity own, Position position) {
        if (other == null || !(own.ensemble().isEmpty() || own.ensemble().equals(other.ensemble()))) {
            return;
        }
        if (other.hasQuorum()) {
            throw new CoordinationException("the ensemble has a quorum: member=" + other.member()
                    + "; start this member normally, or use tidemark coordination members");
        }
        // The zxid at the start of an epoch stands for no transaction.
        if (other.position().compareTo(position) > 0
                && ZxidUtils.getCounterFromZxid(other.position().zxid()) > 0) {
            throw new CoordinationException(
                    "another member has more recent data: member=" + other.member() + "; continue from that one");
        }
    }
}
