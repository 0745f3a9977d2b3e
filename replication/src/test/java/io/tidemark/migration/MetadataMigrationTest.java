package io.tidemark.migration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import io.tidemark.broker.BrokerStartException;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Session;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.metadata.MetadataKeys;
import io.tidemark.metadata.move.StoreContents;
import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Moves and imports with a failure, a broker or a second command at each write. */
class MetadataMigrationTest {
    private static final MigrationOptions WRITE = MigrationOptions.defaults();
    private static final MetadataSnapshot DATA = snapshot("c1", 0, 250);
    /** The reservation, three batches and the activation. */
    private static final int TARGET_WRITES = 5;

    private final List<Runnable> closers = new ArrayList<>();

    @TempDir
    Path root;

    enum Fault {
        LOST_REQUEST,
        LOST_REPLY,
        LATE_REQUEST
    }

    private final class Side {
        final LocalStore service = LocalStore.create();
        final Coordination client = service.connect(CoordinationConfig.defaults());
        final MetadataStore store = MetadataStore.of(client, "store-" + closers.size());
        final List<Txn> inFlight = new ArrayList<>();

        Side() {
            closers.add(client::close);
            closers.add(service::close);
        }

        Side holding(MetadataSnapshot snapshot) {
            MetadataMigration.importSnapshot(snapshot, store, WRITE);
            return this;
        }

        Coordination beforeWrite(int nth, Consumer<Txn> action) {
            AtomicInteger writes = new AtomicInteger();
            return (Coordination) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {Coordination.class}, (proxy, method, args) -> {
                        if (method.getName().equals("commit") && writes.incrementAndGet() == nth) {
                            action.accept((Txn) args[0]);
                        }
                        return method.invoke(client, args);
                    });
        }

        MetadataStore crashingAt(int nth, Fault fault) {
            return MetadataStore.of(
                    beforeWrite(nth, txn -> {
                        if (fault == Fault.LOST_REPLY) {
                            assertTrue(commit(txn));
                        } else if (fault == Fault.LATE_REQUEST) {
                            inFlight.add(txn);
                        }
                        throw new MigrationException("crash");
                    }),
                    store.toString());
        }

        boolean commit(Txn txn) {
            return Await.value(client.commit(txn)).isCommitted();
        }

        Session openSession() {
            return Await.value(client.openSession(Duration.ofSeconds(40)));
        }

        boolean register(Session session) {
            return commit(Txn.builder()
                    .createEphemeral(MetadataKeys.brokerId(9), new byte[0], session)
                    .build());
        }

        /** Whether a broker that knows no markers could join the cluster here. */
        boolean isUsable() {
            try (Session session = openSession()) {
                return !store.read().isEmpty() && register(session);
            }
        }

        MetadataSnapshot export() {
            return MetadataMigration.exportSnapshot(store);
        }
    }

    @AfterEach
    void closeStores() {
        closers.forEach(Runnable::run);
    }

    private static MetadataSnapshot snapshot(String clusterId, int first, int end) {
        Map<Key, byte[]> entries = new TreeMap<>();
        byte[] number = Integer.toString(end).getBytes(UTF_8);
        entries.put(MetadataKeys.CONTROLLER_EPOCH, number);
        for (int i = first; i < end; i++) {
            entries.put(MetadataKeys.brokerIncarnation(i), number);
        }
        return new MetadataSnapshot(clusterId, entries);
    }

    private static MetadataSnapshot move(MetadataStore from, MetadataStore to) {
        return MetadataMigration.move(from, to, WRITE);
    }

    private static void assertFails(String text, Executable call) {
        String message = assertThrows(MigrationException.class, call).toString();
        assertTrue(message.contains(text), message);
    }

    private static void assertRerunFinishes(Side from, Side to) {
        if (to.isUsable()) {
            assertFalse(from.isUsable());
            assertEquals(DATA, to.export());
        }
        assertEquals(DATA, move(from.store, to.store));
        from.inFlight.forEach(txn -> assertFalse(from.commit(txn)));
        to.inFlight.forEach(txn -> assertFalse(to.commit(txn)));
        assertEquals(DATA, to.export());
        assertTrue(to.isUsable());
        assertFalse(from.isUsable());
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void shouldFinishAMoveAfterACrashAtEveryWrite(Fault fault) {
        for (int write = 0; write <= TARGET_WRITES; write++) {
            Side from = new Side().holding(DATA);
            Side to = new Side();
            MetadataStore source = write == 0 ? from.crashingAt(1, fault) : from.store;
            MetadataStore target = to.crashingAt(write, fault);
            assertFails("crash", () -> move(source, target));
            assertEquals(write == TARGET_WRITES && fault == Fault.LOST_REPLY, to.isUsable());
            if (write > 0 && write < TARGET_WRITES) {
                assertEquals(DATA, from.export(), "the source is fenced only once the keys are copied");
            }
            assertRerunFinishes(from, to);
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void shouldReplaceStaleKeysWhenMovingBackDespiteACrashAtEveryWrite(Fault fault) {
        for (int write = 1; write <= TARGET_WRITES + 1; write++) {
            Side from = new Side();
            Side to = new Side().holding(snapshot("c1", 200, 300));
            move(to.store, from.store);
            from.store.replace(from.store.read(), DATA, "test", WRITE);
            MetadataStore target = to.crashingAt(write, fault);
            assertFails("crash", () -> move(from.store, target));
            assertRerunFinishes(from, to);
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldFinishAnImportAfterACrashAtEveryWrite(Fault fault) {
        for (int write = 1; write <= TARGET_WRITES; write++) {
            Side to = new Side();
            MetadataStore target = to.crashingAt(write, fault);
            assertFails("crash", () -> MetadataMigration.importSnapshot(DATA, target, WRITE));
            assertEquals(write == TARGET_WRITES && fault == Fault.LOST_REPLY, to.isUsable());
            assertEquals(DATA, to.holding(DATA).export());
            to.inFlight.forEach(txn -> assertFalse(to.commit(txn)));
        }
    }

    @Test
    void shouldLetOnlyOneOfTwoConcurrentMovesWin() {
        Side from = new Side().holding(DATA);
        Side winner = new Side();
        Side loser = new Side();
        MetadataStore source = MetadataStore.of(from.beforeWrite(1, txn -> move(from.store, winner.store)), "source");
        assertFails("changed during", () -> move(source, loser.store));
        assertFails("movedTo=" + winner.store, () -> move(from.store, loser.store));
        assertFails("movedTo=" + winner.store, () -> move(from.store, new Side().store));
        assertFails("incomplete", () -> move(loser.store, new Side().store));
        assertFalse(loser.isUsable());
        assertRerunFinishes(from, winner);
    }

    @Test
    void shouldKeepTheSourceWhenABrokerRegistersJustBeforeTheFence() {
        Side from = new Side().holding(DATA);
        Side to = new Side();
        try (Session session = from.openSession()) {
            MetadataStore source = MetadataStore.of(from.beforeWrite(1, txn -> from.register(session)), "source");
            assertFails("key=/brokers/ids", () -> move(source, to.store));
            assertFails("brokers are still running", () -> move(from.store, to.store));
            assertEquals(DATA, from.export());
        }
        assertRerunFinishes(from, to);
    }

    @Test
    void shouldCopyAWriteMadeJustBeforeTheFence() {
        Side from = new Side().holding(DATA);
        Side to = new Side();
        Txn late = Txn.builder()
                .create(MetadataKeys.PRODUCER_IDS, new byte[] {'7'})
                .build();
        move(MetadataStore.of(from.beforeWrite(1, txn -> from.commit(late)), "source"), to.store);
        assertTrue(to.export().entries().containsKey(MetadataKeys.PRODUCER_IDS));
    }

    @Test
    void shouldRejectABrokerThatCheckedTheStoreBeforeTheMove() {
        Side from = new Side().holding(DATA);
        Side to = new Side();
        assertBrokerRejected("movedTo=" + to.store, from.beforeWrite(1, txn -> move(from.store, to.store)));
    }

    @Test
    void shouldOfferNothingButARerunOrAnExportOfTheSourceDuringAMove() {
        Side from = new Side().holding(DATA);
        Side to = new Side();
        assertFails("crash", () -> move(from.store, to.crashingAt(TARGET_WRITES, Fault.LOST_REQUEST)));
        assertBrokerRejected("incomplete", to.client);
        assertFails("incomplete", () -> MetadataMigration.exportSnapshot(to.store, true));
        assertFails("incomplete", () -> to.holding(DATA));
        assertFails("was moved", from::export);
        assertFails("was moved", () -> from.holding(DATA));
        assertEquals(DATA, MetadataMigration.exportSnapshot(from.store, true));
    }

    private void assertBrokerRejected(String text, Coordination client) {
        BrokerConfig config = BrokerConfig.builder()
                .brokerId(999)
                .dataDirectory(root)
                .coordination("local:")
                .lanes(1)
                .build();
        String message = assertThrows(BrokerStartException.class, () -> Broker.start(config, client))
                .toString();
        assertTrue(message.contains(text), message);
    }

    @Test
    void shouldChangeNothingInADryRunOrWhenRejected() {
        Side from = new Side().holding(DATA);
        Side other = new Side().holding(snapshot("c2", 0, 1));
        Side empty = new Side();
        List<StoreContents> before = List.of(from.store.read(), other.store.read(), empty.store.read());
        assertEquals(DATA, MetadataMigration.move(from.store, empty.store, WRITE.withDryRun(true)));
        MetadataMigration.importSnapshot(DATA, empty.store, WRITE.withDryRun(true));
        assertFails("not empty", () -> move(from.store, other.store));
        assertFails("not empty", () -> move(from.store, from.store));
        assertFails("not empty", () -> from.holding(snapshot("c1", 0, 1)));
        assertFails("holds no cluster", () -> move(empty.store, from.store));
        assertEquals(before, List.of(from.store.read(), other.store.read(), empty.store.read()));
    }

    @Test
    void shouldMoveLargeValuesAndKeepTheKeysOfOtherApplications() {
        MetadataSnapshot large = new MetadataSnapshot(
                "c1", Map.of(Key.of("/admin/a"), new byte[512 * 1024], Key.of("/admin/b"), new byte[512 * 1024]));
        Side to = new Side();
        to.commit(Txn.builder()
                .create(Key.of("/app"), new byte[1])
                .create(MetadataKeys.CLUSTER_ID, "unused".getBytes(UTF_8))
                .build());
        move(new Side().holding(large).store, to.store);
        assertEquals(large, to.export());
        assertTrue(Await.value(to.client.get(Key.of("/app"), ReadMode.LINEARIZABLE))
                .isPresent());
    }

    @Test
    void shouldCoverEveryKeyThatBrokersUse() throws IllegalAccessException {
        for (Field field : MetadataKeys.class.getFields()) {
            if (field.get(null) instanceof Key key) {
                assertTrue(StoreContents.covers(key), "add " + key + " to StoreKeys.ROOTS");
            }
        }
    }
}
