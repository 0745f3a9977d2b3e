package io.tidemark.kafka;

import static io.tidemark.kafka.RecordRequests.consumer;
import static io.tidemark.kafka.RecordRequests.createTopic;
import static io.tidemark.kafka.RecordRequests.poll;
import static io.tidemark.kafka.RecordRequests.producer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.tidemark.broker.Broker;
import io.tidemark.client.NewTopic;
import io.tidemark.log.thread.Runner;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ListenerErrorTest {
    private static final String TOPIC = "events";
    private static final long SEED = Long.getLong("tidemark.errors.seed", 1);

    private final Error error = new StackOverflowError("injected");

    /** The first broker's listener throws in the step that takes this to 0, and twice in its handler. */
    private final AtomicInteger steps = new AtomicInteger(Integer.MAX_VALUE);

    private final class Group extends ThreadGroup implements Runner.Probe {
        private int handlerErrors = 2;

        Group() {
            super("injected-error");
        }

        @Override
        public void beforeStep(String runnerName) {
            if (runnerName.equals("tidemark-1-kafka") && steps.decrementAndGet() == 0) {
                throw error;
            }
        }

        @Override
        public void beforeCleanup(String runnerName) {
            if (runnerName.equals("tidemark-1-kafka") && handlerErrors-- > 0) {
                throw new OutOfMemoryError("injected");
            }
        }
    }

    @Test
    @Tag("slow")
    void shouldFailTheBrokerAndLetItsClientsContinueElsewhere(@TempDir Path root) throws Exception {
        System.out.println("replay with -Dtidemark.errors.seed=" + SEED);
        FutureTask<KafkaFixture> start = new FutureTask<>(() -> KafkaFixture.start(root, 3));
        new Thread(new Group(), start).start();
        try (KafkaFixture cluster = start.get()) {
            createTopic(cluster, NewTopic.builder(TOPIC).assignment(List.of(List.of(1, 2, 3))));
            Broker leader = cluster.broker(1);
            try (var producer = producer(cluster);
                    var consumer = consumer(cluster, TOPIC, 1)) {
                List<Future<RecordMetadata>> sends = new ArrayList<>();
                producer.send(new ProducerRecord<>(TOPIC, "first")).get();

                steps.set(1 + new SplittableRandom(SEED).nextInt(20));
                KafkaFixture.await("the failure", () -> {
                    sends.add(producer.send(new ProducerRecord<>(TOPIC, "during")));
                    return !leader.state().isRunning();
                });
                sends.add(producer.send(new ProducerRecord<>(TOPIC, "last")));

                assertSame(error, leader.state().cause().orElseThrow());
                for (int i = 0; i < sends.size(); i++) {
                    assertEquals(i + 1, sends.get(i).get().offset());
                }
                assertEquals(
                        "last",
                        poll(consumer, sends.size() + 1).get(sends.size()).value());
            }
        }
    }
}
