package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.Credentials;
import io.tidemark.coordination.TlsConfig;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A parsed {@code zk+embedded://} URI. Parsing looks up no name.
 *
 * @param allowsPlaintext whether members may be reached beyond loopback without TLS
 * @param bind the address on which this host's member listens, if not its own
 * @param clientUri the same ensemble with the scheme {@code zk}
 */
record MemberList(
        List<Member> all, boolean allowsPlaintext, @Nullable String bind, URI clientUri) {
    static final int ID_MAX = 999_999_999;

    private static final String HOST = "([\\w.-]+|\\[[\\p{XDigit}:.]+])";
    private static final Pattern ADDRESS = Pattern.compile(HOST + "(?::(\\d{1,5}))?");
    private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.\\d{1,3}){3}|\\[[0:]*:0*1]");
    private static final Pattern WILDCARD = Pattern.compile("[0.]+|\\[[0:]+]");
    private static final int DEFAULT_PORT = 2181;
    private static final int PORTS_PER_MEMBER = 3;
    private static final int PORT_MAX = 65_535 - (PORTS_PER_MEMBER - 1);

    /**
     * One member.
     *
     * @param serverId ZooKeeper's id: the position in the first list, from 1, or a higher one for an added member
     * @param id the id of the broker that runs it
     */
    record Member(long serverId, int id, String host, int clientPort) {
        int quorumPort() {
            return clientPort + 1;
        }

        int electionPort() {
            return clientPort + 2;
        }

        boolean isLoopback() {
            return LOOPBACK.matcher(host).matches();
        }

        private boolean overlaps(Member other) {
            return host.replace("localhost", "127.0.0.1").equals(other.host.replace("localhost", "127.0.0.1"))
                    && Math.abs(clientPort - other.clientPort) < PORTS_PER_MEMBER;
        }

        @Override
        public String toString() {
            return host + ":" + clientPort;
        }
    }

    static MemberList parse(URI uri) {
        String authority = uri.getRawAuthority() == null ? "" : uri.getRawAuthority();
        if (authority.contains("@")) {
            throw invalid("must not contain credentials; remove the part before the '@'");
        }
        String[] addresses = authority.toLowerCase(Locale.ROOT).split(",", -1);
        if (addresses.length % 2 == 0 || addresses.length > Roster.SIZE_MAX || uri.getRawFragment() != null) {
            throw invalid("must list one, three or five members, then a path: uri=" + uri
                    + "; use zk+embedded://h1:2181,h2:2181,h3:2181/tidemark, or local: for a single host");
        }
        List<Integer> ids = IntStream.rangeClosed(1, addresses.length).boxed().toList();
        boolean allowsPlaintext = false;
        String bind = null;
        for (String option :
                uri.getRawQuery() == null ? new String[0] : uri.getRawQuery().split("&", -1)) {
            if (option.matches("plaintext=(true|false)")) {
                allowsPlaintext = option.endsWith("true");
            } else if (option.matches("bind=" + HOST)) {
                bind = option.substring("bind=".length()).toLowerCase(Locale.ROOT);
            } else if (option.matches("ids=\\d{1,9}(,\\d{1,9}){0,8}")) {
                ids = Stream.of(option.substring("ids=".length()).split(","))
                        .map(Integer::valueOf)
                        .toList();
            } else {
                throw invalid(
                        "has an invalid option: option=" + option + "; use plaintext=true, ids=0,1,2 or bind=0.0.0.0");
            }
        }
        if (ids.size() != addresses.length || ids.stream().distinct().count() != addresses.length) {
            throw invalid("needs a different id for each member: ids=" + ids + ", members=" + addresses.length);
        }
        List<Member> members = new ArrayList<>();
        for (String address : addresses) {
            members.add(member(address, ids.get(members.size()), members));
        }
        return new MemberList(
                List.copyOf(members), allowsPlaintext, bind, URI.create("zk://" + authority + uri.getRawPath()));
    }

    /** Parses an address, and rejects one that cannot work beside the earlier members. */
    static Member member(String address, int id, List<Member> earlier) {
        Matcher parts = ADDRESS.matcher(address);
        int port = !parts.matches() ? 0 : parts.group(2) == null ? DEFAULT_PORT : Integer.parseInt(parts.group(2));
        if (port < 1 || port > PORT_MAX || WILDCARD.matcher(parts.group(1)).matches()) {
            throw invalid("has a bad member: member=" + address
                    + "; use host:port, with a host that the others can connect to and a port from 1 to " + PORT_MAX);
        }
        Member member = new Member(earlier.size() + 1L, id, parts.group(1), port);
        for (Member other : earlier) {
            if (member.overlaps(other)) {
                throw invalid("has members whose ports overlap: first=" + other + ", second=" + member
                        + "; each member uses its port and the next two");
            }
            if (member.isLoopback() != other.isLoopback()) {
                throw invalid("mixes loopback and other addresses: first=" + other + ", second=" + member
                        + "; give every host the same list, with addresses that all hosts can connect to");
            }
        }
        return member;
    }

    private static IllegalArgumentException invalid(String problem) {
        return new IllegalArgumentException("the URI of an embedded ZooKeeper " + problem);
    }

    /** Returns the node above all keys; empty for the root. */
    String chroot() {
        return clientUri.getPath().equals("/") ? "" : clientUri.getPath();
    }

    Member withId(int id) {
        return all.stream()
                .filter(member -> member.id() == id)
                .findFirst()
                .orElseThrow(() -> invalid("has no member for this broker: id=" + id + ", memberIds="
                        + all.stream().map(Member::id).toList() + "; list the members' broker ids, as in ?ids=0,1,2,"
                        + " or give a broker that runs no member the URI " + clientUri));
    }

    void checkSecurity(CoordinationSecurity security) {
        if (security.credentials().map(Credentials::method).orElse(null) == Credentials.Method.SASL) {
            throw new IllegalArgumentException(
                    "an embedded ZooKeeper does not support SASL; use method=password in the credentials file");
        }
        TlsConfig tls = security.tls().orElse(null);
        boolean isLoopback = all.get(0).isLoopback()
                && (bind == null || LOOPBACK.matcher(bind).matches());
        if (tls == null && !allowsPlaintext && !isLoopback) {
            throw new IllegalArgumentException("an embedded ZooKeeper needs TLS beyond loopback: members=" + all
                    + (bind == null ? "" : ", bind=" + bind)
                    + "; set coordination.tls.cluster.key.file, or coordination.tls.key.file and"
                    + " coordination.tls.trust.file, or add ?plaintext=true to the URI if everyone who can reach"
                    + " these ports may change the metadata");
        }
        // With the JDK's trust store, any publicly issued certificate would be admitted.
        if (tls != null && (tls.key().isEmpty() || tls.trust().isEmpty())) {
            throw new IllegalArgumentException("the members of an embedded ZooKeeper authenticate each other with"
                    + " certificates; set both coordination.tls.key.file and coordination.tls.trust.file");
        }
    }
}
