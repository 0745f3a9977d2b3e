package io.tidemark.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.ConsumerRebalanceListener;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordsLostException;
import io.tidemark.client.UnknownTopicException;
import io.tidemark.client.WakeupException;
import io.tidemark.log.TopicPartition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Random consumer calls and cluster events on real brokers. Every record must be delivered, unless an error says that
 * it was not. The seed fixes the calls and events, but not their timing relative to fetches.
 */
@Timeout(600)
@Tag("slow")
class ConsumerModelTest {
    private static final int STEPS = 150;
    private static final List<Integer> REPLICAS = List.of(2, 3);
    private static final List<OffsetReset> POLICIES =
            List.of(OffsetReset.DEFAULT, OffsetReset.LATEST, OffsetReset.EARLIEST);

    /** Thrown by a handler in place of processing a record. */
    private static final class HandlerError extends Error {
        private static final long serialVersionUID = 1L;
    }

    @TempDir
    Path root;

    private Cluster cluster;
    private Client client;

    @Test
    void shouldDeliverEveryRecordOrReportThatItWasNot() {
        long first = Long.getLong("tidemark.seed", 1);
        try (Cluster started = new Cluster(root)) {
            cluster = started;
            cluster.controller(config -> config.withLeaderElectionWaitTime(Duration.ofMillis(50)));
            List.of(1, 2, 3).forEach(this::startBroker);
            for (long seed = first;
                    seed < first + Integer.getInteger("tidemark.seeds", Boolean.getBoolean("tidemark.long") ? 6 : 2);
                    seed++) {
                System.out.println("ConsumerModelTest: -Dtidemark.seed=" + seed);
                // With room for two small replies, many are discarded or evicted.
                ClientConfig config = ClientConfig.builder()
                        .prefetchBytes(seed % 2 == 0 ? 2048 : 4 << 20)
                        .build();
                try (Client connected = Client.connect(cluster.addresses(), config)) {
                    client = connected;
                    Run run = new Run(seed);
                    try {
                        run.run();
                    } catch (RuntimeException | AssertionError e) {
                        throw new AssertionError("seed=" + seed + ", " + e.getMessage() + ", steps=" + run.steps, e);
                    }
                }
            }
        }
    }

    private void startBroker(int id) {
        cluster.start(id, config -> config.minIsr(1));
    }

    /** One topic and one group. */
    private final class Run {
        private final ConsumerModel model = new ConsumerModel();
        private final List<String> steps = new ArrayList<>();
        /** For each partition, the ids by offset of the records that the application may seek to or commit. */
        private final Map<Integer, TreeMap<Long, Long>> remembered = new HashMap<>();

        private final long seed;
        private final Random random;
        private final String topic;
        private final OffsetReset policy;
        private final boolean subscribes;
        private final boolean compacted;
        private final ConsumerConfig config;
        private Consumer consumer;
        private boolean recreated;
        private boolean elected;
        private long firstIdOfTopic;

        Run(long seed) {
            this.seed = seed;
            random = new Random(new SplittableRandom(seed).nextLong());
            topic = "t" + seed;
            policy = POLICIES.get(Math.floorMod(seed, POLICIES.size()));
            subscribes = policy == OffsetReset.LATEST || random.nextBoolean();
            compacted = random.nextBoolean();
            config = ConsumerConfig.builder()
                    .groupId(topic)
                    .autoOffsetReset(policy)
                    .enableAutoCommit(random.nextBoolean())
                    .autoCommitInterval(Duration.ofMillis(10))
                    .maxPollRecords(1 + random.nextInt(20))
                    .fetchMaxWait(Duration.ofMillis(50))
                    .heartbeatInterval(Duration.ofMillis(10))
                    .sessionTimeout(Duration.ofMinutes(10))
                    .build();
        }

        void run() {
            model.addPartition();
            create();
            produce(0, 5);
            if (policy == OffsetReset.LATEST) {
                model.excuseAll();
            }
            open();
            consumer.position(name(0));
            run("add partition", name(1), this::addPartition);
            catchUp();
            int electionAt = random.nextInt(STEPS);
            for (int i = 0; i < STEPS; i++) {
                if (i == electionAt) {
                    // Once in each run, because it is slow.
                    TopicPartition name = name(random.nextInt(model.partitions()));
                    run("unclean election", name, () -> electUnclean(name));
                }
                step(random.nextInt(98), name(random.nextInt(model.partitions())), random.nextInt(1 << 20));
            }
            catchUp();
            consumer.close();
            client.admin().deleteTopic(topic);
        }

        /** Draws nothing at random itself, so that timing cannot change the later steps. */
        private void step(int kind, TopicPartition name, int choice) {
            if (kind < 20) {
                run("produce", name, () -> produce(name.partition(), 1 + choice % 12));
            } else if (kind < 45) {
                run("poll", name, () -> poll(consumer, choice));
            } else if (kind < 80) {
                if (consumer.assignment().contains(name)) {
                    call(kind - 45, name, choice);
                }
            } else if (kind < 86) {
                run("restart", name, () -> restart(choice));
            } else if (kind < 89) {
                run("rebalance", name, this::rebalance);
            } else if (kind < 92) {
                run("add partition", name, this::addPartition);
            } else if (kind < 95) {
                run("delete records", name, () -> deleteRecords(name, choice));
            } else {
                run("recreate", name, () -> recreate(name, choice));
            }
        }

        private void call(int kind, TopicPartition name, int choice) {
            if (kind < 8) {
                run("seek", name, () -> seek(name, choice));
            } else if (kind < 16) {
                run("commit offset", name, () -> commitOffset(name, choice));
            } else if (kind < 21) {
                run("commit", name, consumer::commit);
            } else if (kind < 24) {
                run("rewind", name, () -> rewind(name, choice));
            } else if (kind < 27) {
                run("pause", name, () -> consumer.pause(List.of(name)));
            } else if (kind < 31) {
                run("resume", name, () -> consumer.resume(consumer.paused()));
            } else {
                run("catch up", name, this::catchUp);
            }
        }

        private void run(String what, TopicPartition name, Runnable action) {
            steps.add(what + " " + name.partition());
            action.run();
        }

        private TopicPartition name(int partition) {
            return new TopicPartition(topic, partition);
        }

        private void create() {
            client.admin()
                    .createTopic(NewTopic.builder(topic)
                            .assignment(Collections.nCopies(model.partitions(), REPLICAS))
                            .minIsr(1)
                            .setting("cleanup.policy", compacted ? "compact,delete" : "delete")
                            .setting("segment.bytes", compacted ? "1024" : "1048576")
                            .setting("min.cleanable.dirty.ratio", "0")
                            .build());
        }

        private void produce(int partition, int count) {
            try (Producer producer = client.producer()) {
                List<CompletableFuture<?>> sends = new ArrayList<>();
                for (int i = 0; i < count; i++) {
                    long id = model.append(partition);
                    boolean sharesKey = compacted && id % 3 == 0;
                    if (sharesKey) {
                        model.supersede(id);
                    }
                    byte[] value = Long.toString(id).getBytes(UTF_8);
                    sends.add(producer.send(topic, partition, sharesKey ? new byte[300] : value, value));
                    if (compacted) {
                        // A batch must fit into a segment.
                        producer.flush();
                    }
                }
                sends.forEach(CompletableFuture::join);
            }
        }

        private void open() {
            remembered.clear();
            recreated = false;
            consumer = client.consumer(config);
            if (subscribes) {
                consumer.subscribe(topic);
                pollUntil("an assignment", () -> consumer.assignment().size() == model.partitions());
            } else {
                consumer.assign(topic);
            }
        }

        private void pollUntil(String what, BooleanSupplier condition) {
            Cluster.await(what, () -> {
                poll(consumer, 0);
                return condition.getAsBoolean();
            });
        }

        private void catchUp() {
            // Refreshes the metadata, for which a member would otherwise wait for seconds.
            consumer.committed(List.of(name(model.partitions() - 1)));
            pollUntil("the delivery of all records", () -> {
                consumer.resume(consumer.paused());
                return model.isSettled();
            });
        }

        private void poll(Consumer polled, int choice) {
            try {
                if (choice % 3 == 0) {
                    polled.poll(Duration.ofMillis(2))
                            .forEach(record -> process(polled, record.partition(), record.offset(), record.value()));
                    return;
                }
                int[] untilFailure = {choice / 3 % 8};
                polled.poll(Duration.ofMillis(2), record -> {
                    if (untilFailure[0]-- == 0) {
                        if (choice % 3 == 1) {
                            throw new HandlerError();
                        }
                        polled.wakeup();
                    }
                    process(polled, record.partition(), record.offset(), record.value());
                });
                if (untilFailure[0] < 0) {
                    // Takes the wakeup, which would otherwise end a later call.
                    poll(polled, 0);
                }
            } catch (HandlerError | WakeupException | UnknownTopicException expected) {
                steps.add(expected.getClass().getSimpleName());
            } catch (RecordsLostException lost) {
                steps.add(lost.getMessage());
                assertTrue(elected, "a loss was reported without an unclean election");
                remembered.remove(lost.partition());
                polled.seek(name(lost.partition()), lost.fromOffset());
            } catch (OffsetOutOfRangeException outside) {
                steps.add(outside.getMessage());
                model.excuseDeleted(outside.partition());
                remembered.remove(outside.partition());
                polled.seekToBeginning(List.of(name(outside.partition())));
                polled.position(name(outside.partition()));
            }
        }

        private void process(Consumer polled, int partition, long offset, byte[] value) {
            long id = Long.parseLong(new String(value, UTF_8));
            assertFalse(polled.paused().contains(name(partition)), "a paused partition delivered a record");
            model.onDelivered(partition, (int) offset, id);
            TreeMap<Long, Long> known = remembered.computeIfAbsent(partition, key -> new TreeMap<>());
            // Ids grow with the offset, so smaller ones at later offsets belong to a log that was replaced.
            known.tailMap(offset).values().removeIf(other -> other < id);
            if (!known.isEmpty() && known.firstEntry().getValue() < firstIdOfTopic && id >= firstIdOfTopic) {
                known.clear();
            }
            known.put(offset, id);
        }

        /** Returns the offset after one of the records that were processed, usually a recent one. */
        private OptionalLong processedOffset(TopicPartition name, int choice) {
            List<Long> offsets = new ArrayList<>(
                    remembered.getOrDefault(name.partition(), new TreeMap<>()).descendingKeySet());
            return offsets.isEmpty() || !consumer.assignment().contains(name)
                    ? OptionalLong.empty()
                    : OptionalLong.of(
                            1 + offsets.get(choice % (choice % 4 == 0 ? offsets.size() : Math.min(3, offsets.size()))));
        }

        private void seek(TopicPartition name, int choice) {
            processedOffset(name, choice).ifPresent(offset -> consumer.seek(name, offset));
        }

        private void commitOffset(TopicPartition name, int choice) {
            processedOffset(name, choice)
                    .ifPresent(offset -> consumer.commit(Map.of(name, new OffsetAndMetadata(offset))));
        }

        private void rewind(TopicPartition name, int choice) {
            remembered.remove(name.partition());
            consumer.seekToBeginning(List.of(name));
            if (!config.enableAutoCommit() || choice % 2 == 0) {
                consumer.commit();
            }
            consumer.close();
            model.rewind(name.partition());
            open();
        }

        private void restart(int choice) {
            Map<TopicPartition, OffsetAndMetadata> stored = new HashMap<>();
            if (choice % 3 == 0 && !recreated) {
                consumer.assignment().stream()
                        .filter(name -> remembered.containsKey(name.partition()))
                        .forEach(name -> stored.put(name, consumer.positionWithEpoch(name)));
            }
            if (choice % 2 == 0) {
                consumer.close();
            } else {
                consumer.closeWithoutCommit();
            }
            open();
            stored.forEach((name, position) -> {
                remembered.remove(name.partition());
                consumer.seek(name, position);
            });
        }

        /** A second member joins and leaves. */
        private void rebalance() {
            if (!subscribes) {
                return;
            }
            boolean[] joined = {false};
            try (Consumer second = client.consumer(config)) {
                second.subscribe(List.of(topic), new ConsumerRebalanceListener() {
                    @Override
                    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                        joined[0] = true;
                    }
                });
                pollUntil("the second member", () -> {
                    poll(second, 0);
                    return joined[0];
                });
            }
            remembered.clear();
        }

        private void addPartition() {
            if (model.partitions() < 4 && !compacted) {
                model.addPartition();
                client.admin().addPartitionsAllowingReordering(topic, model.partitions(), List.of(REPLICAS));
                produce(model.partitions() - 1, 4);
                if (!subscribes) {
                    consumer.assign(topic);
                }
            }
        }

        private void deleteRecords(TopicPartition name, int choice) {
            // LATEST then skips to the end, with a warning.
            if (policy == OffsetReset.LATEST) {
                return;
            }
            boolean mustReport = policy == OffsetReset.DEFAULT
                    && !elected
                    && consumer.committed(List.of(name)).containsKey(name);
            int offset = choice % (model.end(name.partition()) + 1);
            client.admin().deleteRecords(topic, name.partition(), offset);
            model.deleteBefore(name.partition(), offset);
            if (!mustReport) {
                model.excuseDeleted(name.partition());
            }
        }

        private void recreate(TopicPartition name, int choice) {
            if (choice % 2 == 0) {
                catchUp();
            }
            client.admin().deleteTopic(topic);
            create();
            recreated = true;
            firstIdOfTopic = model.nextId();
            for (int partition = 0; partition < model.partitions(); partition++) {
                int end = model.end(partition);
                model.truncate(partition, 0);
                produce(partition, Math.min(40, end + 1));
            }
            retry(name, choice);
            if (choice % 2 == 0) {
                catchUp();
            }
        }

        /** Broker 3 takes over without the records that the consumer has just read from broker 2. */
        private void electUnclean(TopicPartition name) {
            awaitIsr(2);
            cluster.close(3);
            awaitIsr(1);
            int kept = model.end(name.partition());
            produce(name.partition(), 6);
            catchUp();
            commitOffset(name, 1);
            elected = true;
            cluster.abort(2);
            startBroker(3);
            cluster.expireSession(2);
            Cluster.await("the election", () -> {
                client.admin().electUnclean(topic);
                return cluster.states(topic).values().stream()
                        .allMatch(state -> state.leader().broker() == 3);
            });
            model.truncate(name.partition(), kept);
            produce(name.partition(), 9);
            startBroker(2);
            awaitIsr(2);
            retry(name, Math.floorMod(seed, 2));
        }

        /** Acts on an offset from before an event, as an application does that has not polled since. */
        private void retry(TopicPartition name, int choice) {
            if (choice % 3 == 0) {
                seek(name, 1);
            } else if (choice % 3 == 1) {
                commitOffset(name, 1);
                restart(1);
            }
        }

        private void awaitIsr(int size) {
            Cluster.await(
                    "an ISR of " + size,
                    () -> cluster.states(topic).values().stream()
                            .allMatch(state -> state.isr().size() == size));
        }
    }
}
