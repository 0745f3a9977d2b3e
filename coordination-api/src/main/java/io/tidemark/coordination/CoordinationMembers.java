package io.tidemark.coordination;

import java.util.List;

/**
 * Lists and changes the members of an embedded ensemble while it runs. Obtained from {@link Coordinations#members}.
 * Thread-safe, and holds no connection between calls.
 *
 * <p>Each method blocks, and throws {@link CoordinationException} with the obstacle if a step takes longer than the
 * operation timeout or the thread is interrupted. A change may then still take effect; repeat the call to complete it.
 * A request that cannot work throws {@link IllegalArgumentException}.
 */
public interface CoordinationMembers {
    /** Returns the members and the state that each reports. Needs one reachable member, and no quorum. */
    List<EnsembleMember> list();

    /**
     * Adds a member, and waits until it votes. Its host must be started with an empty member directory and a URI that
     * lists it and a current member.
     *
     * @param id the id of its broker
     * @param address {@code host:port}, as in its URI
     * @return false if it was a member already
     */
    boolean add(int id, String address);

    /**
     * Removes a member, running or not, unless the others would have no quorum. Its directory is rejected from then on.
     *
     * @return false if there is no such member
     */
    boolean remove(int id);

    /**
     * Removes one member and adds another, which may have the same id or the same address. Changes nothing until the
     * new one is running.
     *
     * @return false if it had been replaced already
     */
    boolean replace(int oldId, int id, String address);
}
