package io.tidemark.sim;

import io.tidemark.client.internal.SteppedClient;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.Entry;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Faults of a large or badly run cluster: throttling, many partitions and manual edits to the store. */
final class StoreFaults implements FaultFamily {
    /** The prefix of keys that belong to another application. */
    static final String FOREIGN_KEYS = "/notes/";

    private static final String HERD = "herd";
    private static final int HERD_PARTITIONS = 40;

    private final SimCluster cluster;
    private final Nemesis nemesis;

    StoreFaults(SimCluster cluster, Nemesis nemesis) {
        this.cluster = cluster;
        this.nemesis = nemesis;
    }

    @Override
    public boolean inject(Fault fault, SimBroker broker) {
        switch (fault.kind()) {
            case THROTTLE_CALLS -> {
                SimBroker.BrokerProcess process = broker.process();
                if (process == null || process.isPaused()) {
                    return false;
                }
                int calls = 1 + fault.number() % 40;
                for (SimCoordination client : process.links.to(cluster.stores())) {
                    for (int i = 0; i < calls; i++) {
                        client.inject((faults, inner) -> faults.failNext(
                                inner, new ConnectionLostException("injected: too many calls at once")));
                    }
                }
                nemesis.reached("coordination requests throttled");
            }
            case HERD -> {
                if (cluster.oracle().admin().exists(HERD)) {
                    return false;
                }
                Parameters parameters = cluster.world().parameters();
                SteppedClient client = cluster.clients()
                        .get(fault.number() % cluster.clientCount())
                        .client();
                var unused = client.createTopic(
                        HERD,
                        HERD_PARTITIONS,
                        parameters.replicationFactor(),
                        parameters.minIsr(),
                        parameters.fsynced());
                nemesis.reached("many partitions");
            }
            default -> {
                // A move does not copy what is written by hand during its freeze.
                if (cluster.store().state() != SimStore.State.OPEN) {
                    return false;
                }
                try (Coordination person = cluster.store().connect("a person", cluster.oracle()::failLater)) {
                    edit(person, fault.number());
                }
                nemesis.reached("store edited by hand");
            }
        }
        return true;
    }

    private static void edit(Coordination person, int number) {
        switch (number % 6) {
            case 0 -> write(person, "/brokers/topics/" + SimClient.TOPIC + "/read-me", "ask before you delete this");
            case 1 -> write(person, "/admin/reassign_partitions", "{\"partitions\":[{\"topic\":");
            case 2 -> write(person, "/admin/preferred_replica_election", "t-0, please");
            case 3 -> write(person, "/admin/delete_topics/nobody-has-this", "");
            case 4 -> write(person, FOREIGN_KEYS + number, "not ours");
            default -> delete(person, "/controller");
        }
    }

    private static void write(Coordination person, String path, String text) {
        Key key = Key.of(path);
        byte[] value = text.getBytes(StandardCharsets.UTF_8);
        Optional<Entry> present = read(person, key);
        Txn.Builder txn = Txn.builder();
        present.ifPresentOrElse(entry -> txn.update(key, value, entry.version()), () -> txn.create(key, value));
        var unused = person.commit(txn.build());
    }

    private static void delete(Coordination person, String path) {
        Key key = Key.of(path);
        read(person, key).ifPresent(entry -> {
            var unused =
                    person.commit(Txn.builder().delete(key, entry.version()).build());
        });
    }

    /** The in-memory store replies synchronously. */
    private static Optional<Entry> read(Coordination person, Key key) {
        return person.get(key, ReadMode.LINEARIZABLE).toCompletableFuture().join();
    }
}
