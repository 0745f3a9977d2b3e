package io.tidemark.broker.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.AccessDeniedException;
import io.tidemark.coordination.Change;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.Listing;
import io.tidemark.coordination.Txn;
import io.tidemark.coordination.Watch;
import io.tidemark.coordination.WatchListener;
import io.tidemark.coordination.local.LocalStore;
import io.tidemark.coordination.spi.CallbackExecutor;
import io.tidemark.coordination.spi.WatchFeed;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A store in memory whose callbacks run at once. */
class RenewedWatchesTest {
    private static final Key DIR = Key.of("/a");
    private static final Key KEY = Key.of("/a/b");

    private final LocalStore store = LocalStore.create();
    private final Coordination client = store.connect(
            CoordinationConfig.builder().callbackExecutor(Runnable::run).build());
    private final RenewedWatches watches = new RenewedWatches(client);
    private final List<Integer> snapshots = new ArrayList<>();
    private final List<Key> changed = new ArrayList<>();
    private Runnable onSnapshot = () -> {};

    private final WatchListener listener = new WatchListener() {
        @Override
        public void onSnapshot(Listing state) {
            snapshots.add(state.entries().size());
            onSnapshot.run();
        }

        @Override
        public void onChanges(List<Change> changes, long revision) {
            changes.forEach(change -> changed.add(change.key()));
        }
    };

    @AfterEach
    void close() {
        client.close();
        store.close();
    }

    private void create(Key key) {
        var unused = client.commit(Txn.builder().create(key, new byte[1]).build());
    }

    @Test
    void shouldDeliverChangesThatAWatchMissed() {
        Watch watch = watches.open(DIR, listener);
        assertTrue(watch.ready().toCompletableFuture().isDone());
        watches.tick(5);
        store.faults().holdDeliveries(client);
        create(KEY);
        store.faults().loseDeliveries(client);
        watches.tick(4 + RenewedWatches.RENEWAL_INTERVAL_NS);
        assertEquals(List.of(0), snapshots);

        watches.tick(5 + RenewedWatches.RENEWAL_INTERVAL_NS);
        assertEquals(List.of(0, 1), snapshots);
        create(Key.of("/a/c"));
        assertEquals(List.of(Key.of("/a/c")), changed);
    }

    @Test
    void shouldKeepAnInterruptionUntilTheRenewedWatchHasItsSnapshot() {
        CoordinationConfig config =
                CoordinationConfig.builder().callbackExecutor(Runnable::run).build();
        List<WatchFeed> feeds = new ArrayList<>();
        RenewedWatches rejected = new RenewedWatches((Coordination) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Coordination.class}, (proxy, method, arguments) -> {
                    feeds.add(new WatchFeed(DIR, listener, config, new CallbackExecutor(config), closed -> {}));
                    return feeds.get(feeds.size() - 1);
                }));
        Watch watch = rejected.open(DIR, listener);
        rejected.tick(0);
        assertNull(rejected.interruption());
        Throwable denied = new AccessDeniedException("no permission");
        feeds.get(0).refuse(denied);
        rejected.tick(RenewedWatches.RENEWAL_INTERVAL_NS);
        assertSame(denied, rejected.interruption());

        feeds.get(1).snapshot(new Listing(1, List.of()));
        assertNull(rejected.interruption());
        watch.close();
        assertNull(rejected.interruption());
    }

    @Test
    void shouldNotRenewAClosedWatch() {
        Watch watch = watches.open(DIR, listener);
        watches.tick(0);
        watch.close();
        watches.tick(2 * RenewedWatches.RENEWAL_INTERVAL_NS);
        create(KEY);
        assertEquals(List.of(0), snapshots);
        assertEquals(List.of(), changed);
    }

    @Test
    void shouldEndAWatchThatItsListenerCloses() {
        Watch watch = watches.open(DIR, listener);
        watches.tick(0);
        onSnapshot = watch::close;
        watches.tick(RenewedWatches.RENEWAL_INTERVAL_NS);
        create(KEY);
        assertEquals(List.of(0, 0), snapshots);
        assertEquals(List.of(), changed);
    }
}
