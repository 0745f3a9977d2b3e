package io.tidemark.coordination.etcd;

import io.tidemark.coordination.Key;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A parsed {@code etcd://} URI.
 *
 * @param members the members in the order in which they are tried, at least one
 * @param prefix such as {@code /tidemark}; empty for none
 */
record EtcdAddress(List<Member> members, String prefix) {
    private static final int DEFAULT_PORT = 2379;
    private static final int PORT_MAX = 65_535;
    private static final int PREFIX_LENGTH_MAX = 256;
    private static final int MEMBERS_MAX = 64;
    private static final String FORM = "use etcd://host:2379,host:2379/prefix";

    /** The client endpoint of one member. An IPv6 host includes its brackets. */
    record Member(String host, int port) {
        String plainHost() {
            return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
        }

        @Override
        public String toString() {
            return host + ":" + port;
        }
    }

    EtcdAddress {
        members = List.copyOf(members);
    }

    /** Parses {@code etcd://h1:2379,h2:2379/prefix}; ports are optional. User info is rejected and never echoed. */
    static EtcdAddress parse(URI uri) {
        String authority = uri.getRawAuthority();
        if (authority == null || authority.isEmpty()) {
            throw new IllegalArgumentException("etcd address names no member; " + FORM);
        }
        if (authority.indexOf('@') >= 0) {
            throw new IllegalArgumentException(
                    "etcd address must not contain credentials; remove the part before the '@' and set "
                            + "them in the configuration");
        }
        if (uri.getRawQuery() != null || uri.getRawFragment() != null) {
            throw new IllegalArgumentException(
                    "etcd address must not have a query or fragment: uri=" + uri + "; " + FORM);
        }
        List<Member> members = new ArrayList<>();
        for (String member : authority.split(",", -1)) {
            members.add(member(member, uri));
        }
        if (members.size() > MEMBERS_MAX) {
            throw new IllegalArgumentException(
                    "etcd address names too many members: count=" + members.size() + ", max=" + MEMBERS_MAX);
        }
        return new EtcdAddress(members, prefix(uri));
    }

    private static Member member(String text, URI uri) {
        int colon = text.indexOf(':', text.startsWith("[") ? text.indexOf(']') + 1 : 0);
        String host = colon < 0 ? text : text.substring(0, colon);
        String port = colon < 0 ? Integer.toString(DEFAULT_PORT) : text.substring(colon + 1);
        if (host.isEmpty() || !port.matches("[0-9]{1,5}") || Integer.parseInt(port) > PORT_MAX) {
            throw new IllegalArgumentException(
                    "etcd address has a bad member: member=" + text + ", uri=" + uri + "; use host:port");
        }
        return new Member(host, Integer.parseInt(port));
    }

    private static String prefix(URI uri) {
        String path = uri.getPath();
        if (path == null || path.isEmpty() || path.equals("/")) {
            return "";
        }
        if (path.length() > PREFIX_LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "etcd prefix is too long: length=" + path.length() + ", max=" + PREFIX_LENGTH_MAX);
        }
        return Key.of(path).path();
    }

    String servers() {
        return members.stream().map(Member::toString).collect(Collectors.joining(","));
    }
}
