package io.tidemark.client.internal.listener;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.tidemark.client.BatchHandler;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.RecordPosition;
import io.tidemark.client.ValueCodec;
import io.tidemark.client.internal.agent.ClientAgent;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** The decisions of a listener with one worker and two delays, without a broker or a real clock. */
class DelaysTest {
    private static final ConsumerConfig CONFIG = ConsumerConfig.builder().build();
    private static final ListenerSettings SETTINGS =
            new ListenerSettings("in", "g", 1, 1, 0, null, false, null, 0, 0, 1, CONFIG, List.of(1L, 2L), false, 0);

    @Test
    void shouldKeepTheErrorOfTheHandlerWhenTheCopyFails() {
        Exception thrown = new IllegalStateException();
        Retry retry = Retry.delayed(0, 1, thrown, 0).after(Retry.Cause.OUTAGE, new IOException(), SETTINGS, 0, 0);

        assertSame(thrown, retry.delayedError());
    }

    @Test
    void shouldGiveNewRecordsAsMuchTimeAsASlowRetryHasTaken() {
        StringBuilder calls = new StringBuilder();
        long[] nowNs = {0};
        Scheduler scheduler = scheduler(messages -> {
            ConsumedRecord record = messages.get(0).record();
            boolean isNew = record.topic().equals("in");
            calls.append(isNew ? "." : record.partition());
            nowNs[0] += isNew ? 1 : 3;
        });

        do {
            scheduler.startTurns(nowNs[0]);
            scheduler.endTurns(nowNs[0]);
        } while (scheduler.needsStep(nowNs[0]));

        assertEquals(".01...01..01010101", calls.toString());
    }

    /** Each partition has six records that are due. A turn runs one of them in its caller. */
    private static Scheduler scheduler(BatchHandler<String> handler) {
        RetryTopic retries = new RetryTopic(null, new ClientAgent.Clocks(() -> 0, () -> 2), SETTINGS, null);
        Handling<String> handling = new Handling<>(ValueCodec.utf8(), handler, null, new AtomicBoolean());
        Turn.Context context = new Turn.Context(SETTINGS, handling, null, null, retries, () -> 0, () -> {});
        ListenerReport report = new ListenerReport(SETTINGS, 0);
        Backlogs backlogs = new Backlogs(context, report, topic -> null, 0, new AtomicInteger());
        Consumer idle = (Consumer) Proxy.newProxyInstance(
                Consumer.class.getClassLoader(),
                new Class<?>[] {Consumer.class},
                (proxy, method, arguments) ->
                        method.getName().equals("positionWithEpoch") ? new OffsetAndMetadata(0) : null);
        List<TopicPartition> names =
                List.of(new TopicPartition("in", 0), new TopicPartition("retry", 0), new TopicPartition("retry", 1));
        backlogs.assign(idle, names);
        for (TopicPartition name : names) {
            for (int offset = 0; offset < 6; offset++) {
                RecordPosition position = new RecordPosition(name.topic(), name.partition(), offset);
                backlogs.get(name).add(FakeLog.viewOf(new ConsumedRecord(position, 0, 0, null, null, List.of())));
            }
        }
        return new Scheduler(backlogs, context, Runnable::run, null, new Isolation(nowNs -> false));
    }
}
