package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.zk.embedded.Identity.Copy;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.io.IOException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A member's directory, as far as its identity depends on it. */
interface IdentityStore {
    /** Returns the epoch of the last leader whose data the member has, or 0. */
    long epoch() throws IOException;

    /** Returns null if the directory is new, or was written by release 99287f3b. Detects a copy. */
    @Nullable
    Identity read() throws IOException;

    /** Returns when the identity is durable. */
    void write(Identity identity) throws IOException;

    /** Returns a random id. */
    String newId();

    /** Returns the identity with which the member starts. The URI gives the list only if none is stored. */
    default Identity resolve(MemberList uri, int id) throws IOException {
        Member own = uri.withId(id);
        Roster seed = Roster.first(uri.all());
        Identity stored = read();
        if (stored == null || epoch() == 0) {
            String token = stored != null
                            && stored.copy() == Copy.NO
                            && !stored.token().isEmpty()
                    ? stored.token()
                    : newId();
            return Identity.initial(own, seed, token);
        }
        String ids = "ensembleId=" + Greeting.orNone(stored.ensemble()) + ", members=" + stored.roster();
        if (stored.own().id() != id) {
            throw new CoordinationException("the directory belongs to another member: directoryMemberId="
                    + stored.own().id() + ", id=" + id + ", " + ids
                    + "; use this member's own directory, or an empty one");
        }
        Roster roster = stored.roster();
        boolean hasMoved = !stored.isRemoved() && !Roster.isSameAddress(stored.own(), own);
        boolean hasSameIds = Set.copyOf(roster.ids()).equals(Set.copyOf(seed.ids()));
        if (hasSameIds && (hasMoved || roster.version() == 0)) {
            Roster moved = roster.movedTo(seed);
            return stored.with(moved.withId(id).orElseThrow(), moved);
        }
        if (hasMoved) {
            throw new CoordinationException("the URI gives this member another address than its directory: address="
                    + own + ", " + ids + "; check both. To change addresses, list exactly these members");
        }
        return stored;
    }
}
