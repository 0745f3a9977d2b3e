package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * What a member stores about itself and its ensemble. An id that is not known is empty.
 *
 * @param replaced the id that the ensemble had before it was continued from a minority
 * @param cluster the cluster that the first brokers of the ensemble belonged to
 * @param token identifies a directory that has never had data
 * @param mark a zxid that the member has reached. It never decreases, and is durable before another member learns it.
 * @param seen the highest mark of each other member, by server id
 */
record Identity(
        Member own,
        Roster roster,
        String ensemble,
        String replaced,
        String cluster,
        String token,
        long mark,
        Copy copy,
        Map<Long, Long> seen) {
    /** Whether the directory may lack transactions that the member has acknowledged. */
    enum Copy {
        NO,
        /** The files were copied, perhaps with all their transactions. */
        SUSPECTED,
        /** Another member has seen a higher mark. */
        OUTDATED
    }

    /** Returns the identity of a directory that has none. */
    static Identity initial(Member own, Roster roster, String token) {
        return new Identity(own, roster, "", "", "", token, 0, Copy.NO, Map.of());
    }

    /** Reads the result of {@link #encode}, or throws {@link IllegalArgumentException}. */
    static Identity decode(Fields fields) {
        Roster roster = Roster.decode(fields.text("members"));
        Map<Long, Long> seen = new HashMap<>();
        for (Member member : roster.all()) {
            fields.optional("seen." + member.serverId())
                    .ifPresent(mark -> seen.put(member.serverId(), Long.valueOf(mark)));
        }
        return new Identity(
                Roster.decodeMember(fields.text("member")),
                roster,
                fields.text("ensemble"),
                fields.text("replaced"),
                fields.text("cluster"),
                fields.text("token"),
                fields.number("mark"),
                Copy.valueOf(fields.text("copy")),
                Map.copyOf(seen));
    }

    Fields encode() {
        Fields fields = new Fields()
                .put("member", Roster.encode(own))
                .put("members", roster.encode())
                .put("ensemble", ensemble)
                .put("replaced", replaced)
                .put("cluster", cluster)
                .put("token", token)
                .put("mark", mark)
                .put("copy", copy);
        new TreeMap<>(seen).forEach((serverId, highest) -> fields.put("seen." + serverId, highest));
        return fields;
    }

    boolean isRemoved() {
        return roster.withServerId(own.serverId()).isEmpty();
    }

    /** An added member has acknowledged nothing, so its vote is safe. The others may need it for a majority. */
    boolean isNewcomer() {
        return !token.isEmpty() && token.equals(roster.newcomer());
    }

    long seenOf(Member member) {
        return seen.getOrDefault(member.serverId(), 0L);
    }

    Identity with(Member newOwn, Roster newRoster) {
        return new Identity(newOwn, newRoster, ensemble, replaced, cluster, token, mark, copy, seen);
    }

    Identity withIds(String newEnsemble, String newCluster) {
        return new Identity(own, roster, newEnsemble, replaced, newCluster, token, mark, copy, seen);
    }

    Identity with(Copy newCopy) {
        return new Identity(own, roster, ensemble, replaced, cluster, token, mark, newCopy, seen);
    }

    /** Returns the identity of a member that has a leader's data up to this zxid. */
    Identity reaching(long zxid) {
        return new Identity(own, roster, ensemble, replaced, cluster, "", Math.max(mark, zxid), Copy.NO, seen);
    }

    /** Adds the marks that another member of this ensemble has and has seen. */
    Identity learning(Identity other) {
        Map<Long, Long> highest = new HashMap<>();
        for (Member member : roster.all()) {
            long reported = member.serverId() == other.own.serverId() ? other.mark : other.seenOf(member);
            if (member.serverId() != own.serverId() && Math.max(seenOf(member), reported) > 0) {
                highest.put(member.serverId(), Math.max(seenOf(member), reported));
            }
        }
        return new Identity(own, roster, ensemble, replaced, cluster, token, mark, copy, Map.copyOf(highest));
    }
}
