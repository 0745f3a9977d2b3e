package io.tidemark.statemachine;

import static io.tidemark.statemachine.Cluster.failure;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.tidemark.client.TidemarkException;
import io.tidemark.wire.ErrorCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Calls complete even if the application's queries block or its codecs fail. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ApplicationFaultsTest {
    private final Cluster cluster;

    ApplicationFaultsTest(@TempDir Path directory) {
        cluster = new Cluster(directory, 1);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private Replicated.Builder builder() {
        return Replicated.builder("sum", cluster.broker(1)).replicas(1);
    }

    @Test
    @Tag("slow")
    void shouldExpireAReadThatSharesItsBarrierWithABlockedQuery() {
        final CompletableFuture<Boolean> applying = new CompletableFuture<>();
        final CompletableFuture<Boolean> replay = new CompletableFuture<>();
        final CompletableFuture<Boolean> query = new CompletableFuture<>();
        final Counter slow = new Counter() {
            @Override
            public Long apply(long offset, long timeMs, Long command) {
                applying.complete(true);
                replay.join();
                return super.apply(offset, timeMs, command);
            }
        };
        try (var writer = new Counter().start(builder())) {
            writer.submit(1L).join();
            try (var host = slow.start(builder().timeout(Duration.ofSeconds(2)))) {
                // Reads wait until the host is ready, and then share a barrier.
                applying.join();
                var unused = host.read(query::join);
                final CompletableFuture<Long> behind = host.read(slow::sum);
                replay.complete(true);

                assertEquals(
                        ErrorCode.REQUEST_TIMED_OUT,
                        failure(TidemarkException.class, behind).reason());
                query.complete(true);
            }
        }
    }

    @Test
    void shouldFailACommandWhoseResultCodecThrowsAnError() {
        final Error cause = new NoClassDefFoundError("injected");
        final Codec<Long> broken = Codec.of(Counter.LONGS::encode, bytes -> {
            throw cause;
        });
        try (var host = builder().start(new Counter(), Counter.LONGS, broken)) {
            assertSame(
                    cause, failure(IllegalStateException.class, host.submit(1L)).getCause());
        }
    }
}
