package io.tidemark.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.Client;
import io.tidemark.client.CommitFailedException;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.Producer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** A queue of jobs shared by three workers in a consumer group. Each job is processed at least once. */
public final class WorkQueue {
    static final String TOPIC = "jobs";
    static final String GROUP = "workers";
    static final int JOBS = 600;
    private static final int WORKERS = 3;

    private final ExampleCluster cluster;
    private final CountDownLatch joined = new CountDownLatch(WORKERS);
    private final Set<String> done = ConcurrentHashMap.newKeySet();

    WorkQueue(ExampleCluster cluster) {
        this.cluster = cluster;
    }

    public static void main(String[] args) throws Exception {
        try (var cluster = new ExampleCluster()) {
            var queue = new WorkQueue(cluster);
            queue.run();
            System.out.println(queue.done.size() + " of " + JOBS + " jobs are done");
        }
    }

    /** Returns the jobs that each worker processed. */
    List<List<String>> run() throws Exception {
        try (Client client = cluster.connect()) {
            client.admin().createTopic(TOPIC, 6, 3);
        }
        try (Client client = cluster.connect();
                Producer producer = client.producer();
                var workers = new Parallel<>(WORKERS, this::work)) {
            // Otherwise the first worker could finish these short jobs alone.
            if (!joined.await(1, TimeUnit.MINUTES)) {
                throw new IllegalStateException("the workers did not join their group");
            }
            for (int job = 0; job < JOBS; job++) {
                if (job == JOBS / 2) {
                    cluster.crash(client.admin().describeConsumerGroup(GROUP).coordinator());
                }
                byte[] name = ("job-" + job).getBytes(UTF_8);
                producer.send(TOPIC, name, name).join();
            }
            return workers.results();
        }
    }

    private List<String> work() {
        List<String> processed = new ArrayList<>();
        var config = ConsumerConfig.builder().groupId(GROUP).maxPollRecords(10).build();
        try (Client client = cluster.connect();
                Consumer consumer = client.consumer(config)) {
            consumer.subscribe(TOPIC);
            boolean hasJoined = false;
            while (done.size() < JOBS && !Thread.currentThread().isInterrupted()) {
                for (ConsumedRecord record : consumer.poll(Duration.ofMillis(100))) {
                    // A job can arrive twice, so its effect must be idempotent.
                    String job = new String(record.value(), UTF_8);
                    done.add(job);
                    processed.add(job);
                }
                try {
                    // Commit after processing, so that a crash repeats jobs and never skips one.
                    consumer.commit();
                } catch (CommitFailedException e) {
                    System.out.println("the uncommitted jobs will be repeated: " + e.getMessage());
                }
                if (!hasJoined && !consumer.assignment().isEmpty()) {
                    hasJoined = true;
                    joined.countDown();
                }
            }
        }
        System.out.println("a worker processed " + processed.size() + " jobs");
        return processed;
    }
}
