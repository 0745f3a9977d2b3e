package io.tidemark.tools.soak;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/** The soak's embedded ZooKeeper, whose members run in the brokers. No proxy is in front of them. Thread-safe. */
final class EmbeddedMembers implements SoakService {
    private static final int PORTS_PER_MEMBER = 3;

    private final Network network;
    private final List<String> addresses = new CopyOnWriteArrayList<>();

    /** The new address of a member that is being replaced. */
    private final Map<Integer, String> pending = new ConcurrentHashMap<>();

    EmbeddedMembers(Network network) {
        this.network = network;
        SoakCluster.IDS.forEach(id -> addresses.add(newAddress()));
    }

    private String newAddress() {
        return "127.0.0.1:" + network.newPorts(PORTS_PER_MEMBER);
    }

    @Override
    public String uri() {
        return uri("zk", addresses);
    }

    @Override
    public String configuredUri(int broker) {
        if (broker == SoakCluster.SPARE) {
            return uri();
        }
        List<String> listed = new ArrayList<>(addresses);
        listed.set(broker - 1, pending.getOrDefault(broker, listed.get(broker - 1)));
        return uri("zk+embedded", listed);
    }

    private static String uri(String scheme, List<String> listed) {
        return listed.stream().collect(Collectors.joining(",", scheme + "://", "/tidemark"));
    }

    /** Gives a member other ports in the URI of its own broker. */
    void readdress(int id) {
        pending.put(id, newAddress());
    }

    /** Makes one attempt to tell the ensemble that a member is at its new address, and then updates all URIs. */
    void replace(int id) {
        String address = pending.getOrDefault(id, addresses.get(id - 1));
        Coordinations.members(configuredUri(id), CoordinationConfig.defaults()).replace(id, id, address);
        addresses.set(id - 1, address);
        pending.remove(id);
    }
}
