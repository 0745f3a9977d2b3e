package io.tidemark.examples;

import io.tidemark.client.Client;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** A queue of jobs shared by three listeners in a consumer group. Each job is processed at least once. */
public final class WorkQueue {
    static final Topic<String> TOPIC = Topic.of("jobs", ValueCodec.utf8());
    static final String GROUP = "workers";
    static final int JOBS = 600;
    private static final int WORKERS = 3;
    private static final int PARTITIONS = 6;

    private final ExampleCluster cluster;
    private final Set<String> done = ConcurrentHashMap.newKeySet();

    WorkQueue(ExampleCluster cluster) {
        this.cluster = cluster;
    }

    public static void main(String[] args) throws Exception {
        try (var cluster = new ExampleCluster()) {
            var queue = new WorkQueue(cluster);
            queue.run().forEach(jobs -> System.out.println("a worker processed " + jobs.size() + " jobs"));
            System.out.println(queue.done.size() + " of " + JOBS + " jobs are done");
        }
    }

    /** Returns the jobs that each worker processed. */
    List<List<String>> run() {
        List<List<String>> processed = new ArrayList<>();
        try (Client client = cluster.connect();
                Producer producer = client.producer()) {
            client.admin().createTopic(TOPIC.name(), PARTITIONS, 3);
            // In production, each of these would be a process of its own.
            for (int i = 0; i < WORKERS; i++) {
                List<String> mine = new CopyOnWriteArrayList<>();
                processed.add(mine);
                client.listen(TOPIC, GROUP).start(message -> {
                    // A job can arrive twice, so its effect must be idempotent.
                    String job = Objects.requireNonNull(message.value());
                    mine.add(job);
                    done.add(job);
                });
            }
            // Otherwise the first worker could finish these short jobs alone.
            await(() -> client.listeners().stream()
                    .allMatch(status -> status.partitions().size() == PARTITIONS / WORKERS));
            for (int job = 0; job < JOBS; job++) {
                if (job == JOBS / 2) {
                    cluster.crash(client.admin().describeConsumerGroup(GROUP).coordinator());
                }
                producer.send(TOPIC, "job-" + job, "job-" + job).join();
            }
            await(() -> committed(client) == JOBS);
        }
        return processed;
    }

    private static long committed(Client client) {
        return client.admin().listConsumerGroupOffsets(GROUP).values().stream()
                .mapToLong(OffsetAndMetadata::offset)
                .sum();
    }

    private static void await(BooleanSupplier condition) {
        long startNs = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - startNs > TimeUnit.MINUTES.toNanos(2)) {
                throw new IllegalStateException("the workers did not make progress");
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
        }
    }
}
