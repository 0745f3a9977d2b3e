package io.tidemark.coordination.zk.embedded;

import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.MemberHosts;
import io.tidemark.coordination.zk.embedded.MemberList.Member;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.apache.zookeeper.server.quorum.MultipleAddresses;
import org.apache.zookeeper.server.quorum.QuorumCnxManager;
import org.jspecify.annotations.Nullable;

/**
 * Where a member listens, and why the members' addresses cannot work. Looks up names, so its methods may block.
 *
 * @param bind the address to listen on, or null for the member's own
 */
record MemberAddresses(Member own, @Nullable String bind) {
    private static final String USE_BIND = "add the option bind=0.0.0.0 to the URI";

    /** A port cannot be bound. */
    @SuppressWarnings("serial")
    static final class CannotListen extends CoordinationException {
        CannotListen(String message, IOException cause) {
            super(message, cause);
        }
    }

    InetSocketAddress listening(int port) {
        return new InetSocketAddress(bind == null ? own.host() : bind, port);
    }

    MemberHosts hosts(List<Member> members) {
        return new MemberHosts(
                withoutBrackets(own.host()),
                withoutBrackets(bind == null ? own.host() : bind),
                members.stream()
                        .filter(member -> !member.equals(own))
                        .map(member -> withoutBrackets(member.host()))
                        .toList());
    }

    private static String withoutBrackets(String host) {
        return host.replace("[", "").replace("]", "");
    }

    /** Returns the quorum address for ZooKeeper, which does not advertise it. */
    MultipleAddresses quorum(MultipleAddresses listed) {
        return bind == null ? listed : new MultipleAddresses(listening(own.quorumPort()));
    }

    /** Returns the election address for ZooKeeper, whose listener binds it, and whose other threads advertise it. */
    MultipleAddresses election(MultipleAddresses listed) {
        return bind != null && Thread.currentThread() instanceof QuorumCnxManager.Listener
                ? new MultipleAddresses(listening(own.electionPort()))
                : listed;
    }

    /** ZooKeeper binds two of the ports later, and only logs a failure. Also detects a second copy of the member. */
    void requireFreePorts() {
        for (int port = own.clientPort(); port <= own.electionPort(); port++) {
            try (ServerSocket socket = new ServerSocket()) {
                socket.setReuseAddress(true);
                socket.bind(listening(port));
            } catch (IOException failed) {
                throw cannotBind(port, failed);
            }
        }
    }

    CoordinationException cannotBind(int port, IOException cause) {
        String host = bind == null ? own.host() : bind;
        InetAddress address = resolve(host);
        String advice;
        if (address == null) {
            advice = "the name does not resolve on this host; correct it, or add it to DNS or the hosts file";
        } else if (canBind(address)) {
            advice = "the member with id " + own.id() + " needs the ports " + own.clientPort() + " to "
                    + own.electionPort() + "; stop the process that uses them, or list other ports";
        } else {
            advice = address.getHostAddress() + " is not an address of this host; "
                    + (bind == null
                            ? "check that this host has the id " + own.id() + ". Behind NAT or in a container, "
                                    + USE_BIND
                            : "correct the URI's option bind");
        }
        return new CannotListen(
                "cannot listen: address=" + host + ":" + port + ", cause=" + cause.getMessage() + "; " + advice, cause);
    }

    private static boolean canBind(InetAddress address) {
        try (ServerSocket socket = new ServerSocket(0, 1, address)) {
            return socket.isBound();
        } catch (IOException foreign) {
            return false;
        }
    }

    /** Returns why the members cannot all reach each other, judging by this host's name service, or null. */
    @Nullable
    String conflict(List<Member> members) {
        return conflict(members, MemberAddresses::resolve);
    }

    @Nullable
    String conflict(List<Member> members, Function<String, @Nullable InetAddress> names) {
        InetAddress bound = bind == null ? null : names.apply(bind);
        List<Resolved> earlier = new ArrayList<>();
        for (Member member : members) {
            // With a bind address, it does not matter what this host takes its own name for.
            InetAddress address = bind != null && member.equals(own) ? null : names.apply(member.host());
            if (address == null) {
                continue;
            }
            Resolved next = new Resolved(member, address);
            if (address.isAnyLocalAddress() || address.isMulticastAddress()) {
                return "a member's address is not that of one host: " + next + "; correct the URI or the name";
            }
            if (bound != null && bound.isLoopbackAddress() && !address.isLoopbackAddress()) {
                return "the member listens on a loopback address, which another cannot reach: bind=" + bind + ", "
                        + next + "; use bind=0.0.0.0";
            }
            for (Resolved other : earlier) {
                String conflict = conflict(other, next);
                if (conflict != null) {
                    return conflict;
                }
            }
            earlier.add(next);
        }
        return null;
    }

    private @Nullable String conflict(Resolved first, Resolved second) {
        if (first.address.isLoopbackAddress() != second.address.isLoopbackAddress()) {
            Resolved loopback = first.address.isLoopbackAddress() ? first : second;
            return "a member's name resolves to a loopback address, which the other hosts cannot reach: " + loopback
                    + "; correct the name in this host's hosts file"
                    + (loopback.member.equals(own) ? ", or " + USE_BIND : "");
        }
        if (first.address.equals(second.address)
                && first.member.clientPort() <= second.member.electionPort()
                && second.member.clientPort() <= first.member.electionPort()) {
            return "two members resolve to one address, and their ports overlap: " + first + ", other=" + second.member
                    + "; each member needs its own host, or its own three ports";
        }
        return null;
    }

    /** Returns the members whose names do not resolve. They may later, as those of containers do once they run. */
    static List<Member> unresolved(List<Member> members) {
        return members.stream().filter(member -> resolve(member.host()) == null).toList();
    }

    private static @Nullable InetAddress resolve(String host) {
        return new InetSocketAddress(host, 0).getAddress();
    }

    /** A member with the address that its name has on this host. */
    private record Resolved(Member member, InetAddress address) {
        @Override
        public String toString() {
            return "member=" + member + ", address=" + address.getHostAddress();
        }
    }
}
