package io.tidemark.sim;

import io.tidemark.client.NewTopic;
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
 * Sends random, overlapping admin requests: reassigns and alters the topic under load, and creates, alters and deletes
 * others. {@link AdminModel} checks the resulting state; the replies are not checked.
 */
final class AdminFaults implements FaultFamily {
    private static final List<String> OTHER_TOPICS = List.of("side", "other");
    /** One collides with the topic under load on a case-insensitive disk; the other has the maximum length. */
    private static final List<String> ODD_TOPICS =
            List.of(SimClient.TOPIC.toUpperCase(Locale.ROOT), "o".repeat(TopicCreation.NAME_LENGTH_MAX));

    private static final int PARTITIONS_MAX = 4;

    private final SimCluster cluster;
    private final List<String> topics;

    AdminFaults(SimCluster cluster) {
        this.cluster = cluster;
        this.topics = cluster.world().parameters().ignoresCase() ? ODD_TOPICS : OTHER_TOPICS;
    }

    /** Returns whether a topic exists whose name the brokers' disks cannot store. */
    static boolean hasRejectedTopic(SimCluster cluster) {
        return cluster.oracle().admin().exists(ODD_TOPICS.get(0));
    }

    /** Deletes a topic whose name the disks cannot store; returns false if there is none. */
    static boolean deleteRejectedTopic(SimCluster cluster) {
        if (!hasRejectedTopic(cluster)) {
            return false;
        }
        var unused = cluster.clients().get(0).client().deleteTopic(ODD_TOPICS.get(0));
        return true;
    }

    @Override
    public boolean inject(Fault fault, SimBroker broker) {
        SteppedClient client =
                cluster.clients().get(fault.number() % cluster.clientCount()).client();
        // Half of the requests target the topic under load.
        String topic = topics.get(fault.number() / 7 % topics.size());
        boolean exists = cluster.oracle().admin().exists(topic);
        String any = fault.number() % 2 == 0 && exists ? topic : SimClient.TOPIC;
        switch (fault.kind()) {
            case MOVE -> traceReply(client, client.reassign(any, partition(fault, any), target(fault)));
            case CANCEL_MOVES -> {
                traceReply(client, client.reassign(any, partition(fault, any), target(fault)));
                traceReply(client, client.cancelReassignments(any));
            }
            case ELECT_PREFERRED -> traceReply(client, client.electPreferred(any));
            case ALTER_TOPIC ->
                traceReply(
                        client,
                        client.alterTopic(any, Map.of("min.isr", Integer.toString(1 + fault.number() / 2 % 3))));
            case MAKE_TOPIC -> make(client, topic, fault);
            case DELETE_TOPIC -> {
                if (!exists) {
                    make(client, topic, fault);
                }
                traceReply(client, client.deleteTopic(topic));
                if (fault.number() % 3 != 0) {
                    make(client, topic, fault);
                }
            }
            default -> throw new IllegalArgumentException("not administration: kind=" + fault.kind());
        }
        return true;
    }

    private void make(SteppedClient client, String topic, Fault fault) {
        Parameters parameters = cluster.world().parameters();
        int partitions = 1 + fault.number() % PARTITIONS_MAX;
        if (cluster.oracle().admin().exists(topic)) {
            traceReply(
                    client,
                    client.addPartitions(
                            topic, Math.max(partitions, cluster.oracle().admin().partitions(topic) + 1)));
        } else if (fault.number() / 5 % 2 == 0) {
            // Without a replication factor, the topic must grow onto the brokers that are down.
            traceReply(
                    client,
                    client.createTopic(NewTopic.builder(topic)
                            .partitions(partitions)
                            .durability(parameters.durability())
                            .build()));
        } else {
            traceReply(
                    client,
                    client.createTopic(
                            topic,
                            partitions,
                            parameters.replicationFactor(),
                            parameters.minIsr(),
                            parameters.fsynced()));
        }
    }

    private int partition(Fault fault, String topic) {
        int partitions = topic.equals(SimClient.TOPIC)
                ? cluster.world().parameters().partitions()
                : cluster.oracle().admin().partitions(topic);
        return fault.number() / 3 % Math.max(1, partitions);
    }

    /** Returns a shuffled assignment whose size differs from the replication factor by at most one. */
    private List<Integer> target(Fault fault) {
        Parameters parameters = cluster.world().parameters();
        List<Integer> ids = new ArrayList<>();
        for (int id = 1; id <= parameters.brokers(); id++) {
            ids.add(id);
        }
        Collections.shuffle(ids, new Random(fault.number() * 31L + fault.atNs()));
        int count =
                parameters.replicationFactor() + (fault.number() % 5 == 0 ? 1 : 0) - (fault.number() % 7 == 0 ? 1 : 0);
        return List.copyOf(ids.subList(0, Math.min(Math.max(count, parameters.minIsr()), parameters.brokers())));
    }

    /** Adds the reply to the trace, so that the determinism check covers it. */
    private <T> void traceReply(SteppedClient client, CompletableFuture<T> reply) {
        cluster.oracle().admin().onRequest(client, reply);
        var unused = reply.whenComplete((value, failure) -> {
            if (failure != null) {
                cluster.world().trace().line("ADMIN rejected: " + failure.getMessage());
            } else if (value instanceof AdminReply admin) {
                cluster.world().trace().line("ADMIN " + admin.code() + " " + admin.results());
            }
        });
    }
}
