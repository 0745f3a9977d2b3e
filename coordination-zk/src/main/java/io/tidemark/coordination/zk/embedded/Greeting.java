package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.zk.embedded.Identity.Copy;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a member tells another before ZooKeeper may use their connection, and the rules by which both judge the pair.
 *
 * @param hostCluster the cluster of the broker's data directory, or empty
 * @param chroot the path of the member's URI
 * @param position the end of the member's data; its epoch is 0 if there is none
 * @param servingMs for how long the member has belonged to a quorum, or -1 if it does not
 * @param awaited the id of the ensemble that an empty member has reached and is not listed in, or null
 */
record Greeting(
        Identity identity,
        String hostCluster,
        String chroot,
        Position position,
        long servingMs,
        boolean leads,
        @Nullable String awaited) {
    /** The order in which an election prefers members. */
    record Position(long epoch, long zxid) implements Comparable<Position> {
        static final Position EMPTY = new Position(0, 0);

        @Override
        public int compareTo(Position other) {
            return epoch != other.epoch ? Long.compare(epoch, other.epoch) : Long.compare(zxid, other.zxid);
        }
    }

    /** Reads the result of {@link #encode}, or throws {@link IllegalArgumentException}. */
    static Greeting decode(byte[] bytes) {
        Fields fields = Fields.parse(bytes);
        return new Greeting(
                Identity.decode(fields),
                fields.text("hostCluster"),
                fields.text("chroot"),
                new Position(fields.number("epoch"), fields.number("zxid")),
                fields.number("servingMs"),
                fields.optional("leads").equals(Optional.of("true")),
                fields.optional("awaited").orElse(null));
    }

    byte[] encode() {
        Fields fields = identity.encode()
                .put("hostCluster", hostCluster)
                .put("chroot", chroot)
                .put("epoch", position.epoch())
                .put("zxid", position.zxid())
                .put("servingMs", servingMs)
                .put("leads", leads);
        return (awaited == null ? fields : fields.put("awaited", awaited)).toBytes();
    }

    Member member() {
        return identity.own();
    }

    Roster roster() {
        return identity.roster();
    }

    String ensemble() {
        return identity.ensemble();
    }

    boolean hasData() {
        return position.epoch() > 0;
    }

    boolean hasQuorum() {
        return servingMs >= 0;
    }

    /** Returns whether the two belong to different ensembles or clusters, and so must exchange nothing (R29). */
    boolean isForeignTo(Greeting other) {
        return differ(hostCluster, other.hostCluster)
                || (hasData() && other.hasData() && differ(ensemble(), other.ensemble()))
                || wouldErase(other)
                || other.wouldErase(this);
    }

    /** An ensemble has no id until its first write. Such a member cannot be ahead of one that has the write. */
    boolean wouldErase(Greeting other) {
        return ensemble().isEmpty()
                && !other.ensemble().isEmpty()
                && other.hasData()
                && position.epoch() > other.position.epoch();
    }

    /** Returns whether two ids are both known, and are not the same. */
    static boolean differ(String first, String second) {
        return !first.isEmpty() && !second.isEmpty() && !first.equals(second);
    }

    /** Returns whether this member may vote, although the other has seen it further ahead (R31a). */
    boolean isRefutedBy(Greeting other) {
        return (hasData() || identity.isNewcomer())
                && identity.copy() != Copy.OUTDATED
                && other.identity.seenOf(member()) > identity.mark();
    }

    /** Returns whether the two may exchange votes and data. Both get the same result. */
    boolean admits(Greeting other) {
        return !isForeignTo(other)
                && roster().isSameAs(other.roster())
                && member().serverId() != other.member().serverId()
                && !identity.isRemoved()
                && !other.identity.isRemoved()
                && !isRefutedBy(other)
                && !other.isRefutedBy(this);
    }

    /** Names the ids of both sides. */
    String idsBeside(Greeting other) {
        return "ensembleId=" + orNone(ensemble()) + ", clusterId=" + orNone(cluster()) + ", otherEnsembleId="
                + orNone(other.ensemble()) + ", otherClusterId=" + orNone(other.cluster());
    }

    String cluster() {
        return hostCluster.isEmpty() ? identity.cluster() : hostCluster;
    }

    static String orNone(String id) {
        return id.isEmpty() ? "none" : id;
    }
}
