package io.tidemark.broker;

import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.MemberHosts;
import io.tidemark.security.SecurityProtocol;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives a broker the host of the coordination member that it runs, and checks a loopback address beside it. */
final class DefaultHost {
    private static final Logger LOG = LoggerFactory.getLogger(DefaultHost.class);
    private static final String LOOPBACK = "localhost|127(\\.\\d{1,3}){3}|[0:]*:0*1";
    private static final String WILDCARD = "0\\.0\\.0\\.0|::";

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
        checkLoopback(resolved, hosts);
        return resolved;
    }

    /**
     * Earlier releases listened on 127.0.0.1, which works on a single machine and behind a proxy. Clients and
     * certificates may name that address.
     */
    private static boolean staysOnLoopback(BrokerConfig config, MemberHosts hosts) {
        if (config.isGiven(BrokerSetting.ADVERTISED_HOST)) {
            return !config.advertisedHost().equals(hosts.advertised());
        }
        boolean isKnownToClients = config.port() > 0
                || config.kafkaPort() > 0
                || config.security().protocol() != SecurityProtocol.PLAINTEXT;
        return isKnownToClients && hosts.others().stream().allMatch(host -> isThisMachine(address(host)));
    }

    private static void checkLoopback(BrokerConfig config, MemberHosts hosts) {
        String advertised = config.advertisedHost();
        // The member checks its own name.
        boolean advertisesLoopback = !advertised.equals(hosts.advertised()) && isLoopback(advertised);
        if (!advertisesLoopback && !config.host().matches(LOOPBACK)) {
            return;
        }
        String problem = "broker " + config.brokerId() + " has a loopback address, which other machines cannot reach:"
                + " host=" + config.host() + ", advertised.host=" + advertised + ", members=" + hosts.others()
                + "; set host=" + hosts.bound() + " and advertised.host=" + hosts.advertised();
        boolean isAlone = hosts.others().stream()
                .map(DefaultHost::address)
                .allMatch(address -> address != null && !isThisMachine(address));
        // A broker that has run this way may serve only its own process.
        boolean hasRun =
                config.dataDirectory().resolve(LocalMetadata.DIRECTORY).toFile().exists();
        if (advertisesLoopback && isAlone && !hosts.others().isEmpty() && !hasRun) {
            throw new BrokerStartException(problem);
        }
        LOG.warn("{}", problem);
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
