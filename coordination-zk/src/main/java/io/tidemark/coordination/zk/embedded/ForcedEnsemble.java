package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationServer;
import io.tidemark.coordination.internal.TlsCache;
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
                TlsCache tls = config.security().tls().map(TlsCache::new).orElse(null);
                file.writeThrough(files);
                file.write(identity(
                        old,
                        new Position(file.epoch(), files.getLastLoggedZxid()),
                        file.newId(),
                        member -> GreetingWire.ask(member, tls)));
            } finally {
                files.close();
            }
        } catch (IOException | CoordinationException failed) {
            throw new CoordinationException(
                    "cannot force a new ensemble: directory=" + path + ": " + failed.getMessage(), failed);
        }
    }

    /**
     * Returns the identity of the new ensemble's member (R33).
     *
     * @throws CoordinationException if another member of the old ensemble has a quorum or more recent data
     */
    static Identity identity(Identity old, Position position, String ensembleId, Survey.Asker asker) {
        for (Member member : old.roster().all()) {
            requireNoBetter(member.equals(old.own()) ? null : ask(member, asker), old, position);
        }
        return new Identity(
                old.own(),
                new Roster(old.roster().version() + 1, List.of(old.own()), ""),
                ensembleId,
                old.ensemble().isEmpty() ? "unknown" : old.ensemble(),
                old.cluster(),
                "",
                ZxidUtils.makeZxid(position.epoch(), 0),
                Copy.NO,
                Map.of());
    }

    private static @Nullable Greeting ask(Member member, Survey.Asker asker) {
        try {
            return asker.ask(member);
        } catch (GreetingWire.Unanswered closed) {
            throw new CoordinationException(
                    "another member runs and does not report its state: member=" + member + "; stop it first", closed);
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
