package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.Key;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One version of an ensemble's member list. Consecutive versions differ by one member, so their majorities overlap.
 *
 * @param version the number of changes so far
 * @param newcomer the token of the directory that this version added, which may vote while it is still empty; or empty
 */
record Roster(long version, List<Member> all, String newcomer) {
    static final int SIZE_MAX = 5;

    /** Holds the ensemble's id, a space, and the list that the members are to adopt. */
    static final Key CHANGE_KEY = Key.of("/ensemble_change");

    private static final Pattern MEMBER = Pattern.compile("(\\d{1,18})/(\\d{1,9})=([\\w.:\\[\\]-]+):(\\d{1,5})");

    static Roster first(List<Member> members) {
        return new Roster(0, members, "");
    }

    /** Reads the result of {@link #encode}, or throws {@link IllegalArgumentException}. */
    static Roster decode(String text) {
        String[] parts = text.split(";", -1);
        if (parts.length != 3) {
            throw new IllegalArgumentException("not a member list: " + text);
        }
        return new Roster(
                Long.parseLong(parts[0]),
                Stream.of(parts[1].split(",", -1)).map(Roster::decodeMember).toList(),
                parts[2]);
    }

    static Member decodeMember(String text) {
        Matcher parts = MEMBER.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException("not a member: " + text);
        }
        return new Member(
                Long.parseLong(parts.group(1)),
                Integer.parseInt(parts.group(2)),
                parts.group(3),
                Integer.parseInt(parts.group(4)));
    }

    static String encode(Member member) {
        return member.serverId() + "/" + member.id() + "=" + member;
    }

    String encode() {
        return version + ";" + all.stream().map(Roster::encode).collect(Collectors.joining(",")) + ";" + newcomer;
    }

    int majority() {
        return all.size() / 2 + 1;
    }

    List<Integer> ids() {
        return all.stream().map(Member::id).toList();
    }

    Optional<Member> withId(int id) {
        return all.stream().filter(member -> member.id() == id).findFirst();
    }

    Optional<Member> withServerId(long serverId) {
        return all.stream().filter(member -> member.serverId() == serverId).findFirst();
    }

    /** Returns the member with the same id and address, whatever its server id. */
    Optional<Member> find(Member wanted) {
        return withId(wanted.id()).filter(member -> isSameAddress(member, wanted));
    }

    /** The server id was never used before, so the directory of a removed member cannot pass for the new one (R32a). */
    Roster adding(Member member, String token) {
        List<Member> next = new ArrayList<>(all);
        next.add(new Member(SIZE_MAX + version + 1, member.id(), member.host(), member.clientPort()));
        return new Roster(version + 1, List.copyOf(next), token);
    }

    Roster removing(int id) {
        return new Roster(
                version + 1, all.stream().filter(member -> member.id() != id).toList(), "");
    }

    /** Returns the same members at the addresses of a list that has the same ids. */
    Roster movedTo(Roster addresses) {
        List<Member> moved = new ArrayList<>();
        for (Member member : all) {
            Member to = addresses.withId(member.id()).orElseThrow();
            moved.add(new Member(member.serverId(), member.id(), to.host(), to.clientPort()));
        }
        return new Roster(version, List.copyOf(moved), newcomer);
    }

    boolean isSameAs(Roster other) {
        if (equals(other)) {
            return true;
        }
        return version == other.version
                && all.size() == other.all.size()
                && all.stream()
                        .allMatch(member -> other.withServerId(member.serverId())
                                .filter(theirs -> isSameAddress(member, theirs))
                                .isPresent());
    }

    /** Looks up the names if they differ. */
    static boolean isSameAddress(Member first, Member second) {
        return first.clientPort() == second.clientPort()
                && (first.host().equals(second.host())
                        || new InetSocketAddress(first.host(), 0).equals(new InetSocketAddress(second.host(), 0)));
    }

    @Override
    public String toString() {
        return all.stream().map(member -> member.id() + "=" + member).toList().toString();
    }
}
