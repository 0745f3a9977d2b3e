package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationMembers;
import io.tidemark.coordination.EnsembleMember;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import io.tidemark.coordination.zk.embedded.Survey.NotYet;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Changes the member list by one conditional write of {@link Roster#CHANGE_KEY} per member. The members adopt it on
 * their own, so the caller may crash at any point. Each step is derived from what the members report, and can be
 * repeated.
 */
final class MemberChanges implements CoordinationMembers {
    /** A client learns a list when it reconnects, within two seconds. It may know only the leaving member. */
    private static final long CLIENTS_MS = 3_000;

    private final MemberList uri;
    private final CoordinationConfig config;
    private final Ensemble ensemble;

    /** The last list that the members reported, in case the URI names only one that is being removed. */
    private volatile List<Member> known = List.of();

    /** The running members, as a command reaches them. */
    interface Ensemble extends Survey.Asker {
        /** Reads {@link Roster#CHANGE_KEY}, and writes the result, unless it is null or the key has changed. */
        void updateChange(List<Member> servers, UnaryOperator<byte @Nullable []> change)
                throws NotYet, InterruptedException;

        /** Waits before the next attempt. */
        void pause() throws InterruptedException;
    }

    /** One attempt at a step. */
    private interface Step<T> {
        T attempt(Survey survey) throws NotYet, InterruptedException;
    }

    MemberChanges(MemberList uri, CoordinationConfig config, Ensemble ensemble) {
        this.uri = uri;
        this.config = config;
        this.ensemble = ensemble;
    }

    @Override
    public List<EnsembleMember> list() {
        return await("list the members", Survey::members);
    }

    @Override
    public boolean add(int id, String address) {
        Member wanted = parse(id, address);
        String what = "add member " + id;
        boolean isNew = settledRoster(what).find(wanted).isEmpty();
        return await(what, survey -> {
            Roster roster = survey.roster();
            Member added = roster.find(wanted).orElse(null);
            if (added == null) {
                survey.requireSettled();
                throw propose(survey, roster.adding(wanted, tokenOf(wanted, roster, survey)));
            }
            if (!survey.stateOf(added).isVoting()) {
                throw new NotYet("it was added, and does not vote yet: members=" + survey.describe());
            }
            survey.requireSettled();
            return isNew;
        });
    }

    @Override
    public boolean remove(int id) {
        Member leaving = settledRoster("remove member " + id).withId(id).orElse(null);
        return leaving != null && remove(leaving);
    }

    private boolean remove(Member leaving) {
        return await("remove member " + leaving.id(), survey -> {
            survey.requireSettled();
            if (survey.roster().withServerId(leaving.serverId()).isPresent()) {
                throw propose(survey, without(leaving, survey));
            }
            return true;
        });
    }

    @Override
    public boolean replace(int oldId, int id, String address) {
        Member wanted = parse(id, address);
        String what = "replace member " + oldId;
        Roster roster = settledRoster(what);
        boolean isAdded = roster.find(wanted).isPresent();
        Member old =
                roster.withId(oldId).filter(member -> !isAdded || oldId != id).orElse(null);
        if (old == null) {
            // A replacement that was interrupted has left an even number.
            if (!isAdded && roster.all().size() % 2 == 1) {
                throw new IllegalArgumentException("cannot " + what + ": there is no such member: members=" + roster);
            }
            return add(id, address);
        }
        if (isAdded || roster.all().size() == 1) {
            var unused = add(id, address);
            return remove(old);
        }
        // Removing first keeps a dead member from raising the majority.
        var unused = await(what, survey -> tokenOf(wanted, survey.roster().removing(oldId), survey));
        return remove(old) && add(id, address);
    }

    private static Member parse(int id, String address) {
        if (id < 0 || id > MemberList.ID_MAX) {
            throw new IllegalArgumentException("a member's id must be from 0 to " + MemberList.ID_MAX + ": id=" + id);
        }
        return MemberList.member(address.toLowerCase(Locale.ROOT), id, List.of());
    }

    private Roster settledRoster(String what) {
        return await(what, survey -> {
            survey.requireSettled();
            return survey.roster();
        });
    }

    /** Returns the token of a member that can join these. One that is not running could cost them their quorum. */
    private static String tokenOf(Member wanted, Roster others, Survey survey) throws NotYet {
        if (others.withId(wanted.id()).isPresent()) {
            throw new IllegalArgumentException("a member with this id has another address: id=" + wanted.id()
                    + ", members=" + others + "; use replace");
        }
        if (others.all().size() >= Roster.SIZE_MAX) {
            throw new IllegalArgumentException("an ensemble has at most " + Roster.SIZE_MAX + " members: members="
                    + others + "; use replace, or remove one first");
        }
        var unused = MemberList.member(wanted.toString(), wanted.id(), others.all());
        Greeting newcomer = survey.ask(wanted);
        String advice = "; start it with an empty coordination/zookeeper and a URI that lists it as " + wanted.id()
                + "=" + wanted + " and a current member";
        if (newcomer == null) {
            throw new NotYet("the new member does not reply: cause=" + survey.failureOf(wanted) + advice);
        }
        if (newcomer.isForeignTo(survey.reference())) {
            throw new IllegalArgumentException("the new member belongs to another cluster: "
                    + survey.reference().idsBeside(newcomer) + advice);
        }
        if (newcomer.hasData()
                || Roster.first(List.of(newcomer.member())).find(wanted).isEmpty()) {
            throw new NotYet("another member runs at this address: member="
                    + newcomer.member().id() + "=" + newcomer.member() + ", hasData=" + newcomer.hasData() + advice);
        }
        if (!survey.reference().ensemble().equals(newcomer.awaited())) {
            throw new NotYet("the new member has not reached this ensemble: itsList=" + newcomer.roster() + advice);
        }
        return newcomer.identity().token();
    }

    private static Roster without(Member leaving, Survey survey) throws NotYet {
        Roster next = survey.roster().removing(leaving.id());
        if (next.all().isEmpty()) {
            throw new IllegalArgumentException("the only member cannot be removed: id=" + leaving.id());
        }
        List<Greeting> staying = survey.serving().stream()
                .filter(member -> member.member().serverId() != leaving.serverId())
                .toList();
        if (staying.size() < next.majority()) {
            throw new NotYet("the others would have no quorum: members=" + survey.describe()
                    + "; start or remove those that are down first");
        }
        if (survey.roster().version() > 0 && staying.stream().allMatch(member -> member.servingMs() < CLIENTS_MS)) {
            throw new NotYet("the clients need time to learn the previous change");
        }
        return next;
    }

    /**
     * Writes the next list, on the condition that no other change is ahead of it (R32). Returns the obstacle that
     * remains: only the next survey shows whether the change took effect.
     */
    private NotYet propose(Survey survey, Roster next) throws NotYet, InterruptedException {
        List<Greeting> serving = survey.serving();
        for (Greeting member : serving) {
            if (!member.chroot().equals(uri.chroot())) {
                throw new IllegalArgumentException("the URI has another path than a member: path=" + uri.chroot()
                        + ", member=" + member.member() + ", memberPath=" + member.chroot());
            }
        }
        Identity reference = survey.reference().identity();
        ensemble.updateChange(serving.stream().map(Greeting::member).toList(), stored -> {
            Roster pending = EnsembleData.decodeChange(stored, reference);
            // A survey from before the first write has no id, and would mistake any change for another ensemble's.
            boolean isNext = pending == null
                    ? stored == null || !reference.ensemble().isEmpty()
                    : pending.version() < next.version();
            return isNext ? EnsembleData.encodeChange(reference.ensemble(), next) : null;
        });
        return new NotYet("the members have not adopted the change yet: members=" + survey.describe());
    }

    private <T> T await(String what, Step<T> step) {
        long startNs = config.nanoClock().getAsLong();
        try {
            while (true) {
                try {
                    List<Member> seeds =
                            Stream.concat(uri.all().stream(), known.stream()).toList();
                    Survey survey = new Survey(seeds, ensemble);
                    known = survey.roster().all();
                    return step.attempt(survey);
                } catch (NotYet obstacle) {
                    if (config.nanoClock().getAsLong() - startNs
                            >= config.operationTimeout().toNanos()) {
                        throw new CoordinationException(
                                "cannot " + what + ": waited=" + config.operationTimeout() + ": "
                                        + obstacle.getMessage(),
                                obstacle);
                    }
                    ensemble.pause();
                }
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new CoordinationException("interrupted while trying to " + what, interrupted);
        }
    }
}
