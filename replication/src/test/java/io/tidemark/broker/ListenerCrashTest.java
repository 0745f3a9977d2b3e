package io.tidemark.broker;

import static io.tidemark.testing.TestDeadline.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Client;
import io.tidemark.client.DeadLetter;
import io.tidemark.client.Listener;
import io.tidemark.client.Message;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.internal.TidemarkClient;
import io.tidemark.log.TopicPartition;
import io.tidemark.testing.Sampled;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Records that kill their process. A client that stops without a commit or a leave stands for the process. */
@Tag("slow")
class ListenerCrashTest extends ListenerCase {
    private static final TopicPartition FIRST = new TopicPartition("in", 0);

    /** A static member replaces its predecessor without waiting for the session to end. */
    private Listener.Builder<String> listen(Client process, String group, boolean isTransactional) {
        Listener.Builder<String> builder = process.listen(IN, group)
                .workers(2)
                .attempts(2, Duration.ZERO)
                .deadLetters("dead")
                .stopTimeout(Duration.ZERO)
                .consumer(config -> config.groupInstanceId("one"));
        return isTransactional ? builder.transactional() : builder;
    }

    private static void kill(Client process) {
        ((TidemarkClient) process).stop();
        await("the end of the client", ((TidemarkClient) process)::hasStopped);
    }

    private String mark() {
        return client.admin().listConsumerGroupOffsets("g").get(FIRST).metadata();
    }

    private void storeMark(String group, String mark) {
        client.admin().alterConsumerGroupOffsets(group, Map.of(FIRST, new OffsetAndMetadata(0, mark)));
    }

    @ParameterizedTest
    @CsvSource({"false, 1", "true, 1", "false, 10", "true, 10"})
    @Sampled(every = 3)
    void shouldMakeOnlyTheFatalRecordADeadLetter(boolean isTransactional, int batch) {
        send(0, "a", "fatal", "b");
        int crashes = 0;
        while (committed(0) < 3) {
            Client process = broker.client();
            AtomicBoolean isKilled = new AtomicBoolean();
            listen(process, "g", isTransactional).startBatches(batch, messages -> {
                for (Message<String> message : messages) {
                    if (message.value().equals("fatal")) {
                        kill(process);
                        isKilled.set(true);
                    }
                }
            });
            await("a crash or the end", () -> isKilled.get() || committed(0) == 3);
            crashes += isKilled.get() ? 1 : 0;
            assertTrue(crashes <= 4, "two attempts, and two crashes to find the record");
        }

        assertEquals(List.of("fatal"), values(read("dead")));
        assertEquals(2, DeadLetter.of(read("dead").get(0)).orElseThrow().attempts());
    }

    @Test
    void shouldRunASuspectWhileNoOtherHandlerOfTheClientRuns() {
        CompletableFuture<Boolean> release = new CompletableFuture<>();
        storeMark("g", "tidemark.listener:1:1");
        send(0, "suspect");
        listen(client, "g", false).attempts(1).start(message -> {
            handle(message);
            release.join();
        });
        awaitHandled("suspect");
        assertEquals("tidemark.listener:1:2", mark());
        send(1, "neighbour");
        listen(client, "other", false).start(this::handle);
        await(
                "waiting records",
                () -> new Series(client::metrics).value("listener.buffer.used.bytes", "group", "other") > 0);
        assertEquals(List.of("suspect"), handled);

        release.complete(true);
        await("all records", () -> handled.size() == 4);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldBlameNoRecordForKillsDuringAnOutageOrForCloses(boolean isTransactional) {
        storeMark("g", "metadata of another program");
        send(0, "a");
        for (int start = 0; start < 7; start++) {
            Client process = broker.client();
            AtomicInteger calls = new AtomicInteger();
            boolean isKilled = start < 4;
            Listener listener = listen(process, "g", isTransactional)
                    .temporaryError(ConnectException.class)
                    .start(message -> {
                        if (calls.addAndGet(isKilled ? 1 : 2) == 1) {
                            throw new ConnectException("down");
                        }
                        new CountDownLatch(1).await();
                    });
            await("a waiting attempt", () -> calls.get() == 2);
            if (isKilled) {
                kill(process);
            }
            listener.close();
        }

        try (Listener listener = listen(client, "g", isTransactional).start(this::handle)) {
            await("the record", () -> listener.status().handled() == 1);
        }
        assertEquals("", mark());
    }
}
