package io.tidemark.client.internal.listener;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.ValueCodec;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When woken keys may begin, on a listener with 16 workers whose calls fail after a second. */
class KeyBudgetTest {
    private static final int WORKERS = 16;

    private final KeyBudget budget = new KeyBudget(WORKERS, 1 << 27, new AtomicInteger(), 0);
    private long nowNs;

    @BeforeEach
    void failSlowly() {
        ConsumerConfig config = ConsumerConfig.builder().build();
        ListenerSettings settings =
                new ListenerSettings("in", "g", WORKERS, 3, 0, null, false, null, 0, 0, 1, config, List.of(), true, 0);
        Handling<byte[]> handling = new Handling<>(
                ValueCodec.bytes(),
                messages -> {
                    throw new IOException("timeout");
                },
                new ErrorRules(List.of()),
                new AtomicBoolean());
        RetryTopic retries = new RetryTopic(null, new ClientAgent.Clocks(() -> 0, () -> 0), settings, null);
        Turn.Context context = new Turn.Context(settings, handling, null, null, retries, () -> 0, () -> {});
        FakeLog log = new FakeLog(new TopicPartition("in", 0));
        Turn turn = new Turn(context, List.of(log.append("key", new byte[0])), null, null, null, 0);
        turn.run();
        for (int i = 0; i < 20; i++) {
            budget.onEnded(turn, MILLISECONDS.toNanos(1000));
        }
    }

    /** Takes steps of 10 ms for two seconds, of which every so many finds new records waiting. */
    private void run(int busyEvery) {
        for (int step = 0; step < 200; step++) {
            nowNs += MILLISECONDS.toNanos(10);
            budget.limit(1 << 20, 1, 0, step % busyEvery == 0 ? WORKERS + 1 : 0, nowNs);
        }
    }

    private int beginAll() {
        int count = 0;
        for (; budget.mayProbe(nowNs); count++) {
            budget.beginProbe(new OpenKey(count, null, nowNs), nowNs);
        }
        return count;
    }

    @Test
    void shouldGiveThemHalfOfTheWorkersBetweenBursts() {
        run(3);

        assertEquals(WORKERS / 2, beginAll());
    }

    @Test
    void shouldBeginOneAtATimeWhileTheListenerIsBehind() {
        run(1);
        assertEquals(1, beginAll());

        run(1);
        assertEquals(1, beginAll());
    }

    @Test
    void shouldBeginMoreAfterARecovery() {
        run(1);
        beginAll();

        budget.onRecovered(2);
        assertEquals(2, beginAll());
    }
}
