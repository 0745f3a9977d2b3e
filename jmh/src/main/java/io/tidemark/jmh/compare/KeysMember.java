package io.tidemark.jmh.compare;

import io.confluent.parallelconsumer.ParallelConsumerOptions;
import io.confluent.parallelconsumer.ParallelStreamProcessor;
import io.tidemark.client.Client;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.coordination.fixture.Processes;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** A process of {@link KeysComparison} that handles a topic's keys concurrently. It closes when its input ends. */
public final class KeysMember {
    /** A value starts with the record's number. The handler never returns for this one. */
    static final int STUCK = -1;

    private static final int WORKERS = 48;
    private static final Duration WORK = Duration.ofMillis(10);
    private static final Duration SESSION = Duration.ofSeconds(3);

    /** What calls the handler. */
    enum Engine {
        TIDEMARK,
        PEER,
        TUNED_PEER
    }

    private final String address;
    private final String topic;
    private final String group;
    private final HandledRecords handled;

    private KeysMember(String address, String topic, String group, HandledRecords handled) {
        this.address = address;
        this.topic = topic;
        this.group = group;
        this.handled = handled;
    }

    /** The arguments are the engine, the broker's address, the topic, the group and the file with the counts. */
    public static void main(String[] arguments) throws Exception {
        Engine engine = Engine.valueOf(arguments[0]);
        var member =
                new KeysMember(arguments[1], arguments[2], arguments[3], new HandledRecords(Path.of(arguments[4])));
        AutoCloseable running =
                engine == Engine.TIDEMARK ? member.listen() : Peer.start(member, engine == Engine.TUNED_PEER);
        try (running) {
            Processes.awaitParentExit(System.in);
        } finally {
            // A stuck handler would keep the process alive.
            Runtime.getRuntime().halt(0);
        }
    }

    private void handle(byte[] value) {
        int record = ByteBuffer.wrap(value).getInt();
        long endNs = System.nanoTime() + WORK.toNanos();
        while (record == STUCK || System.nanoTime() < endNs) {
            LockSupport.parkNanos(record == STUCK ? Long.MAX_VALUE : endNs - System.nanoTime());
        }
        handled.add(record);
    }

    private AutoCloseable listen() {
        return Client.connect(address)
                .listen(Topic.of(topic, ValueCodec.of(bytes -> bytes, bytes -> bytes)), group)
                .orderedByKey()
                .workers(WORKERS)
                .consumer(config -> config.sessionTimeout(SESSION).heartbeatInterval(SESSION.dividedBy(6)))
                .start(message -> handle(Objects.requireNonNull(message.value())));
    }

    /** Confluent's Parallel Consumer, which only its own processes have on their class path. */
    private static final class Peer {
        static AutoCloseable start(KeysMember member, boolean isTuned) {
            Map<String, Object> config = Map.ofEntries(
                    Map.entry("bootstrap.servers", member.address),
                    Map.entry("group.id", member.group),
                    Map.entry("enable.auto.commit", false),
                    Map.entry("auto.offset.reset", "earliest"),
                    Map.entry("session.timeout.ms", (int) SESSION.toMillis()),
                    Map.entry("heartbeat.interval.ms", (int) SESSION.toMillis() / 6));
            var options = ParallelConsumerOptions.<byte[], byte[]>builder()
                    .ordering(ParallelConsumerOptions.ProcessingOrder.KEY)
                    .maxConcurrency(WORKERS)
                    .consumer(new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer()));
            if (isTuned) {
                options.commitInterval(Duration.ofMillis(100)).messageBufferSize(20_000);
            }
            var processor = ParallelStreamProcessor.createEosStreamProcessor(options.build());
            processor.subscribe(List.of(member.topic));
            processor.poll(context -> member.handle(context.value()));
            return processor;
        }
    }
}
