package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.EnsembleMember.State;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The members' greetings at one moment, as seen from outside. Each address is asked once. Not thread-safe. */
final class Survey {
    private static final String CLOSES = "closes the connection; it needs other TLS files, or runs release 0.3";
    private static final Comparator<Greeting> AUTHORITY = Comparator.comparing(Greeting::hasQuorum)
            .thenComparing(Greeting::hasData)
            .thenComparingLong(greeting -> greeting.roster().version());

    private final Asker asker;
    private final Map<String, Greeting> replies = new HashMap<>();
    private final Map<String, String> failures = new TreeMap<>();
    private final Greeting reference;

    /** Gets the greeting of a member, without being one. */
    interface Asker {
        Greeting ask(Member member) throws IOException;
    }

    /** A condition that may pass. */
    @SuppressWarnings("serial")
    static final class NotYet extends Exception {
        NotYet(String obstacle) {
            super(obstacle);
        }
    }

    Survey(List<Member> seeds, Asker asker) throws NotYet {
        this.asker = asker;
        seeds.forEach(this::ask);
        Greeting seed = replies.values().stream()
                .max(AUTHORITY)
                .orElseThrow(() -> new NotYet("no member replies: " + failures));
        if (replies.values().stream().anyMatch(other -> other.hasQuorum() && other.isForeignTo(seed))) {
            throw new IllegalArgumentException("the URI lists members of different ensembles: members=" + seeds);
        }
        seed.roster().all().forEach(this::ask);
        reference = replies.values().stream()
                .filter(other -> !other.isForeignTo(seed))
                .max(AUTHORITY)
                .orElse(seed);
    }

    /** Returns null if the member does not reply; {@link #failureOf} then says why. */
    @Nullable
    Greeting ask(Member member) {
        String address = member.toString();
        if (!replies.containsKey(address) && !failures.containsKey(address)) {
            try {
                replies.put(address, asker.ask(member));
            } catch (GreetingWire.Unanswered closed) {
                failures.put(address, CLOSES);
            } catch (IOException failed) {
                failures.put(address, failed.toString());
            }
        }
        return replies.get(address);
    }

    String failureOf(Member member) {
        return failures.getOrDefault(member.toString(), "none");
    }

    /** Returns the greeting with the latest list. */
    Greeting reference() {
        return reference;
    }

    Roster roster() {
        return reference.roster();
    }

    /** Returns the greetings of the members that have stored the latest list and belong to a quorum under it. */
    List<Greeting> serving() {
        return roster().all().stream()
                .filter(member -> stateOf(member).isVoting())
                .map(member -> replies.get(member.toString()))
                .toList();
    }

    /**
     * Requires that a majority runs with the latest list. No majority of the list before it can then exist, which might
     * not overlap a majority of the next one.
     */
    void requireSettled() throws NotYet {
        if (serving().size() < roster().majority()) {
            throw new NotYet("the ensemble has no quorum: members=" + describe() + ", unreachable=" + failures);
        }
    }

    List<EnsembleMember> members() {
        return roster().all().stream()
                .map(member -> new EnsembleMember(member.id(), member.toString(), stateOf(member)))
                .toList();
    }

    String describe() {
        return members().stream()
                .map(member -> member.id() + "=" + member.address() + " " + member.state())
                .toList()
                .toString();
    }

    State stateOf(Member member) {
        Greeting reply = ask(member);
        if (reply == null) {
            return failureOf(member).equals(CLOSES) ? State.UNKNOWN : State.DOWN;
        }
        if (reply.isForeignTo(reference) || reply.member().serverId() != member.serverId()) {
            return State.DOWN;
        }
        if (!reply.hasQuorum() || !reply.roster().isSameAs(roster())) {
            return State.JOINING;
        }
        return reply.leads() ? State.LEADER : State.FOLLOWER;
    }
}
