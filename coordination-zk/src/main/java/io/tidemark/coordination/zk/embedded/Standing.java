package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.zk.embedded.Greeting.Position;
import io.tidemark.coordination.zk.embedded.Identity.Copy;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a member concludes from the recent greetings of others.
 *
 * @param heard the greetings, by the address of their sender
 */
record Standing(Greeting own, Map<String, Greeting> heard) {
    /** Returns the greetings of members that have this ensemble's data. */
    List<Greeting> fellows() {
        List<Greeting> holders = heard.values().stream()
                .filter(other -> other.hasData() && !other.isForeignTo(own))
                .toList();
        if (own.hasData()) {
            return holders;
        }
        // An empty member has no id, so it goes by the ensemble that most of the others belong to.
        Map<String, Long> counts = holders.stream()
                .filter(other -> !other.ensemble().isEmpty())
                .collect(Collectors.groupingBy(Greeting::ensemble, Collectors.counting()));
        long most = counts.values().stream().max(Comparator.naturalOrder()).orElse(0L);
        return Collections.frequency(counts.values(), most) > 1
                ? List.of()
                : holders.stream()
                        .filter(other -> counts.getOrDefault(other.ensemble(), 0L) == most)
                        .toList();
    }

    /** Returns the fellow with the latest list. A member reports only a list that is committed. */
    Optional<Greeting> bestInformed() {
        return fellows().stream()
                .max(Comparator.comparingLong(other -> other.roster().version()));
    }

    boolean isRefuted() {
        return fellows().stream().anyMatch(own::isRefutedBy);
    }

    /**
     * Returns the most recent position of any member, if all have reported one. A member that may be a copy can vote
     * for that position, because no member has a later transaction.
     */
    @Nullable
    Position mostRecentOfAll() {
        Position best = own.position();
        for (Member member : others().toList()) {
            Greeting other = heard.get(member.toString());
            if (other == null
                    || !other.hasData()
                    || other.hasQuorum()
                    || other.identity().copy() == Copy.OUTDATED
                    || !own.admits(other)) {
                return null;
            }
            best = other.position().compareTo(best) > 0 ? other.position() : best;
        }
        return best;
    }

    /**
     * Returns why a member without a quorum must stop, or null (R29). A minority cannot stop a member that has data.
     */
    @Nullable
    String fatalConflict() {
        for (Greeting other : heard.values()) {
            if (own.hasData()
                    && !own.ensemble().isEmpty()
                    && own.ensemble().equals(other.identity().replaced())) {
                return "the ensemble was continued without this member: " + own.idsBeside(other) + ", continuedBy="
                        + other.member() + "; move the directory away, start the host, and add the member with"
                        + " tidemark coordination members add";
            }
            List<Member> agreeing = listed().filter(next -> isStranger(next) && !next.isForeignTo(other))
                    .map(Greeting::member)
                    .toList();
            if (isStranger(other) && agreeing.size() >= own.roster().majority()) {
                return "this member belongs to another cluster than the majority of its list: " + own.idsBeside(other)
                        + ", others=" + agreeing + "; check the data directory and the URI";
            }
        }
        return null;
    }

    /**
     * Returns why a member with a quorum must stop, or null. One that lost its disk and still has the URI from before
     * its ensemble grew may have started an ensemble of its own.
     */
    @Nullable
    String displacement() {
        if (own.roster().version() > 0 || own.roster().all().size() > 1) {
            return null;
        }
        return heard.values().stream()
                .filter(other -> other.hasQuorum()
                        && own.isForeignTo(other)
                        && other.roster().find(own.member()).isPresent())
                .findAny()
                .map(other -> "this member runs alone at the address of a member of another ensemble: "
                        + own.idsBeside(other) + ", otherList=" + other.roster() + "; if it belongs there, move the"
                        + " data directory away and start it with a URI that lists those members")
                .orElse(null);
    }

    private boolean isStranger(Greeting other) {
        return own.isForeignTo(other) && !other.wouldErase(own);
    }

    /**
     * Describes what a member without a quorum needs.
     *
     * @param disagreeing a member without greetings whose vote named other members, or null
     * @throws CoordinationException if the hosts of a new ensemble have different lists
     */
    String need(@Nullable Member disagreeing) {
        Greeting foreigner = listed().filter(own::isForeignTo).findFirst().orElse(null);
        if (foreigner != null) {
            return "a member belongs to another cluster: other=" + foreigner.member() + ", " + own.idsBeside(foreigner)
                    + "; check the data directories and URIs";
        }
        if (own.awaited() != null) {
            String member = own.member().id() + "=" + own.member();
            return "the ensemble's list lacks this member: list="
                    + bestInformed().map(Greeting::roster).map(Roster::toString).orElse("unknown")
                    + "; check the URI, or run tidemark coordination members add URI " + member
                    + "; if it replaces a member, run tidemark coordination members replace URI OLD_ID " + member;
        }
        if (!own.hasData()
                && fellows().isEmpty()
                && Set.copyOf(ensembleIds().values()).size() > 1) {
            return "the other members belong to different ensembles: ensembleIds=" + ensembleIds()
                    + "; stop those that have a wrong or an outdated directory";
        }
        Member other = disagreeing == null ? withOtherList() : disagreeing;
        if (other != null) {
            String problem = "another host has a different member list: host=" + other + ", ownList="
                    + own.roster().all() + "; give every host the same URI";
            // A member keeps running if it or a fellow has data, so that a misconfigured host cannot stop it.
            if (!own.hasData() && own.roster().version() == 0 && fellows().isEmpty()) {
                throw new CoordinationException(problem);
            }
            return problem;
        }
        String majority = "a majority of members that have their data";
        String withoutIt = " without it; if those are lost, continue with --force-new-ensemble";
        return switch (own.identity().copy()) {
            case OUTDATED -> "this member's directory is an older copy, so it needs " + majority + withoutIt;
            case SUSPECTED -> "this member's directory is a copy, so it needs all members, or " + majority + withoutIt;
            case NO ->
                own.hasData()
                        ? "it needs " + majority
                        : "this member has no data, so it needs all members to start a new ensemble, or " + majority;
        };
    }

    private Map<String, String> ensembleIds() {
        Map<String, String> ids = new TreeMap<>();
        heard.forEach((address, other) -> {
            if (other.hasData() && !other.ensemble().isEmpty()) {
                ids.put(address, other.ensemble());
            }
        });
        return ids;
    }

    /** Returns a member whose list has the same version and other addresses. One that waits to be added is none. */
    private @Nullable Member withOtherList() {
        return listed().filter(other -> (other.hasData() || !own.hasData())
                        && other.awaited() == null
                        && other.roster().version() == own.roster().version()
                        && !other.roster().isSameAs(own.roster()))
                .map(Greeting::member)
                .findFirst()
                .orElse(null);
    }

    private Stream<Greeting> listed() {
        return others().map(member -> heard.get(member.toString())).filter(Objects::nonNull);
    }

    private Stream<Member> others() {
        return own.roster().all().stream()
                .filter(member -> member.serverId() != own.member().serverId());
    }
}
