package io.tidemark.sim;

import io.tidemark.transport.TransportFactory;
import io.tidemark.transport.local.LocalLane;
import io.tidemark.transport.local.LocalMessage;
import io.tidemark.transport.local.LocalTransport;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Applications that embed brokers 1 and 2. Each has an in-process client that starts and dies with its broker. */
final class EmbeddedHosts {
    private static final int HOSTS = 2;

    private final SimCluster cluster;
    private final Map<Integer, SimClient> clients = new TreeMap<>();
    private boolean enabled;
    private boolean sending = true;

    EmbeddedHosts(SimCluster cluster) {
        this.cluster = cluster;
    }

    void enable() {
        enabled = true;
        cluster.brokers().forEach(this::onStarted);
    }

    Collection<SimClient> clients() {
        return clients.values();
    }

    void stopSending() {
        sending = false;
        clients().forEach(SimClient::stopSending);
    }

    void onStarted(SimBroker broker) {
        SimBroker.BrokerProcess host = broker.process();
        if (!enabled || host == null || broker.id > HOSTS) {
            return;
        }
        SimClient client = new SimClient(
                cluster,
                broker.machine,
                "client of " + host.name,
                broker.address(),
                process -> transports(process, broker, host),
                cluster.history());
        clients.put(broker.id, client);
        client.start();
        if (!sending) {
            client.stopSending();
        }
        client.work();
    }

    private TransportFactory transports(SimProcess client, SimBroker broker, SimBroker.BrokerProcess host) {
        List<HostLane> lanes = host.broker.lanes().stream()
                .map(lane -> new HostLane(lane.proxy(), host))
                .toList();
        return name -> new LocalTransport(
                cluster.network().factory(client).open(name), broker.machine.host, broker.port(), lanes);
    }

    void onStopped(SimBroker broker) {
        SimClient client = clients.remove(broker.id);
        if (client != null) {
            client.kill();
            client.releaseLeases();
        }
    }

    /** A lane that delivers nothing after its process has crashed. */
    private record HostLane(LocalLane lane, SimBroker.BrokerProcess host) implements LocalLane {
        @Override
        public boolean offer(LocalMessage request) {
            boolean hasBatch = request.frame().payloadLength() > 0;
            boolean accepted = lane.offer(request);
            if (hasBatch) {
                host.oracle()
                        .sometimes()
                        .reached(accepted ? "batch sent in process" : "embedded client met a full ring");
            }
            return accepted;
        }

        @Override
        public void wakeUp() {
            lane.wakeUp();
        }

        @Override
        public boolean isClosed() {
            return host.isDead() || lane.isClosed();
        }
    }
}
