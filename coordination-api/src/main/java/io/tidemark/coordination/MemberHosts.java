package io.tidemark.coordination;

import java.util.List;

/**
 * Where the members of an embedded service run, as one of them sees it. IPv6 addresses have no brackets.
 *
 * @param advertised the name or address under which the others reach this member
 * @param bound the name or address on which it listens
 * @param others the names or addresses of the other members
 */
public record MemberHosts(String advertised, String bound, List<String> others) {
    /** Copies the list. */
    public MemberHosts {
        others = List.copyOf(others);
    }
}
