package io.tidemark.client.internal;

import io.tidemark.client.BrokersUnreachableException;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.internal.agent.HostPort;
import io.tidemark.client.internal.support.Deadlines;
import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.CoordinationException;
import io.tidemark.coordination.CoordinationSecurity;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import io.tidemark.coordination.internal.UriLogin;
import io.tidemark.metadata.MetadataJson;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.MoveRecord;
import io.tidemark.metadata.StoreKeys;
import io.tidemark.metadata.StoreMarker;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.security.SecurityProtocol;
import io.tidemark.text.LogText;
import io.tidemark.transport.PortProbe;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The brokers that a client connects to first.
 *
 * @param addresses one or more
 * @param clusterId that they must belong to; empty to take that of the first broker that replies
 */
record BrokerAddresses(List<HostPort> addresses, String clusterId) {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerAddresses.class);
    private static final int MARKERS_MAX = 8;

    /**
     * Parses a bootstrap list, or reads the registered brokers once from a coordination URI.
     *
     * @throws IllegalArgumentException if the target is malformed
     * @throws BrokersUnreachableException if the service is unreachable or no broker registers in time
     */
    static BrokerAddresses of(String target, ClientConfig config) {
        final String plain = withoutProtocols(target, config.security().protocol());
        if (plain.matches("(?is)\\s*https?://.*")) {
            throw new IllegalArgumentException("brokers are not reached over HTTP; give a broker's native port as"
                    + " HOST:PORT, or an etcd server as etcd://HOST:PORT/PATH");
        }
        return plain.contains("://") || plain.startsWith("local:") || UriLogin.isConnectionString(plain)
                ? registered(plain, config, MARKERS_MAX)
                : new BrokerAddresses(HostPort.parse(plain), "");
    }

    /** Accepts addresses copied from Kafka's listeners, unless they ask for more security than is configured. */
    private static String withoutProtocols(String target, SecurityProtocol configured) {
        String plain = target;
        for (SecurityProtocol named : SecurityProtocol.values()) {
            final String rest = plain.replaceAll("(?i)(^|,)\\s*" + named + "://", "$1");
            final boolean isWeaker =
                    (named.usesTls() && !configured.usesTls()) || (named.usesSasl() && !configured.usesSasl());
            if (isWeaker && !rest.equals(plain)) {
                throw new IllegalArgumentException("a broker address asks for " + named + ", but the client uses "
                        + configured + "; set security.protocol=" + named);
            }
            plain = rest;
        }
        return plain;
    }

    private static BrokerAddresses registered(String target, ClientConfig config, int markersLeft) {
        final String uri = UriLogin.of(target).uri();
        // A coordination back end accepts 1 ms to 1 hour.
        final Duration timeout =
                Duration.ofMillis(Math.max(1, Math.min(Duration.ofHours(1).toMillis(), timeoutMs(config))));
        final CoordinationConfig times = config.coordinationSecurity()
                .applyTo(CoordinationConfig.builder()
                        .operationTimeout(timeout)
                        .connectTimeout(timeout)
                        .clientName("tidemark-client"))
                .build();
        final List<HostPort> addresses = new ArrayList<>();
        final Optional<Entry> clusterId;
        final Optional<StoreMarker> marker;
        try (Coordination coordination = Coordinations.open(target, times)) {
            final var listing = coordination
                    .list(MetadataKeys.BROKER_IDS, ReadMode.LINEARIZABLE)
                    .toCompletableFuture();
            if (PortProbe.fitsIn(timeout)
                    && config.coordinationSecurity().tls().isEmpty()
                    && PortProbe.isLate(listing)) {
                PortProbe.wrongCoordinationPorts(uri).ifPresent(problem -> {
                    throw new BrokersUnreachableException(problem + "; give brokers as HOST:PORT (--brokers)");
                });
            }
            final List<Entry> entries = listing.get().entries();
            for (Entry entry : entries.isEmpty() ? awaitBrokers(coordination, timeout) : entries) {
                final BrokerRegistration broker =
                        MetadataJson.decodeBroker(entry.key().toString(), entry.value());
                addresses.add(new HostPort(broker.host(), broker.port()));
            }
            clusterId = read(coordination, MetadataKeys.CLUSTER_ID);
            marker = StoreMarker.of(clusterId);
            if (marker.filter(StoreMarker::isFollowed).isPresent()) {
                read(coordination, StoreKeys.MOVE).map(MoveRecord::decode).stream()
                        .flatMap(move -> move.addresses().stream())
                        .forEach(broker -> addresses.add(new HostPort(broker.host(), broker.port())));
            }
        } catch (ExecutionException e) {
            throw unreachable(uri, config, String.valueOf(e.getCause()));
        } catch (CoordinationException e) {
            throw unreachable(uri, config, String.valueOf(e.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw unreachable(uri, config, "interrupted");
        }
        final BrokerAddresses known = new BrokerAddresses(
                addresses, clusterId.map(StoreMarker::clusterIdOf).orElse(""));
        if (marker.isPresent() && marker.get().isFollowed()) {
            return follow(uri, marker.get(), known, config, markersLeft);
        }
        if (addresses.isEmpty()) {
            throw unreachable(uri, config, marker.map(StoreMarker::problem).orElse("no broker is registered"));
        }
        return known;
    }

    /** Also waits without a repair's marker, which goes before brokers register. A wrong path has no cluster id. */
    private static List<Entry> awaitBrokers(Coordination coordination, Duration timeout)
            throws ExecutionException, InterruptedException {
        final Optional<Entry> clusterId = read(coordination, MetadataKeys.CLUSTER_ID);
        if (!StoreMarker.of(clusterId).map(StoreMarker::isRepair).orElse(clusterId.isPresent())) {
            return List.of();
        }
        final BlockingQueue<Entry> first = new ArrayBlockingQueue<>(1);
        final Watch watch = coordination.watch(MetadataKeys.BROKER_IDS, new WatchListener() {
            @Override
            public void onSnapshot(Listing state) {
                state.entries().forEach(first::offer);
            }

            @Override
            public void onChanges(List<Change> changes, long revision) {
                for (Change change : changes) {
                    if (change instanceof Change.Put put) {
                        first.offer(put.entry());
                    }
                }
            }
        });
        try (watch) {
            final Entry found = first.poll(timeout.toMillis(), TimeUnit.MILLISECONDS);
            return found == null ? List.of() : List.of(found);
        }
    }

    /**
     * Prefers the current registrations to the addresses at the time of the move. A client's credentials are for the
     * old store only, so a client that has some does not contact the new one.
     */
    private static BrokerAddresses follow(
            String uri, StoreMarker marker, BrokerAddresses stored, ClientConfig config, int markersLeft) {
        LOG.warn(
                "the cluster's metadata is no longer in {}; connect to {} or to the brokers' addresses instead",
                LogText.escape(uri),
                LogText.escape(marker.peer()));
        if (markersLeft > 0 && config.coordinationSecurity().equals(CoordinationSecurity.none())) {
            try {
                final BrokerAddresses current = registered(marker.peer(), config, markersLeft - 1);
                if (current.clusterId().equals(stored.clusterId())) {
                    return current;
                }
            } catch (BrokersUnreachableException | IllegalArgumentException unusable) {
                LOG.debug("using the brokers' addresses at the time of the move", unusable);
            }
        }
        if (stored.addresses().isEmpty()) {
            throw unreachable(uri, config, marker.problem());
        }
        return stored;
    }

    private static Optional<Entry> read(Coordination coordination, Key key)
            throws ExecutionException, InterruptedException {
        return coordination
                .get(key, ReadMode.LINEARIZABLE)
                .toCompletableFuture()
                .get();
    }

    private static BrokersUnreachableException unreachable(String uri, ClientConfig config, String cause) {
        return new BrokersUnreachableException("no broker found: coordination=" + uri + ", connectTimeoutMs="
                + timeoutMs(config) + ", cause=" + cause
                + "; check that the coordination service and the brokers are running");
    }

    private static long timeoutMs(ClientConfig config) {
        return Deadlines.durationNs(config.connectTimeout()) / 1_000_000L;
    }
}
