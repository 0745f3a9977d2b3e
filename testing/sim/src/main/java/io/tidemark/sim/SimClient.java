package io.tidemark.sim;

import io.tidemark.client.Acks;
import io.tidemark.client.AppendCondition;
import io.tidemark.client.BackPressureException;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.DeliveryTimeoutException;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.NotEnoughReplicasException;
import io.tidemark.client.OffsetMismatchException;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.PartitionDescription;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ReadFrom;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.RecordsLostException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.SteppedClient;
import io.tidemark.log.Compression;
import io.tidemark.transport.TransportFactory;
import io.tidemark.wire.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A client process: producers that send numbered records, and a consumer that reads every partition. */
final class SimClient extends SimProcess {
    static final String TOPIC = "t";
    private static final int PENDING_MAX = 300;
    /** The consumer's poll interval. */
    private static final long READ_NS = 20_000_000L;

    private static final long SLOW_READ_NS = 1_500_000_000L;
    private static final int ACKS_ENOUGH = 550;

    /** Receives the client's acknowledgements and reads. */
    interface Listener {
        void onAcknowledged(History.Sent record);

        void onRead(SimClient client, int partition, long offset, long id);
    }

    private final SimCluster cluster;
    private final SteppedClient client;
    private final SimAgent agent;
    private final History history;
    private final String topic;
    private final Listener listener;
    private final List<OneProducer> producers = new ArrayList<>();
    private final Map<Integer, Long> positions = new HashMap<>();
    private final Map<Integer, Integer> leaderEpochs = new HashMap<>();
    /** By partition, the first lost offset that the consumer has read but not yet been notified of. */
    private final Map<Integer, Long> unreportedLosses = new HashMap<>();

    private long slowUntilNs;
    private @Nullable Consumer consumer;
    private final Set<History.Sent> pending = new LinkedHashSet<>();
    private boolean sends = true;
    private final long sendPauseNs;

    private record OneProducer(int number, Producer producer, boolean waitsForAll, boolean idempotent) {}

    SimClient(
            SimCluster cluster,
            SimMachine machine,
            String name,
            String bootstrap,
            Function<SimProcess, TransportFactory> transports,
            History history) {
        super(cluster.world(), machine, name);
        this.cluster = cluster;
        this.history = history;
        this.topic = history.topic;
        this.listener = cluster.oracle().clients();
        client = new SteppedClient(
                bootstrap,
                ClientConfig.builder()
                        .prefetchBytes(64 << 20)
                        .connectTimeout(Duration.ofSeconds(2))
                        .requestTimeout(Duration.ofSeconds(5))
                        .build(),
                transports.apply(this),
                world.nanoClock(machine),
                world.epochClock(machine));
        agent = add(client.agent(), client::park);
        sendPauseNs = world.parameters().sendPauseNs();
    }

    void start() {
        agent.start();
        followTopic();
    }

    /** Starts producing and consuming as soon as the topic is known. */
    void work() {
        if (!knowsTopic()) {
            run(50_000_000L, this::work);
            return;
        }
        int number = cluster.nextProducer();
        addProducer(number, Acks.ALL, true);
        if (number % 2 == 0) {
            addProducer(cluster.nextProducer(), Acks.LEADER, false);
        } else {
            addProducer(cluster.nextProducer(), Acks.ALL, false);
        }
        startReading();

        sendLater();
    }

    /** Opens an acks ALL producer, an acks LEADER producer and a consumer, as soon as the topic is known. */
    void open() {
        if (!knowsTopic()) {
            run(50_000_000L, this::open);
            return;
        }
        addProducer(cluster.nextProducer(), Acks.ALL, true);
        addProducer(cluster.nextProducer(), Acks.LEADER, false);
        startReading();
    }

    History.Sent send(boolean waitsForAll) {
        return send(producers.get(waitsForAll ? 0 : 1), 0);
    }

    /** Sends one record with acks ALL. */
    History.Sent sendTo(int partition) {
        return send(producers.get(0), partition);
    }

    boolean isWorking() {
        return consumer != null;
    }

    /** Kills the process. The outcomes of its pending sends stay unknown. */
    void kill() {
        die();
        cluster.network().processDied(this);
        pending.forEach(record -> history.end(record, History.Outcome.UNKNOWN, -1));
        pending.clear();
    }

    /** Unmaps the segments that a killed embedded client was reading, as the operating system would. */
    void releaseLeases() {
        agent.stop();
    }

    private void followTopic() {
        if (!knowsTopic()) {
            client.follow(topic);
            run(200_000_000L, this::followTopic);
        }
    }

    SteppedClient client() {
        return client;
    }

    boolean knowsTopic() {
        return client.partitions(topic) != null;
    }

    /** The number must be unique in the cluster. */
    private void addProducer(int number, Acks acks, boolean idempotent) {
        Parameters parameters = world.parameters();
        Producer producer = client.producer(ProducerConfig.builder()
                .acks(acks)
                .idempotent(idempotent)
                .compression(number % 8 == 3 ? Compression.GZIP : Compression.NONE)
                .linger(Duration.ofMillis(parameters.lingerMs()))
                .batchBytes(parameters.valueBytesMax() > 1000 ? 7168 : 1024)
                .bufferBytes(256 * 1024)
                .blockTimeout(Duration.ZERO)
                .deliveryTimeout(Duration.ofMillis(parameters.deliveryMs()))
                .build());
        producers.add(new OneProducer(number, producer, acks == Acks.ALL, idempotent && acks == Acks.ALL));
    }

    private void startReading() {
        ConsumerConfig.Builder config = ConsumerConfig.builder();
        if (!cluster.clientRack.isEmpty()) {
            // A committed read has a second limit, which would hide a follower that serves too much.
            config.isolationLevel(IsolationLevel.READ_UNCOMMITTED);
            config.readFrom(ReadFrom.NEAREST).clientRack(cluster.clientRack);
        }
        Consumer opened = client.consumer(config.build());
        opened.assign(topic);
        opened.seekToBeginning();
        consumer = opened;
        readLater();
    }

    Consumer consumer() {
        return Objects.requireNonNull(consumer, "the client is not open");
    }

    void readSlowly(long forNs) {
        slowUntilNs = world.scheduler().nowNs() + forNs;
    }

    private void readLater() {
        run(world.scheduler().nowNs() < slowUntilNs ? SLOW_READ_NS : READ_NS, () -> {
            read();
            readLater();
        });
    }

    private void read() {
        Consumer current = consumer;
        if (current == null) {
            return;
        }
        if (isModelled()) {
            checkView();
        }
        try {
            for (ConsumedRecord record : current.poll(Duration.ZERO)) {
                onRecord(record);
            }
        } catch (RecordsLostException lost) {
            onLossReported(lost);
        } catch (OffsetOutOfRangeException outOfRange) {
            onOutOfRange(outOfRange);
        } catch (TidemarkException failure) {
            // The store may lack a new topic until the broker that knows it returns (R41).
            if (failure.reason() == ErrorCode.UNKNOWN_TOPIC && !topic.equals(TOPIC)) {
                seek(0, positionOf(0));
                return;
            }
            // Bit rot is reported to the consumer until the replica is repaired.
            // An embedded client also shares its broker's links, which a fault can corrupt.
            boolean injected = cluster.oracle().hasRot() || cluster.network().wasCorruptedTowards(machine.host);
            if (failure.reason() != ErrorCode.CORRUPT_BATCH || !injected) {
                throw new SimViolation("I-11", "a consumer failed: " + failure.getMessage(), failure);
            }
        }
    }

    /** Returns whether the oracle knows the committed records. Otherwise only {@link History#takeLoss} checks them. */
    private boolean isModelled() {
        return topic.equals(TOPIC) && !cluster.oracle().repairs().isSplit();
    }

    /** Checks that the client's leader epochs never decrease or exceed the stored ones (C-07). */
    private void checkView() {
        List<PartitionDescription> known = client.partitions(topic);
        for (PartitionDescription partition : known == null ? List.<PartitionDescription>of() : known) {
            SeenRecord record = cluster.oracle().model(partition.partition()).record;
            Integer before = leaderEpochs.put(partition.partition(), partition.leaderEpoch());
            boolean wentBack = before != null && before > partition.leaderEpoch();
            if (wentBack || record == null || partition.leaderEpoch() > record.leaderEpoch()) {
                throw new SimViolation(
                        "C-07",
                        name + " received leaderEpoch=" + partition.leaderEpoch() + " after " + before + ": partition="
                                + partition.partition() + ", record=" + record);
            }
        }
    }

    /** Seeks to an earlier offset. Returns false if nothing was read, or if the run is lossy. */
    boolean seekBack(int partition, long chance) {
        long position = positionOf(partition);
        if (consumer == null || position == 0 || world.parameters().lossy()) {
            return false;
        }
        seek(partition, chance % position);
        return true;
    }

    /** A consumer that has read lost records must be notified before it continues (I-17). */
    void onLost(int partition, long fromOffset) {
        if (positionOf(partition) > fromOffset) {
            unreportedLosses.merge(partition, fromOffset, Math::min);
        }
    }

    /** Reads the log again, as {@code OffsetReset.EARLIEST} does. {@link RollbackTopic} checks the reason later. */
    private void onOutOfRange(OffsetOutOfRangeException outOfRange) {
        if (!cluster.oracle().repairs().hasSecondHistory()) {
            throw new SimViolation("I-11", "a consumer is out of range: " + outOfRange.getMessage(), outOfRange);
        }
        history.onLossReported(name, outOfRange.partition(), outOfRange.logStartOffset());
        seek(outOfRange.partition(), outOfRange.logStartOffset());
    }

    private void onLossReported(RecordsLostException lost) {
        history.onLossReported(name, lost.partition(), lost.fromOffset());
        if (!isModelled()) {
            seek(lost.partition(), lost.fromOffset());
            return;
        }
        if (lost.fromOffset() == positionOf(lost.partition())
                && cluster.oracle().model(lost.partition()).isSalvaged(lost.fromOffset(), lost.toOffset())) {
            seek(lost.partition(), lost.toOffset());
            return;
        }
        Long from = unreportedLosses.remove(lost.partition());
        if (from == null || lost.fromOffset() > from) {
            throw new SimViolation("I-17", name + " was notified of the wrong loss: expectedFrom=" + from, lost);
        }
        cluster.oracle().sometimes().reached("consumer notified of lost records");
        seek(lost.partition(), lost.fromOffset());
    }

    private void seek(int partition, long offset) {
        positions.put(partition, offset);
        consumer().seek(topic, partition, offset);
    }

    private void onRecord(ConsumedRecord record) {
        int partition = record.partition();
        long offset = record.offset();
        long expected = positions.getOrDefault(partition, 0L);
        if (offset != expected) {
            throw new SimViolation(
                    "I-11",
                    "a consumer read an unexpected offset: partition=" + partition + ", expected=" + expected
                            + ", offset=" + offset);
        }
        positions.put(partition, offset + 1);
        byte[] value = record.value();
        if (value == null) {
            throw new SimViolation("I-11", "a record has no value: offset=" + offset);
        }
        long id = History.idOf(value);
        history.onDelivered(name, id, offset, record.leaderEpoch());
        if (isModelled()) {
            checkRead(partition, offset, id);
        }
        world.trace().mix(offset * 31 + id);
    }

    private void checkRead(int partition, long offset, long id) {
        listener.onRead(this, partition, offset, id);
        PartitionModel model = cluster.oracle().model(partition);
        if (model.idAt(offset) == id) {
            history.onRead(partition, offset, id);
            if (unreportedLosses.containsKey(partition) && hasOnlyRegainedRecords(model)) {
                unreportedLosses.remove(partition);
            }
            if (unreportedLosses.containsKey(partition) && offset >= unreportedLosses.get(partition)) {
                throw new SimViolation(
                        "I-17",
                        name + " was not notified of lost records: offset=" + offset + ", lostFrom="
                                + unreportedLosses.get(partition) + ", partition=" + partition);
            }
        }
    }

    /**
     * A repair (R39) or a second unclean election can bring lost records back. A consumer that was not told until then
     * has lost nothing.
     */
    private boolean hasOnlyRegainedRecords(PartitionModel model) {
        return history.deliveries(name, model.partition)
                .allMatch(read -> model.idAt(read.offset()) == read.record().id);
    }

    long positionOf(int partition) {
        return positions.getOrDefault(partition, 0L);
    }

    void stopSending() {
        sends = false;
    }

    private void sendLater() {
        if (sends) {
            // Slow down after enough acknowledgements, to keep the run short.
            int calm = history.acks() > ACKS_ENOUGH ? 40 : 1;
            run(world.random().nextLong(2 * sendPauseNs * calm) + 1, () -> {
                if (sends) {
                    burst();
                    sendLater();
                }
            });
        }
    }

    private void burst() {
        int count = world.random().nextInt(20) == 0 ? 30 : 1 + world.random().nextInt(3);
        for (int i = 0; i < count && history.pending() < PENDING_MAX * cluster.clientCount(); i++) {
            OneProducer by = producers.get(world.random().nextInt(producers.size()));
            send(by, world.random().nextInt(world.parameters().partitions()));
        }
    }

    private History.Sent send(OneProducer by, int partition) {
        int length = Long.BYTES + world.random().nextInt(world.parameters().valueBytesMax());
        History.Sent record = history.send(by.number, partition, by.waitsForAll, by.idempotent);
        pending.add(record);
        byte[] value = History.value(record.id, length);
        try {
            by.producer.send(
                    topic,
                    partition,
                    History.key(record.id),
                    value,
                    (position, failure) -> onOutcome(record, position, failure));
            // PL-04: the caller may reuse its array after send returns.
            Arrays.fill(value, (byte) -1);
        } catch (BackPressureException full) {
            pending.remove(record);
            history.end(record, History.Outcome.REJECTED, -1);
        }
        return record;
    }

    History.Sent appendIf(Producer producer, int number, int partition, AppendCondition condition) {
        History.Sent record = history.send(number, partition, true, true);
        record.condition = condition;
        pending.add(record);
        ProducerRecord content =
                new ProducerRecord(topic, History.key(record.id), History.value(record.id, Long.BYTES));
        var unused = producer.appendIf(topic, partition, condition, List.of(content))
                .whenComplete((position, failure) ->
                        // An election that loses the winner can restore an attempt of the loser.
                        onOutcome(
                                record,
                                position,
                                world.parameters().lossy() && failure instanceof OffsetMismatchException lost
                                        ? lost.withUnknownOutcome()
                                        : failure));
        return record;
    }

    boolean isSending() {
        return sends;
    }

    private void onOutcome(History.Sent record, @Nullable RecordPosition position, @Nullable Throwable failure) {
        if (isDead()) {
            return;
        }
        world.trace().mix(record.id);
        pending.remove(record);
        if (failure == null) {
            long offset = position == null ? -1 : position.offset();
            history.end(record, History.Outcome.OK, offset);
            try {
                if (isModelled()) {
                    listener.onAcknowledged(record);
                }
            } catch (SimViolation violation) {
                // The client survives exceptions from callbacks, so report the violation separately.
                cluster.oracle().failLater(violation);
            }
        } else {
            boolean isRejected = isRejection(failure);
            history.end(record, isRejected ? History.Outcome.REJECTED : History.Outcome.UNKNOWN, -1);
            if (!isRejected
                    || failure instanceof NotEnoughReplicasException
                    || failure instanceof DeliveryTimeoutException) {
                cluster.oracle()
                        .sometimes()
                        .reached(isRejected ? "record rejected below min ISR" : "outcome unknown to a producer");
            }
            world.trace().mix(String.valueOf(failure.getMessage()));
        }
    }

    /** Returns whether the failure guarantees that the record will never be stored. */
    private static boolean isRejection(Throwable failure) {
        return failure instanceof TidemarkException known && !known.outcomeUnknown();
    }
}
