package io.tidemark.kafkatests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.Producer;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.tools.system.ChildProcess;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Kafka Streams with {@code exactly_once_v2} while its process, its coordinator and leaders are killed. */
@Tag("slow")
@Tag("long")
class ExactlyOnceStreamsIT extends BrokerProcessesCase {
    private static final int ROUNDS = Boolean.getBoolean("tidemark.long") ? 12 : 2;
    private static final int WORDS = 7;

    private final Map<String, Integer> counts = new HashMap<>();
    private int sent;
    private int counted;

    @Test
    void everyRecordIsCountedOnce() {
        try (Client client = startCluster()) {
            client.admin().createTopic("words", 3, 3);
            client.admin().createTopic("counts", 3, 3);
            Producer words = client.producer();
            Consumer results = client.consumer(ConsumerConfig.builder()
                    .isolationLevel(IsolationLevel.READ_COMMITTED)
                    .build());
            results.assign("counts");
            results.seekToBeginning();
            ChildProcess application = startApplication();
            for (int round = 0; round < ROUNDS; round++) {
                int wanted = sent + 50;
                await("progress and an open transaction", () -> {
                    send(words);
                    read(results);
                    return counted >= wanted
                            && client.admin().listTransactions().stream()
                                    .anyMatch(each -> each.state().equals("Ongoing"));
                });
                if (round % 3 == 1) {
                    application.kill();
                    assertTrue(application.awaitEnd(Clients.WAIT));
                    application = startApplication();
                } else {
                    int victim = round % 3 == 0
                            ? client.admin().listTransactions().get(0).coordinator()
                            : client.admin()
                                    .describeTopic("counts")
                                    .partitions()
                                    .get(0)
                                    .leader();
                    kill(victim);
                    send(words);
                    startBrokers(victim);
                    awaitInSync(client);
                }
            }
            send(words);
            await("every count", () -> read(results) >= sent);
            assertEquals(sent, counted);
        }
    }

    private void send(Producer producer) {
        for (int i = 0; i < 10; i++) {
            producer.send("words", null, ("word" + sent++ % WORDS).getBytes(UTF_8))
                    .join();
        }
    }

    /** Each record raises the count of its word by one. */
    private int read(Consumer results) {
        for (ConsumedRecord record : results.poll(Duration.ZERO)) {
            String word = new String(record.key(), UTF_8);
            assertEquals(counts.merge(word, 1, Integer::sum).toString(), new String(record.value(), UTF_8), word);
            counted++;
        }
        return counted;
    }

    private ChildProcess startApplication() {
        return start("streams-" + sent, Application.class, addresses(3) + " @state");
    }

    /** Takes the brokers and a state directory. */
    public static final class Application {
        private Application() {}

        public static void main(String[] arguments) {
            Processes.watchParent(System.in, () -> Runtime.getRuntime().halt(0));
            StreamsBuilder builder = new StreamsBuilder();
            builder.<String, String>stream("words")
                    .groupBy((key, word) -> word)
                    .count(Materialized.as(Stores.inMemoryKeyValueStore("counts")))
                    .toStream()
                    .mapValues(Object::toString)
                    .to("counts");
            Properties properties = Clients.properties(
                    arguments[0],
                    "application.id=count",
                    "processing.guarantee=exactly_once_v2",
                    "state.dir=" + arguments[1],
                    "statestore.cache.max.bytes=0",
                    "replication.factor=3",
                    "main.consumer.group.instance.id=counter",
                    "default.key.serde=" + Serdes.StringSerde.class.getName(),
                    "default.value.serde=" + Serdes.StringSerde.class.getName());
            new KafkaStreams(builder.build(), properties).start();
        }
    }
}
