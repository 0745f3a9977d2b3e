package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The running ZooKeeper server of a member, as {@link Membership} sees it. Any thread may call the queries. */
interface Peer {
    /** Returns whether the server counts votes and acknowledgements by this list. */
    boolean runsWith(Roster list);

    boolean hasQuorum();

    boolean isElecting();

    boolean leads();

    /** Returns the server id of the elected leader, or -1. */
    long electedId();

    long lastZxid();

    /** Returns the last zxid that is known to be committed, or 0. */
    long committedZxid();

    /** Returns the last committed member list in the data, or null. */
    @Nullable
    Roster committedChange(String chroot, Identity of);

    /** Derives an id from the data, which may be uncommitted. The id is empty if there is no data. */
    String ensembleId();

    /** Returns the other members to which this one has no connection. */
    List<Member> unreachable();

    /** Makes a leader or a follower start an election. */
    void leaveQuorum();

    /** Starts to greet the members of the current list, instead of the earlier ones. */
    void startGreeting();

    /** Ends the pauses between greetings. */
    void greetNow();
}
