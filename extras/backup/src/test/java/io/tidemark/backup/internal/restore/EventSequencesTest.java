package io.tidemark.backup.internal.restore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.Backup;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.BackupStatus;
import io.tidemark.backup.internal.Store;
import io.tidemark.fixture.LocalBrokers;
import io.tidemark.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * After each random event, a service has every record of the last complete point, or says that it has not. Without its
 * location it cannot know, and must make no point. A service that has them all is never refused.
 */
@Tag("slow")
class EventSequencesTest {
    private static final int EVENTS = 40;
    private static final List<String> TOPICS = List.of("orders", "payments");

    private enum Event {
        APPEND,
        BACK_UP,
        KILL,
        CUT_POWER,
        LOSE_VOLUME,
        RETURN_TO_OLD_VOLUME,
        LOSE_OR_FIND_LOCATION
    }

    @TempDir
    Path root;

    private final List<String> trace = new ArrayList<>();
    private final List<Path> oldVolumes = new ArrayList<>();
    private Random random;
    private Store store;
    private Service service;
    private Path volume;
    private List<String> backedUp = List.of();
    /** The number of orders at the last start, which a power failure keeps. */
    private int fsynced;

    private boolean hasGivenUp;

    static LongStream seeds() {
        return new Random(TestSeed.get()).longs(Boolean.getBoolean("tidemark.long") ? 20 : 1);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldHaveTheLastPointOrSaySo(long seed) throws IOException, InterruptedException {
        random = new Random(seed);
        store = new Store(root);
        service = new Service(root, store);
        try {
            start(service.newVolume());
            for (int step = 0; step < EVENTS; step++) {
                // Half of the events store something, so that the others have something to lose.
                final Event event = Event.values()[random.nextInt(random.nextBoolean() ? 2 : Event.values().length)];
                trace.add(event.name());
                apply(event);
            }
        } finally {
            service.close();
            store.close();
        }
    }

    private void apply(Event event) throws IOException, InterruptedException {
        switch (event) {
            case APPEND -> service.append(TOPICS.get(random.nextInt(4) / 3), "record" + trace.size());
            case BACK_UP -> backUp();
            case KILL -> start(kill());
            case CUT_POWER -> {
                kill();
                LocalBrokers.changeBootId(volume);
                LocalBrokers.loseRecords(volume, "orders", 0, fsynced);
                start(volume);
            }
            case LOSE_VOLUME -> {
                kill();
                start(service.newVolume());
            }
            case RETURN_TO_OLD_VOLUME -> {
                kill();
                start(service.snapshotOf(oldVolumes.get(random.nextInt(oldVolumes.size()))));
            }
            case LOSE_OR_FIND_LOCATION -> toggleLocation();
        }
    }

    private Path kill() throws IOException {
        service.kill();
        oldVolumes.add(service.snapshotOf(volume));
        return volume;
    }

    private boolean hasLocation() {
        return Files.exists(store.directory);
    }

    private void toggleLocation() throws IOException {
        if (hasLocation()) {
            Files.move(store.directory, root.resolve("away"));
        } else {
            Files.move(root.resolve("away"), store.directory);
        }
    }

    private List<String> records() {
        return TOPICS.stream().flatMap(topic -> service.records(topic).stream()).toList();
    }

    private void start(Path next) throws IOException, InterruptedException {
        volume = next;
        try {
            service.start(volume);
            assertTrue(!hasLocation() || records().containsAll(backedUp), trace::toString);
        } catch (BackupException refused) {
            if (hasLocation()) {
                onRefusal(refused);
            } else {
                assertEquals(List.of(), records(), trace::toString);
                toggleLocation();
                start(volume);
            }
        }
        fsynced = service.records("orders").size();
    }

    private void backUp() throws IOException, InterruptedException {
        try {
            service.backUp();
        } catch (BackupException refused) {
            if (hasLocation()) {
                onRefusal(refused);
            }
            return;
        }
        assertTrue(hasLocation() && records().containsAll(backedUp), trace::toString);
        backedUp = records();
        assertEquals(List.of(), BackupStatus.read(store.location).get(0).problems(), trace::toString);
    }

    /** The operator follows one of the two remedies. */
    private void onRefusal(BackupException refused) throws IOException, InterruptedException {
        trace.add(refused.getMessage());
        assertTrue(refused.getMessage().contains("lacks records that its backup has"), trace::toString);
        // The backup of a cluster that was given up keeps records beyond the last point.
        assertFalse(!hasGivenUp && records().containsAll(backedUp), trace::toString);
        if (random.nextInt(4) == 0) {
            trace.add("CHOOSE");
            hasGivenUp = true;
            Backup.choose(store.location, service.id());
            service.start(volume);
            service.backUp();
            backedUp = records();
        } else {
            volume = service.newVolume();
            service.start(volume);
            assertEquals(backedUp, records(), trace::toString);
        }
        fsynced = service.records("orders").size();
    }
}
