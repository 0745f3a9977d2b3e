package io.tidemark.backup.internal.write;

import static io.tidemark.testing.TestDeadline.DEADLINE;
import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.Cluster;
import io.tidemark.backup.internal.FaultyStore;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.backup.internal.Store;
import io.tidemark.backup.internal.store.Journal;
import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.client.Client;
import io.tidemark.client.ClientConfig;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.log.RemoteLog;
import io.tidemark.log.RemoteSummary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Points that a flush or the close asks for. The interval is so long that no test gets a second regular one. */
@Tag("slow")
class FlushAndCloseTest extends OneBroker {
    /** The 7 s of the close, and time for a busy machine. */
    private static final Duration CLOSE_MAX = Duration.ofSeconds(10);

    private final Logger logger = (Logger) LoggerFactory.getLogger("io.tidemark.backup");
    private final List<String> warnings = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            warnings.add(event.getFormattedMessage());
        }
    };

    @BeforeEach
    void recordWarnings() {
        appender.start();
        logger.setLevel(Level.WARN);
        logger.setAdditive(false);
        logger.addAppender(appender);
    }

    @AfterEach
    void stopRecording() {
        logger.detachAppender(appender);
        logger.setAdditive(true);
        logger.setLevel(null);
    }

    private static Backup.Builder hourly(Store at) {
        return at.backup().interval(Duration.ofHours(1));
    }

    private Backup startWriter(Store at) throws InterruptedException {
        final Backup backup = hourly(at).start(cluster.client());
        backup.flush(DEADLINE);
        return backup;
    }

    private Producer openTransaction() {
        final Producer open = cluster.client()
                .producer(ProducerConfig.builder().transactionalId("open").build());
        open.beginTransaction();
        open.send("orders", null, new byte[1]).join();
        return open;
    }

    private void assertHasOrders(BackupDescription point) {
        assertEquals(cluster.dump("orders"), store.restored(cluster, "orders", point));
    }

    private RemoteSummary journal() {
        try (RemoteLog journal = RemoteLog.open(store.describe().location())) {
            return journal.describe();
        }
    }

    private boolean isLeased() {
        return Journal.leaseMs(journal()) > 0;
    }

    private void assertClosesWithAWarning(Backup backup, String cause) {
        final long startNs = System.nanoTime();
        backup.close();
        final Duration time = Duration.ofNanos(System.nanoTime() - startNs);
        backup.close();

        assertTrue(time.compareTo(CLOSE_MAX) < 0, time::toString);
        final List<String> ofClose =
                warnings.stream().filter(line -> line.contains("last point")).toList();
        assertEquals(1, ofClose.size(), warnings::toString);
        assertTrue(ofClose.get(0).contains(cause), warnings::toString);
        assertEquals(List.of(), Store.files(store.work));
        assertTrue(Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().equals("tidemark-backup")));
    }

    @Test
    void shouldGiveEachCallerOfTwoInstancesAPointWithItsRecords() throws Exception {
        final ExecutorService threads = Executors.newCachedThreadPool();
        final Map<String, BackupDescription> points = new ConcurrentHashMap<>();
        try (Backup first = startWriter(store);
                Backup second = hourly(store).start(cluster.client());
                Producer producer = cluster.client().producer()) {
            final List<Callable<BackupDescription>> callers = new ArrayList<>();
            for (int i = 0; i < 16; i++) {
                final String value = "order" + i + ".";
                final Backup backup = i % 2 == 0 ? first : second;
                callers.add(() -> {
                    producer.send("orders", null, Cluster.bytes(value)).join();
                    return points.put(value, backup.flush(DEADLINE));
                });
            }
            for (Future<BackupDescription> caller : threads.invokeAll(callers)) {
                caller.get();
            }
        } finally {
            threads.shutdown();
        }

        for (BackupDescription point : Set.copyOf(points.values())) {
            final String restored = store.restored(cluster, "orders", point).toString();
            points.forEach((value, own) -> assertTrue(!own.equals(point) || restored.contains(value), value));
        }
        assertEquals(List.of(), warnings);
    }

    @Test
    void shouldNotServeAFlushWithARoundThatBeganBeforeIt() throws Exception {
        cluster.fill("orders", "a", 10);
        final CompletableFuture<Void> hasCut = new CompletableFuture<>();
        final Thread caller = Thread.currentThread();
        final CompletableFuture<Void> hasWritten = new CompletableFuture<>();
        store.beforeCopy(() -> {
            hasCut.complete(null);
            hasWritten.join();
            await("the flush", () -> caller.getState() == Thread.State.TIMED_WAITING);
        });
        final WriterThread backup = WriterThread.start(cluster.client(), store.settings());
        try {
            hasCut.get();
            cluster.fill("orders", "b", 10);
            hasWritten.complete(null);

            assertHasOrders(backup.flush(DEADLINE));
        } finally {
            backup.close();
        }
    }

    @Test
    void shouldFailAFlushUntilAnOpenTransactionEnds() throws InterruptedException {
        try (Backup backup = startWriter(store);
                Producer open = openTransaction()) {
            cluster.fill("orders", "a", 10);

            assertThrows(BackupException.class, () -> backup.flush(Duration.ofMillis(300)));
            open.commitTransaction();

            assertHasOrders(backup.flush(DEADLINE));
        }
    }

    @Test
    void shouldRejectAFlushThatCannotEnd() throws Exception {
        final AtomicReference<Backup> self = new AtomicReference<>();
        final CompletableFuture<Throwable> ofListener = new CompletableFuture<>();
        final Backup backup = hourly(store)
                .onPoint(point -> {
                    if (self.get() != null) {
                        ofListener.complete(assertThrows(
                                RuntimeException.class, () -> self.get().flush(DEADLINE)));
                    }
                })
                .start(cluster.client());
        self.set(backup);
        backup.close();

        assertInstanceOf(IllegalStateException.class, ofListener.get());
        final String message = assertThrows(BackupException.class, () -> backup.flush(DEADLINE))
                .getMessage();
        assertTrue(message.contains("is closed"), message);
    }

    @Test
    void shouldMakeALastPointRightAfterTheStartAndOnAnInterruptedThread() {
        cluster.fill("orders", "a", 10);
        cluster.commit("billing", "orders", 7);
        final Backup backup = hourly(store).start(cluster.client());
        Thread.currentThread().interrupt();

        backup.close();

        assertTrue(Thread.interrupted());
        assertHasOrders(store.describe());
        assertEquals(List.of("billing"), store.describe().groups());
        assertFalse(isLeased());
        assertEquals(List.of(), warnings);
    }

    @Test
    void shouldLeaveTheLastPointToTheWriterUnlessThatHasClosed() throws InterruptedException {
        final Backup writer = startWriter(store);
        final BackupDescription before = writer.flush(DEADLINE);
        final Backup last = hourly(store).start(cluster.client());
        cluster.fill("orders", "a", 10);

        hourly(store).start(cluster.client()).close();
        assertEquals(before.lastPoint(), store.describe().lastPoint());
        writer.close();
        cluster.fill("orders", "b", 10);
        last.close();

        assertHasOrders(store.describe());
        assertEquals(List.of(), warnings);
    }

    @Test
    void shouldTakeOverFromAKilledWriterOnRequest() throws InterruptedException {
        try (Writer killed = store.writer(cluster)) {
            Store.round(killed);
            try (Backup backup = hourly(store).takeOver().start(cluster.client())) {
                await("the takeover", backup::isWriter);
                assertTrue(backup.age().toSeconds() < 60);
            }
        }
    }

    @Test
    void shouldNotTakeOverAgainFromAWriterWhoseClockIsBehind() throws InterruptedException {
        final LeaseWatch watch = new LeaseWatch(store.settings().clock());
        try (Writer other = store.writer(cluster)) {
            Store.round(other);
            store.advanceClock(Duration.ofHours(1));
            assertFalse(watch.isLeased(journal()));

            watch.onFenced();

            assertTrue(watch.isLeased(journal()));
        }
    }

    @Test
    @Tag("long")
    void shouldKeepWhatItCanCopyIfATransactionStaysOpen() throws InterruptedException {
        cluster.admin().createTopic("bills", 1, 1);
        final Backup backup = startWriter(store);
        try (Producer open = openTransaction()) {
            cluster.fill("bills", "a", 10);

            assertClosesWithAWarning(backup, "orders-0: it waits for an open transaction");
            open.abortTransaction();
        }
        assertEquals(cluster.dump("bills"), store.restored(cluster, "bills", store.describe()));
    }

    @Test
    void shouldCloseInTimeIfTheStoreHangs() throws InterruptedException {
        try (FaultyStore.Faults faults = new FaultyStore.Faults(store.directory);
                Store faulty = new Store(root, faults.location())) {
            final Backup backup = startWriter(faulty);
            faults.hang();
            cluster.fill("orders", "a", 10);

            assertClosesWithAWarning(backup, "does not reply");
        }
    }

    @Test
    void shouldWarnIfTheClientWasClosedFirst() throws InterruptedException {
        final Backup backup = startWriter(store);
        cluster.reconnect();

        assertClosesWithAWarning(backup, "close the backup before its client");
        assertFalse(isLeased());
    }

    @Test
    @Tag("long")
    void shouldCloseInTimeAndGiveUpTheLeaseIfTheClusterHasStopped() throws InterruptedException {
        final Backup backup = startWriter(store);
        cluster.brokers.stop(1);

        assertClosesWithAWarning(backup, "does not reply");
        assertFalse(isLeased());
    }

    @Test
    void shouldWarnAndGiveUpTheLeaseIfAnotherClusterHasTheAddress() {
        final String address = cluster.brokers.broker(1).address();
        final ClientConfig impatient =
                ClientConfig.builder().requestTimeout(Duration.ofSeconds(1)).build();
        final Client client = Client.connect(address, impatient);
        try (Backup backup = store.backup().interval(Duration.ofMillis(100)).start(client);
                client) {
            await("a point", () -> backup.isWriter() && hasPoint());
            cluster.brokers.stop(1);
            await("the warning about the outage", () -> !warnings.isEmpty());
            assertTrue(isLeased());

            try (Broker other = Broker.start(BrokerConfig.builder()
                    .brokerId(1)
                    .port(Integer.parseInt(address.substring(address.lastIndexOf(':') + 1)))
                    .dataDirectory(root.resolve("other"))
                    .coordination("local:memory")
                    .build())) {
                await("the end of the lease", () -> !isLeased());

                assertTrue(warnings.toString().contains("another cluster has its address"), warnings::toString);
                assertTrue(warnings.toString().contains(other.address()), warnings::toString);
                assertTrue(backup.age().toSeconds() >= 1);
            }
        }
    }

    @Test
    @Tag("long")
    void shouldGiveUpTheLeaseOfAClusterThatStaysSilent() {
        final ClientConfig impatient =
                ClientConfig.builder().requestTimeout(Duration.ofSeconds(1)).build();
        final Client client = Client.connect(cluster.brokers.broker(1).address(), impatient);
        try (Backup backup = store.backup().interval(Duration.ofMillis(100)).start(client);
                client) {
            await("a point", () -> backup.isWriter() && hasPoint());

            cluster.brokers.stop(1);

            await("the removal of the lease", () -> !isLeased());
            assertFalse(backup.isWriter());
        }
    }

    private boolean hasPoint() {
        try {
            return store.describe().completeUpTo() != null;
        } catch (BackupException notYet) {
            return false;
        }
    }
}
