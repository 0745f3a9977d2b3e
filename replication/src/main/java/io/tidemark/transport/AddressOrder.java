package io.tidemark.transport;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The order in which a transport tries the addresses of one name and port. It is independent of the order of a lookup,
 * which DNS may shuffle, so that skipping one address after another reaches them all. Transport thread only.
 */
final class AddressOrder {
    private List<InetAddress> addresses = new ArrayList<>();
    private @Nullable InetAddress serving;

    /** Drops the addresses that the name no longer has, appends its new ones, and returns a copy of the result. */
    List<InetAddress> update(List<InetAddress> found) {
        final Set<InetAddress> merged = new LinkedHashSet<>(addresses);
        merged.retainAll(found);
        merged.addAll(found);
        addresses = new ArrayList<>(merged);
        return List.copyOf(merged);
    }

    /** Moves an address that has replied to the front. */
    void prefer(InetAddress address) {
        serving = address;
        if (addresses.remove(address)) {
            addresses.add(0, address);
        }
    }

    /** Moves an address to the end. */
    void skip(InetAddress address) {
        if (isServing(address)) {
            serving = null;
        }
        if (addresses.remove(address)) {
            addresses.add(address);
        }
    }

    /** Returns whether the latest reply came from this address, and the address was not skipped since. */
    boolean isServing(InetAddress address) {
        return address.equals(serving);
    }
}
