package io.tidemark.backup.internal.write;

import static io.tidemark.backup.internal.Store.renew;
import static io.tidemark.backup.internal.Store.round;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.backup.BackupDescription;
import io.tidemark.backup.BackupException;
import io.tidemark.backup.internal.OneBroker;
import io.tidemark.backup.internal.RunClock;
import io.tidemark.backup.internal.store.BackupStore;
import io.tidemark.backup.internal.store.ClockRecord;
import io.tidemark.backup.internal.store.JournalReader;
import io.tidemark.backup.internal.store.Point;
import io.tidemark.backup.internal.store.PointTimes;
import io.tidemark.backup.internal.store.Stamps;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.ProducerRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One run has a wrong clock. The days count from today, and the points are kept for seven. */
@Tag("slow")
class WrongClocksTest extends OneBroker {
    private BackupStore objects;
    private String clusterId;

    @BeforeEach
    void register() {
        objects = BackupStore.open(store.location);
        clusterId = cluster.admin().describeCluster().clusterId();
        objects.register(clusterId);
    }

    @AfterEach
    void closeObjects() {
        objects.close();
    }

    private Writer writer(RunClock clock) throws InterruptedException {
        return Writer.takeOver(cluster.client(), objects, clusterId, clock.settings(store));
    }

    /** Makes a point in a process of its own on each day, and returns their times. */
    private List<Instant> runOn(int... days) throws InterruptedException {
        final List<Instant> times = new ArrayList<>();
        for (int day : days) {
            try (Writer writer = writer(new RunClock(ofDays(day)))) {
                times.add(round(writer).lastPoint());
            }
        }
        return times;
    }

    private Instant chosenAt(Instant time) {
        try (JournalReader reader = new JournalReader(objects, clusterId)) {
            final Point point = PointTimes.at(reader, time.toEpochMilli(), false);
            return point == null ? null : Instant.ofEpochMilli(point.timeMs());
        }
    }

    private static Instant noonAfter(int day) {
        return Instant.now().plus(ofDays(day)).plus(ofHours(12));
    }

    @Test
    void shouldKeepAndFindThePointsAroundARunThatIsAhead() throws InterruptedException {
        final List<Instant> times = runOn(-5, -4, 27, -2, -1);

        assertEquals(times.get(0), store.describe().firstPoint());
        assertEquals(times.get(0), chosenAt(noonAfter(-5)));
        assertEquals(times.get(1), chosenAt(noonAfter(-3)));
        assertEquals(times.get(3), chosenAt(noonAfter(-2)));
        assertEquals(times.get(4), chosenAt(noonAfter(40)));
        assertEquals(times.get(2), chosenAt(times.get(2)));
    }

    @Test
    void shouldKeepAndFindThePointsAroundARunThatIsBehind() throws InterruptedException {
        final List<Instant> times = runOn(-5, -4, -33, -2, -1);

        assertEquals(times.get(0), store.describe().firstPoint());
        assertNull(chosenAt(noonAfter(-6)));
        assertEquals(times.get(0), chosenAt(noonAfter(-5)));
        assertEquals(times.get(1), chosenAt(noonAfter(-4)));
        assertEquals(times.get(3), chosenAt(noonAfter(-2)));
        assertEquals(times.get(2), chosenAt(times.get(2)));
    }

    @Test
    @Tag("long")
    void shouldFailIfEitherClockMayHaveBeenWrong() throws InterruptedException {
        final List<Instant> times = runOn(-9, -5, -6, -2);

        final String message = assertThrows(BackupException.class, () -> chosenAt(noonAfter(-6)))
                .getMessage();

        assertTrue(message.contains("--until-time " + times.get(0)), message);
        assertTrue(message.contains("--until-time " + times.get(2)), message);
    }

    @Test
    void shouldFailIfOnlyAMisdatedPointHasRecordsFromBeforeTheTime() throws InterruptedException {
        final Instant good = runOn(-3).get(0);
        try (Producer producer = cluster.client().producer()) {
            producer.send(new ProducerRecord("orders", 0, null, new byte[1])).join();
        }
        final Instant wrong = runOn(30).get(0);

        assertEquals(good, chosenAt(noonAfter(-2)));
        assertTrue(assertThrows(BackupException.class, () -> chosenAt(Instant.now()))
                .getMessage()
                .contains("--until-time " + wrong));
    }

    @Test
    @Tag("long")
    void shouldContinueAfterAFirstRunThatIsAhead() throws InterruptedException {
        cluster.fill("orders", "a", 1);
        final List<Instant> times = runOn(30, -20, -19);
        assertEquals(times.get(1), store.describe().firstPoint());
        assertEquals(times.get(1), chosenAt(noonAfter(-20)));

        runOn(-11);
        try (Writer writer = writer(new RunClock(ofDays(-10)))) {
            round(writer);
            assertTrue(renew(writer), "the copy that began in the future is a week old");
        }
        runOn(-9);

        assertEquals(times.get(2), store.describe().firstPoint());
    }

    @Test
    @Tag("long")
    void shouldKeepThePointsOfALongFirstRunThatIsBehind() throws InterruptedException {
        final RunClock clock = new RunClock(ofDays(-45));
        final Instant first;
        try (Writer writer = writer(clock)) {
            first = round(writer).lastPoint();
            for (int day = 0; day < 2; day++) {
                clock.pass(ofDays(1));
                round(writer);
            }
        }

        runOn(-12, -11);
        assertEquals(first, store.describe().firstPoint());
        final Instant later = runOn(-3, -2).get(0);

        assertTrue(store.describe().firstPoint().isAfter(later.minus(ofDays(9))));
    }

    @Test
    void shouldExpireAfterAJumpOnlyWhenItsPointsAreOld() throws InterruptedException {
        final List<Instant> times = runOn(-3, -2);
        final RunClock clock = new RunClock(ofDays(-1));
        final Instant afterJump;
        try (Writer writer = writer(clock)) {
            round(writer);
            clock.set(ofDays(30));
            afterJump = round(writer).lastPoint();
        }
        // The second writer of a process does not confirm the first one's clock.
        try (Writer writer = writer(clock)) {
            clock.pass(ofDays(1));
            assertEquals(times.get(0), round(writer).firstPoint());
            for (int step = 0; step < 4; step++) {
                clock.pass(ofDays(4));
                round(writer);
            }
        }

        assertTrue(store.describe().firstPoint().isAfter(afterJump));
    }

    @Test
    void shouldExpireInMonthlyRunsAndAfterAPause() throws InterruptedException {
        final List<Instant> times = runOn(-120, -90, -60, -30);
        assertEquals(times.get(1), store.describe().firstPoint());

        runOn(-1, 0);

        assertEquals(times.get(3), store.describe().firstPoint());
    }

    @Test
    void shouldNotCountATimeInTheFutureAsComplete() throws InterruptedException {
        final Instant good = runOn(-2, 30).get(0);
        try (Producer open = cluster.client()
                .producer(ProducerConfig.builder().transactionalId("open").build())) {
            open.beginTransaction();
            open.send("orders", null, new byte[1]).join();

            try (Writer writer = writer(new RunClock(Duration.ZERO))) {
                writer.endCopiesWhen(() -> true);
                final BackupDescription point = round(writer);

                assertTrue(Duration.between(good, point.completeUpTo()).abs().toMinutes() < 1, point::toString);
            }
        }
    }

    @Test
    void shouldFindAJumpThatNoWriterHasListed() throws InterruptedException {
        final RunClock clock = new RunClock(ofHours(-100));
        final List<Instant> times = new ArrayList<>();
        try (Writer writer = writer(clock)) {
            for (int hour = 0; hour < 30; hour++) {
                clock.set(ofHours(hour - 100 + (hour >= 5 && hour < 15 ? 6 : 0)));
                times.add(round(writer).lastPoint());
            }
        }

        try (JournalReader reader = new JournalReader(objects, clusterId)) {
            final ClockRecord unlisted = new ClockRecord(0, reader.summary().endOffset());
            for (int hour = 15; hour < 20; hour++) {
                final List<ClockRecord.Jump> jumps = new Stamps(reader)
                        .jumpsBackwards(unlisted, times.get(hour).toEpochMilli());

                assertEquals(
                        List.of(times.get(15).toEpochMilli()),
                        jumps.stream().map(ClockRecord.Jump::afterMs).toList());
            }
        }
    }

    @Test
    void shouldLetTheAgeRiseBesideAWrongClock() {
        final RunClock clock = new RunClock(Duration.ZERO);
        final Age age = new Age(clock);
        final long futureMs = clock.nowMs() + ofDays(30).toMillis();

        age.countFrom(futureMs);
        assertFalse(age.get().isNegative());
        clock.pass(ofHours(2));
        age.countFrom(futureMs);
        assertEquals(2, age.get().toHours());

        age.countFrom(clock.nowMs() - ofHours(3).toMillis() - 10);
        clock.set(ofDays(-30));
        assertEquals(3, age.get().toHours());
    }
}
