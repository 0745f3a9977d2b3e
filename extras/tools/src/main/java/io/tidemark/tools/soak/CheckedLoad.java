package io.tidemark.tools.soak;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.sim.ClientHistory;
import io.tidemark.tools.cluster.Server;
import io.tidemark.tools.system.Machine;
import io.tidemark.tools.system.Worker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Produces at a steady rate to one topic of each durability, consumes both, and records the history. The history
 * numbers the partitions of both topics consecutively.
 */
final class CheckedLoad implements AutoCloseable {
    static final List<String> TOPICS = List.of("replicated", "fsynced");
    private static final int PARTITIONS_PER_TOPIC = 3;
    private static final int PARTITIONS = TOPICS.size() * PARTITIONS_PER_TOPIC;
    private static final Duration TICK = Duration.ofMillis(50);

    private final Client client;
    private final List<Producer> producers;
    private final List<Consumer> consumers;
    private final ClientHistory history = new ClientHistory();
    private final AckGaps gaps = new AckGaps(PARTITIONS, Machine.nanoTime());
    private final Worker sender = Worker.named("soak-producer");
    private final Worker reader = Worker.named("soak-consumer");
    private final List<Worker.Task<?>> tasks = new CopyOnWriteArrayList<>();
    private final Object sendLock = new Object();
    private volatile boolean isStopped;

    /** A deliberate error, to show that the checks detect it. */
    enum Plant {
        LOSS,
        DUPLICATE,
        REORDERING
    }

    /** Creates the topics. The producers and consumers end with the client. */
    CheckedLoad(Client client, int replicationFactor) {
        this.client = client;
        for (String topic : TOPICS) {
            client.admin()
                    .createTopic(NewTopic.builder(topic)
                            .partitions(PARTITIONS_PER_TOPIC)
                            .replicationFactor(replicationFactor)
                            .durability(NewTopic.Durability.valueOf(topic.toUpperCase(Locale.ROOT)))
                            .ifNotExists()
                            .build());
        }
        ProducerConfig config =
                ProducerConfig.builder().linger(Duration.ofMillis(5)).build();
        producers = List.of(client.producer(config), client.producer(config));
        consumers = openConsumers();
    }

    private List<Consumer> openConsumers() {
        List<Consumer> opened = new ArrayList<>();
        for (String topic : TOPICS) {
            Consumer consumer = client.consumer();
            consumer.assign(topic);
            consumer.seekToBeginning();
            opened.add(consumer);
        }
        return opened;
    }

    /** Must be called before {@link #start}. */
    void plant(Plant plant) {
        long id = history.onSend(0, 0);
        switch (plant) {
            case LOSS -> history.onAcknowledged(id, -1);
            case DUPLICATE -> {
                send(0, 0, id);
                producers
                        .get(0)
                        .send(TOPICS.get(0), 0, null, ClientHistory.value(id))
                        .join();
            }
            case REORDERING -> {
                send(0, 0, history.onSend(0, 0));
                send(0, 0, id);
            }
        }
    }

    void start(int recordsPerSecond) {
        tasks.add(sender.run(() -> produce(recordsPerSecond)));
        tasks.add(reader.run(() -> {
            while (!isStopped) {
                poll(consumers);
            }
        }));
    }

    private void produce(int recordsPerSecond) {
        long sent = 0;
        for (long tick = 1; !isStopped; tick++) {
            int producer = (int) (tick % producers.size());
            for (; !isStopped && sent < tick * TICK.toMillis() * recordsPerSecond / 1_000; sent++) {
                int partition = (int) (sent % PARTITIONS);
                synchronized (sendLock) {
                    send(producer, partition, history.onSend(producer, partition));
                }
            }
            Machine.delay(TICK);
        }
    }

    /** Runs a step while no record is in flight. */
    <T> T whileIdle(Supplier<T> step) {
        synchronized (sendLock) {
            awaitSends();
            return step.get();
        }
    }

    private void awaitSends() {
        Machine.await("all sends to complete", Server.TIMEOUT, () -> history.pending() == 0, this::progress);
    }

    private void send(int producer, int partition, long id) {
        String topic = TOPICS.get(partition / PARTITIONS_PER_TOPIC);
        byte[] value = ClientHistory.value(id);
        try {
            producers.get(producer).send(topic, partition % PARTITIONS_PER_TOPIC, null, value, (position, failure) -> {
                if (failure == null) {
                    gaps.onAck(partition, Machine.nanoTime());
                    history.onAcknowledged(id, Objects.requireNonNull(position).offset());
                } else {
                    history.onFailed(id, failure.outcomeUnknown());
                }
            });
        } catch (TidemarkException e) {
            history.onFailed(id, e.outcomeUnknown());
        }
    }

    private void poll(List<Consumer> from) {
        for (int topic = 0; topic < from.size(); topic++) {
            for (ConsumedRecord record : from.get(topic).poll(TICK)) {
                history.onRead(topic * PARTITIONS_PER_TOPIC + record.partition(), record.offset(), record.value());
            }
        }
    }

    AckGaps gaps() {
        return gaps;
    }

    String progress() {
        return "sent=" + history.sent() + " acknowledged=" + history.acknowledged() + " inFlight=" + history.pending();
    }

    /** Rethrows the failure of the producing or consuming thread. */
    void requireNoFailure() {
        tasks.stream().filter(Worker.Task::isDone).forEach(task -> task.await(Duration.ZERO));
    }

    /** Stops the load, lets the consumers catch up, reads everything again and checks the history. */
    ClientHistory.Findings finish() {
        isStopped = true;
        tasks.forEach(task -> task.await(Server.TIMEOUT));
        awaitSends();
        List<Consumer> second = openConsumers();
        second.forEach(Consumer::seekToEnd);
        long[] ends = positions(second);
        readTo(ends, consumers, "the consumers that ran during the faults");
        history.beginReadBack();
        second.forEach(Consumer::seekToBeginning);
        readTo(ends, second, "the second read");
        return history.finish();
    }

    private void readTo(long[] ends, List<Consumer> from, String what) {
        Machine.await(
                what,
                Server.TIMEOUT,
                () -> {
                    poll(from);
                    long[] positions = positions(from);
                    return IntStream.range(0, PARTITIONS).allMatch(i -> positions[i] >= ends[i]);
                },
                () -> "positions=" + Arrays.toString(positions(from)) + ", ends=" + Arrays.toString(ends));
        from.forEach(Consumer::close);
    }

    private static long[] positions(List<Consumer> of) {
        long[] positions = new long[PARTITIONS];
        for (int i = 0; i < PARTITIONS; i++) {
            int topic = i / PARTITIONS_PER_TOPIC;
            positions[i] = of.get(topic).position(TOPICS.get(topic), i % PARTITIONS_PER_TOPIC);
        }
        return positions;
    }

    @Override
    public void close() {
        isStopped = true;
        try {
            sender.close();
        } finally {
            reader.close();
        }
    }
}
