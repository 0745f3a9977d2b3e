package io.tidemark.coordination.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.tidemark.coordination.Await;
import io.tidemark.coordination.Coordination;
import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.Coordinations;
import io.tidemark.coordination.Key;
import io.tidemark.coordination.OutcomeUnknownException;
import io.tidemark.coordination.ReadMode;
import io.tidemark.coordination.Txn;
import io.tidemark.testing.NeedsEtcd;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NeedsEtcd
class EtcdQuotaTest {
    @Test
    @Tag("slow")
    void shouldReportAnUnknownOutcomeWhenTheDatabaseIsFull(@TempDir Path directory) {
        try (EtcdServer server =
                        EtcdServer.start(directory, Optional.empty(), List.of("--quota-backend-bytes=200000"));
                Coordination client = Coordinations.open(
                        server.uri("/test"),
                        CoordinationConfig.builder()
                                .operationTimeout(Await.DEADLINE)
                                .build())) {
            CompletionException full = assertThrows(CompletionException.class, () -> fill(client));
            assertInstanceOf(OutcomeUnknownException.class, full.getCause());
            assertTrue(String.valueOf(full.getMessage()).contains("database space exceeded"));
            assertTrue(Await.value(client.get(Key.of("/k0"), ReadMode.LINEARIZABLE))
                    .isPresent());
        }
    }

    private static void fill(Coordination client) {
        for (int i = 0; i < 10_000; i++) {
            client.commit(Txn.builder()
                            .create(Key.of("/k" + i), new byte[10_000])
                            .build())
                    .toCompletableFuture()
                    .join();
        }
    }

    @Test
    void shouldTrustOnlyLimitsThatAreCheckedBeforeTheProposal() {
        assertEquals(EtcdReply.Outcome.REJECTED, outcome("etcdserver: too many requests"));
        assertEquals(EtcdReply.Outcome.LIMIT_EXCEEDED, outcome("gRPC message exceeds maximum size"));
    }

    private static EtcdReply.Outcome outcome(String text) {
        return new EtcdReply<String>(Status.RESOURCE_EXHAUSTED.withDescription(text), null, true).outcome();
    }
}
