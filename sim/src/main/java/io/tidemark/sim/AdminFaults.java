package io.tidemark.sim;

import io.tidemark.client.internal.SteppedClient;
import io.tidemark.controller.TopicCreation;
import io.tidemark.wire.AdminReply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * Administration at random, while everything else goes on: the loaded topic is moved and configured, others are made,
 * changed, deleted and made again. Nobody waits for an answer before the next wish; what an answer says is not judged,
 * what the store and the brokers hold is ({@link AdminModel}).
 */
final class AdminFaults implements FaultFamily {
    private static final List<String> OTHER_TOPICS = List.of("side", "other");
    /** One is taken for the loaded topic by a disk that ignores case; the other is as long as a name may be. */
    private static final List<String> ODD_TOPICS =
            List.of(SimClient.TOPIC.toUpperCase(Locale.ROOT), "o".repeat(TopicCreation.NAME_LENGTH_MAX));

    private static final int PARTITIONS_MAX = 4;

    private final SimCluster cluster;
    private final List<String> topics;

    AdminFaults(SimCluster cluster) {
        this.cluster = cluster;
        this.topics = cluster.world().knobs().ignoresCase() ? ODD_TOPICS : OTHER_TOPICS;
    }

    /** Whether there is a topic that no broker has a place for, because of its name. */
    static boolean hasRejectedTopic(SimCluster cluster) {
        return cluster.oracle().admin().lives(ODD_TOPICS.get(0));
    }

    /** An operator deletes a topic that no broker has a place for; false if there is none. */
    static boolean deleteRejectedTopic(SimCluster cluster) {
        if (!hasRejectedTopic(cluster)) {
            return false;
        }
        var unused = cluster.clients().get(0).client().deleteTopic(ODD_TOPICS.get(0));
        return true;
    }

    @Override
    public boolean strike(Fault fault, SimBroker broker) {
        SteppedClient client =
                cluster.clients().get(fault.number() % cluster.clientCount()).client();
        // Half of the wishes are for the topic that is loaded.
        String topic = topics.get(fault.number() / 7 % topics.size());
        boolean lives = cluster.oracle().admin().lives(topic);
        String any = fault.number() % 2 == 0 && lives ? topic : SimClient.TOPIC;
        switch (fault.kind()) {
            case MOVE -> hear(client, client.reassign(any, partition(fault, any), target(fault)));
            case CANCEL_MOVES -> {
                hear(client, client.reassign(any, partition(fault, any), target(fault)));
                hear(client, client.cancelReassignments(any));
            }
            case ELECT_PREFERRED -> hear(client, client.electPreferred(any));
            case ALTER_TOPIC ->
                hear(client, client.alterTopic(any, Map.of("min.isr", Integer.toString(1 + fault.number() / 2 % 3))));
            case MAKE_TOPIC -> make(client, topic, fault);
            case DELETE_TOPIC -> {
                if (!lives) {
                    make(client, topic, fault);
                }
                hear(client, client.deleteTopic(topic));
                if (fault.number() % 3 != 0) {
                    make(client, topic, fault);
                }
            }
            default -> throw new IllegalArgumentException("not administration: kind=" + fault.kind());
        }
        return true;
    }

    private void make(SteppedClient client, String topic, Fault fault) {
        Knobs knobs = cluster.world().knobs();
        int partitions = 1 + fault.number() % PARTITIONS_MAX;
        if (cluster.oracle().admin().lives(topic)) {
            hear(
                    client,
                    client.addPartitions(
                            topic, Math.max(partitions, cluster.oracle().admin().partitions(topic) + 1)));
        } else {
            hear(
                    client,
                    client.createTopic(topic, partitions, knobs.replicationFactor(), knobs.minIsr(), knobs.fsynced()));
        }
    }

    private int partition(Fault fault, String topic) {
        int partitions = topic.equals(SimClient.TOPIC)
                ? cluster.world().knobs().partitions()
                : cluster.oracle().admin().partitions(topic);
        return fault.number() / 3 % Math.max(1, partitions);
    }

    /** Brokers in an order of their own; as many as before, or one more or less. */
    private List<Integer> target(Fault fault) {
        Knobs knobs = cluster.world().knobs();
        List<Integer> ids = new ArrayList<>();
        for (int id = 1; id <= knobs.brokers(); id++) {
            ids.add(id);
        }
        Collections.shuffle(ids, new Random(fault.number() * 31L + fault.atNs()));
        int count = knobs.replicationFactor() + (fault.number() % 5 == 0 ? 1 : 0) - (fault.number() % 7 == 0 ? 1 : 0);
        return List.copyOf(ids.subList(0, Math.min(Math.max(count, knobs.minIsr()), knobs.brokers())));
    }

    /** The answer is part of the trace, so that two runs of one seed must give the same one. */
    private <T> void hear(SteppedClient client, CompletableFuture<T> answer) {
        cluster.oracle().admin().wished(client, answer);
        var unused = answer.whenComplete((value, failure) -> {
            if (failure != null) {
                cluster.world().trace().line("ADMIN refused: " + failure.getMessage());
            } else if (value instanceof AdminReply reply) {
                cluster.world().trace().line("ADMIN " + reply.code() + " " + reply.results());
            }
        });
    }
}
