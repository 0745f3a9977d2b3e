package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.Listener;
import io.tidemark.client.NewTopic;
import io.tidemark.client.OffsetReset;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordsLostException;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.Topic;
import io.tidemark.client.ValueCodec;
import io.tidemark.log.format.LostBatch;
import io.tidemark.wire.ErrorCode;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Corrupt segments on real brokers. {@code -Dtidemark.long=true} tries every kind in every situation. */
final class CorruptReplicaTest {
    private static final boolean ALL = Boolean.getBoolean("tidemark.long");
    private static final int PER_SEGMENT = 4;
    private static final int RECORDS = 3 * PER_SEGMENT + 2;
    private static final int VALUE_BYTES = 250_000;
    /** The second batch of the second segment. */
    private static final int BAD = 5;

    private static final Duration NEVER = Duration.ZERO;
    private static final Duration OFTEN = Duration.ofMillis(200);

    @TempDir
    Path root;

    private Cluster cluster;
    private final List<Long> read = new ArrayList<>();

    enum Change {
        PAYLOAD(1000, 1),
        LENGTH(11, 1),
        HUGE_LENGTH(8, 0x40),
        MAGIC(16, 4),
        RAISED_OFFSET(7, 2),
        FAR_OFFSET(3, 1),
        LOWERED_OFFSET(7, 4),
        EPOCH(15, 2),
        CUT(0, 0),
        EMPTIED(0, 0),
        REMOVED(0, 0);

        final int position;
        final int mask;

        Change(int position, int mask) {
            this.position = position;
            this.mask = mask;
        }
    }

    /** A mapped file stays readable when it is removed, and the consumer does not depend on an epoch. */
    static Stream<Change> unreadable() {
        return ALL
                ? Arrays.stream(Change.values()).filter(change -> change.mask != 0 && change != Change.EPOCH)
                : Stream.of(Change.RAISED_OFFSET, Change.LOWERED_OFFSET, Change.MAGIC);
    }

    @BeforeEach
    void open() {
        cluster = new Cluster(root);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    void shouldRepairAFollowerThatTheScrubberFindsCorrupt(Change change) throws IOException {
        fill(2, OFTEN);
        corrupt(2, BAD, change);

        awaitRepair(2, 2);
        assertTrue(counter(2, "log.bytes.scrubbed") > 0);
        assertEquals(0, counter(1, "log.corruptions"));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    void shouldRepairALeaderThatAConsumerReadsFrom(Change change) throws IOException {
        fill(2, change.mask == 0 || change == Change.EPOCH ? OFTEN : NEVER);
        corrupt(1, BAD, change);

        readFrom(0, Client.connect(cluster.addresses()));

        assertEquals(offsets(0, RECORDS), read);
        awaitRepair(1, 2);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    void shouldRepairALeaderThatAFollowerFetchesFrom(Change change) throws IOException {
        fill(3, change == Change.REMOVED ? OFTEN : NEVER);
        cluster.close(3);
        Files.move(cluster.directory(3).resolve("t-0"), root.resolve("moved"));
        corrupt(1, BAD, change);
        cluster.start(3);

        awaitRepair(1, 3);
        assertSameRecords(3);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    void shouldRepairALogThatWasCorruptedWhileItsBrokerWasDown(Change change) throws IOException {
        fill(2, NEVER);
        cluster.close(2);
        corrupt(2, BAD, change);
        start(2, OFTEN);

        awaitRepair(2, 2);
    }

    @ParameterizedTest
    @MethodSource("unreadable")
    @Tag("slow")
    void shouldKeepServingTheOnlyCopy(Change change) throws IOException {
        fill(1, NEVER);
        corrupt(1, BAD, change);

        for (int from : new int[] {0, BAD}) {
            for (Client client : List.of(cluster.broker(1).client(), Client.connect(cluster.addresses()))) {
                TidemarkException failure = assertThrows(TidemarkException.class, () -> readFrom(from, client));
                assertEquals(ErrorCode.CORRUPT_BATCH, failure.reason());
                assertEquals(offsets(from, from + read.size()), read);
                assertTrue(from + read.size() <= BAD, read::toString);
            }
        }

        readFrom(2 * PER_SEGMENT, Client.connect(cluster.addresses()));
        assertEquals(offsets(2 * PER_SEGMENT, RECORDS), read);
        assertEquals(RECORDS, send(RECORDS));
        assertEquals(1, counter(1, "log.corruptions"));
        assertEquals(List.of(), quarantined(1));
    }

    @Test
    @Tag("slow")
    void shouldRepairTheActiveSegmentRightAfterARestart() throws IOException {
        fill(2, NEVER);
        cluster.close(2);
        corrupt(2, RECORDS - 2, Change.PAYLOAD);
        cluster.start(2);

        awaitRepair(2, 2);
    }

    // Broker 2 finds the corruption while the partition has no leader, and is then its only replica.
    @Test
    @Tag("slow")
    void shouldKeepACorruptReplicaThatHasNoLeader() throws IOException {
        fill(3, NEVER);
        cluster.close(2);
        Cluster.await("two are in sync", () -> cluster.state("t", 0).isr().size() == 2);
        cluster.close(3);
        cluster.close(1);
        corrupt(2, RECORDS - 2, Change.PAYLOAD);
        cluster.start(2);
        Cluster.await("the corruption is counted", () -> counter(2, "log.corruptions") > 0);
        try (Client client = Client.connect(cluster.addresses())) {
            client.admin().electUnclean("t");
        }

        Cluster.await("it leads", () -> cluster.state("t", 0).leader().broker() == 2);
        assertEquals(1, counter(2, "log.corruptions"));
        assertEquals(List.of(), quarantined(2));
    }

    @Test
    void shouldReportAWrongOffsetInTheLastBatch() throws IOException {
        fill(1, NEVER);
        corrupt(1, RECORDS - 1, Change.FAR_OFFSET);

        TidemarkException failure =
                assertThrows(TidemarkException.class, () -> readFrom(RECORDS - 1, Client.connect(cluster.addresses())));

        assertEquals(ErrorCode.CORRUPT_BATCH, failure.reason());
    }

    @Test
    @Tag("slow")
    void shouldRepairTheLastInSyncReplicaWhenAnotherReturns() throws IOException {
        fill(2, NEVER);
        cluster.close(2);
        Cluster.await("one is in sync", () -> cluster.state("t", 0).isr().size() == 1);
        corrupt(1, BAD, Change.PAYLOAD);
        assertThrows(TidemarkException.class, () -> readFrom(BAD, Client.connect(cluster.addresses())));
        assertEquals(List.of(), quarantined(1));

        cluster.start(2);

        awaitRepair(1, 2);
    }

    // Follows the steps of the operations guide.
    @Test
    @Tag("long")
    void shouldKeepEveryRecordWhenReplicasAreCorruptAtDifferentOffsets() throws IOException {
        int later = BAD + PER_SEGMENT;
        fill(2, NEVER);
        corrupt(1, BAD, Change.MAGIC);
        corrupt(2, later, Change.MAGIC);
        try (Client client = Client.connect(cluster.addresses());
                Consumer consumer = client.consumer()) {
            consumer.assign("t", 0);
            Cluster.await("both are found corrupt", () -> {
                pollWhileRepairable(consumer);
                return counter(2, "log.corruptions") > 0 && !quarantined(1).isEmpty();
            });
        }
        assertEquals(List.of(), quarantined(2));

        cluster.close(2);
        Path segment = segment(2, later);
        Files.copy(quarantined(1).get(0).resolve(segment.getFileName()), segment, StandardCopyOption.REPLACE_EXISTING);
        cluster.start(2);

        Cluster.await("both are in sync", () -> cluster.state("t", 0).isr().size() == 2);
        readFrom(0, Client.connect(cluster.addresses()));
        assertEquals(offsets(0, RECORDS), read);
    }

    @Test
    @Tag("long")
    void shouldKeepACorruptLeaderWhoseFollowerIsDownButStillInSync() throws IOException {
        fill(2, OFTEN);
        cluster.abort(2);
        corrupt(1, BAD, Change.PAYLOAD);
        Cluster.await("the corruption is found", () -> counter(1, "log.corruptions") > 0);
        cluster.expireSession(2);
        assertEquals(List.of(), quarantined(1));

        start(2, OFTEN);

        awaitRepair(1, 2);
    }

    @Test
    @Tag("slow")
    void shouldReplicateAndReportALostRange() throws IOException {
        fill(2, NEVER);
        cluster.close(2);
        cluster.close(1);
        Files.move(cluster.directory(2).resolve("t-0"), root.resolve("moved"));
        Path segment = segment(1, BAD);
        Files.write(segment, LostBatch.encode(PER_SEGMENT, 2 * PER_SEGMENT, 0));
        // Without these, the log is recovered from its segments.
        try (Stream<Path> files = Files.walk(cluster.directory(1))) {
            for (Path file : files.toList()) {
                if (file.toString().matches(".*(0004\\.(index|timeindex|summary)|clean.*)")) {
                    Files.delete(file);
                }
            }
        }
        cluster.startAll(2);
        Cluster.await("both are in sync", () -> cluster.state("t", 0).isr().size() == 2);
        cluster.close(1);
        List<Long> intact = new ArrayList<>(offsets(0, PER_SEGMENT));
        intact.addAll(offsets(2 * PER_SEGMENT, RECORDS));

        try (Client client = Client.connect(cluster.addresses())) {
            for (boolean seeksToEnd : new boolean[] {true, false}) {
                try (Consumer consumer = client.consumer()) {
                    read.clear();
                    consumer.assign("t", 0);
                    RecordsLostException lost = assertThrows(RecordsLostException.class, () -> readToEnd(consumer));
                    assertEquals(offsets(0, PER_SEGMENT), read);
                    assertEquals(PER_SEGMENT, lost.fromOffset());
                    assertEquals(2 * PER_SEGMENT, lost.toOffset());
                    consumer.seek("t", 0, seeksToEnd ? lost.toOffset() : lost.fromOffset());
                    readToEnd(consumer);
                    assertEquals(intact, read);
                }
            }
            read.clear();
            try (Consumer consumer = client.consumer(ConsumerConfig.builder()
                    .autoOffsetReset(OffsetReset.EARLIEST)
                    .build())) {
                consumer.assign("t", 0);
                readToEnd(consumer);
            }
            assertEquals(intact, read);

            // A listener has not read these records, so it stops although it continues after other losses.
            Listener listener =
                    client.listen(Topic.of("t", ValueCodec.utf8()), "g").start(message -> {});
            assertTrue(assertInstanceOf(
                            RecordsLostException.class,
                            ListenerCase.awaitStuck(listener).error())
                    .isSalvaged());
            Cluster.await("the earlier records", () -> listener.status().handled() == PER_SEGMENT);
        }
    }

    private void start(int broker, Duration scrubInterval) {
        cluster.start(broker, config -> config.scrubInterval(scrubInterval));
    }

    /** Broker 1 leads. */
    private void fill(int replicas, Duration scrubInterval) {
        List<Integer> brokers = List.of(1, 2, 3).subList(0, replicas);
        brokers.forEach(broker -> start(broker, scrubInterval));
        try (Client client = Client.connect(cluster.addresses());
                Producer producer = client.producer()) {
            client.admin()
                    .createTopic(
                            NewTopic.builder("t").assignment(List.of(brokers)).build());
            cluster.awaitSettled("t");
            for (int i = 0; i < RECORDS; i++) {
                producer.send("t", 0, null, value(i)).join();
            }
        }
    }

    private long send(int number) {
        try (Client client = Client.connect(cluster.addresses());
                Producer producer = client.producer()) {
            return producer.send("t", 0, null, value(number)).join().offset();
        }
    }

    private static byte[] value(long offset) {
        byte[] value = new byte[VALUE_BYTES];
        Arrays.fill(value, (byte) offset);
        return value;
    }

    private static List<Long> offsets(long from, long to) {
        return LongStream.range(from, to).boxed().toList();
    }

    private Path segment(int broker, int offset) {
        return cluster.directory(broker).resolve(String.format("t-0/%020d.log", offset - offset % PER_SEGMENT));
    }

    private void corrupt(int broker, int offset, Change change) throws IOException {
        Path segment = segment(broker, offset);
        assertTrue(Files.exists(segment));
        if (change == Change.REMOVED) {
            Files.delete(segment);
            return;
        }
        try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.seek(Long.BYTES);
            long start = (12L + file.readInt()) * (offset % PER_SEGMENT);
            if (change.mask == 0) {
                file.setLength(change == Change.CUT ? start + 1000 : 0);
            } else {
                file.seek(start + change.position);
                int before = file.read();
                file.seek(start + change.position);
                file.write(before ^ change.mask);
            }
        }
    }

    private void readFrom(long offset, Client client) {
        read.clear();
        try (client;
                Consumer consumer = client.consumer()) {
            consumer.assign("t", 0);
            consumer.seek("t", 0, offset);
            readToEnd(consumer);
        }
    }

    private void readToEnd(Consumer consumer) {
        Cluster.await("the last record is read", () -> {
            for (ConsumedRecord record : pollWhileRepairable(consumer)) {
                assertArrayEquals(value(record.offset()), record.value());
                read.add(record.offset());
            }
            return read.contains(RECORDS - 1L);
        });
    }

    /** A consumer that finds a wrong checksum itself throws once, and fetches again. */
    private List<ConsumedRecord> pollWhileRepairable(Consumer consumer) {
        try {
            return consumer.poll(Duration.ofMillis(100));
        } catch (TidemarkException e) {
            if (e.reason() != ErrorCode.CORRUPT_BATCH || cluster.running().size() == 1) {
                throw e;
            }
            return List.of();
        }
    }

    private long counter(int broker, String name) {
        return new Series(cluster.broker(broker)::metrics)
                .find(name)
                .orElseThrow()
                .value();
    }

    private List<Path> quarantined(int broker) {
        try (Stream<Path> files = Files.list(cluster.directory(broker))) {
            return files.filter(file -> file.toString().endsWith("-stray")).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void awaitRepair(int broker, int replicas) throws IOException {
        Cluster.await("the log is quarantined", () -> !quarantined(broker).isEmpty());
        Cluster.await("the log is fetched again", () -> Files.exists(segment(broker, RECORDS - 1)));
        Cluster.await("all are in sync", () -> cluster.state("t", 0).isr().size() == replicas);
        Cluster.await("the corruption is counted", () -> counter(broker, "log.corruptions") > 0);
        assertSameRecords(broker);
    }

    private void assertSameRecords(int broker) throws IOException {
        int other = broker == 2 ? 1 : 2;
        for (int offset = 0; offset + PER_SEGMENT < RECORDS; offset += PER_SEGMENT) {
            // A segment may still have its preallocated size.
            long mismatch = Files.mismatch(segment(broker, offset), segment(other, offset));
            assertFalse(mismatch >= 0 && mismatch < (long) PER_SEGMENT * VALUE_BYTES, "segment " + offset);
        }
    }
}
