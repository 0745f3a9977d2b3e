package io.tidemark.broker;

import io.tidemark.broker.internal.BrokerSetting;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.MemberHosts;
import io.tidemark.security.SecurityProtocol;
import io.tidemark.text.LogText;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives a broker the host of the coordination member that it runs, and checks the loopback addresses of a cluster. */
final class DefaultHost {
    static final Logger LOG = LoggerFactory.getLogger(DefaultHost.class);

    private static final String LOOPBACK = "localhost|127(\\.\\d{1,3}){3}|[0:]*:0*1";
    private static final String WILDCARD = "0\\.0\\.0\\.0|::";

    private static final Pattern SERVERS = Pattern.compile("(?!local:)[\\w+:]+://([^/?@]+)([/?][^@]*)?");

    private DefaultHost() {}

    /** Returns the default of {@code advertised.host}. Looks up no name. */
    static String advertised(Map<String, Object> values) {
        String host = BrokerSetting.HOST.get(values);
        return !host.matches(WILDCARD)
                ? host
                : hosts(BrokerSetting.COORDINATION.get(values), BrokerSetting.BROKER_ID.get(values))
                        .map(MemberHosts::advertised)
                        .orElse(host);
    }

    /**
     * Returns the configuration to run with.
     *
     * @throws BrokerStartException if the first start would advertise a loopback address to other machines
     */
    static BrokerConfig resolve(BrokerConfig config) {
        MemberHosts hosts = hosts(config.coordination(), config.brokerId()).orElse(null);
        if (hosts == null || hosts.advertised().matches(LOOPBACK)) {
            return config;
        }
        BrokerConfig resolved = config;
        if (!config.isGiven(BrokerSetting.HOST) && !staysOnLoopback(config, hosts)) {
            resolved = config.with(BrokerSetting.HOST, hosts.bound());
            if (!config.isGiven(BrokerSetting.ADVERTISED_HOST)) {
                resolved = resolved.with(BrokerSetting.ADVERTISED_HOST, hosts.advertised());
            }
        }
        rejectLoopback(resolved, hosts);
        return resolved;
    }

    /** 127.0.0.1 works on a single machine and behind a proxy, and clients and certificates may name that address. */
    private static boolean staysOnLoopback(BrokerConfig config, MemberHosts hosts) {
        if (config.isGiven(BrokerSetting.ADVERTISED_HOST)) {
            return !config.advertisedHost().equals(hosts.advertised());
        }
        boolean isKnownToClients = config.port() > 0
                || config.kafkaPort() > 0
                || config.security().protocol() != SecurityProtocol.PLAINTEXT;
        return isKnownToClients && hosts.others().stream().allMatch(host -> isThisMachine(address(host)));
    }

    /** Only the members of an embedded ZooKeeper prove before the start that brokers run on other machines. */
    private static void rejectLoopback(BrokerConfig config, MemberHosts hosts) {
        String advertised = config.advertisedHost();
        // The member checks its own name.
        boolean advertisesLoopback = !advertised.equals(hosts.advertised()) && isLoopback(advertised);
        // A broker that has run this way may serve only its own process.
        boolean hasRun =
                config.dataDirectory().resolve(LocalMetadata.DIRECTORY).toFile().exists();
        if (advertisesLoopback
                && !hasRun
                && !hosts.others().isEmpty()
                && hosts.others().stream().allMatch(DefaultHost::isOtherMachine)) {
            throw new BrokerStartException(problem(config, hosts.others()));
        }
    }

    /**
     * Returns a warning if a started broker and the rest of its cluster disagree on using loopback. It is no error,
     * because all of them may share a machine, or a proxy may forward to the broker.
     *
     * @param brokers the advertised hosts of the registered brokers
     */
    static Optional<String> warning(BrokerConfig config, List<String> brokers) {
        Set<String> others = new TreeSet<>(brokers);
        boolean isOnLoopback =
                config.host().matches(LOOPBACK) || config.advertisedHost().matches(LOOPBACK);
        // Brokers on one machine may use a remote service, and say so by setting the host.
        if (!config.isGiven(BrokerSetting.HOST) || !config.host().matches(LOOPBACK)) {
            others.addAll(servers(config.coordination()));
        }
        hosts(config.coordination(), config.brokerId()).ifPresent(members -> others.addAll(members.others()));
        others.removeIf(host -> host.matches(LOOPBACK));
        // Debian maps the machine's own name to a loopback address.
        if (isOnLoopback
                ? !others.isEmpty()
                : isLoopback(config.host()) && others.stream().anyMatch(DefaultHost::isOtherMachine)) {
            return Optional.of(problem(config, others));
        }
        return brokers.stream()
                .filter(host -> !isOnLoopback && host.matches(LOOPBACK))
                .findAny()
                .map(host -> "another broker has a loopback address, which other machines cannot reach: host=" + host
                        + "; find it with 'tidemark cluster describe', and set its host (--host)");
    }

    private static String problem(BrokerConfig config, Collection<String> others) {
        String advice = hosts(config.coordination(), config.brokerId())
                .filter(own -> !own.advertised().matches(LOOPBACK))
                .map(own -> "host=" + own.bound() + " and advertised.host=" + own.advertised())
                .orElse("host (--host) to an address that they can reach, or to 127.0.0.1 if all"
                        + " brokers and clients run on this machine");
        return "broker " + config.brokerId() + " has a loopback address, which other machines cannot reach: host="
                + config.host() + ", advertised.host=" + config.advertisedHost() + ", clusterHosts="
                + LogText.escape(others) + "; set " + advice;
    }

    /** Returns the hosts of a coordination URI, without member ids, brackets and ports. */
    private static List<String> servers(String uri) {
        Matcher parts = SERVERS.matcher(uri);
        return !parts.matches()
                ? List.of()
                : Stream.of(parts.group(1).split(",", -1))
                        .map(server -> server.strip().replaceAll("^\\d+=|(:\\d+)+$|[\\[\\]]", ""))
                        .toList();
    }

    private static boolean isOtherMachine(String host) {
        InetAddress address = address(host);
        return address != null && !isThisMachine(address);
    }

    private static Optional<MemberHosts> hosts(String uri, int brokerId) {
        try {
            return Coordinations.memberHosts(uri, brokerId);
        } catch (IllegalArgumentException reportedElsewhere) {
            return Optional.empty();
        }
    }

    private static boolean isLoopback(String host) {
        InetAddress address = address(host);
        return address != null && address.isLoopbackAddress();
    }

    private static boolean isThisMachine(@Nullable InetAddress address) {
        try {
            return address != null
                    && (address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null);
        } catch (IOException unknown) {
            return false;
        }
    }

    private static @Nullable InetAddress address(String host) {
        return new InetSocketAddress(host, 0).getAddress();
    }
}
