package io.tidemark.broker;

import io.tidemark.client.Client;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Helpers for tests of one broker with {@code local:}, in either threading mode. */
final class SingleBroker {
    private SingleBroker() {}

    static BrokerConfig.Builder config(Path directory) {
        return BrokerConfig.builder()
                .brokerId(1)
                .dataDirectory(directory)
                .coordination("local:")
                .lanes(1)
                .segmentBytes(1 << 20);
    }

    /** Creates the topic "t" with one record, and returns the record's offset. */
    static long createAndSend(String address) {
        try (Client client = Client.connect(address)) {
            client.admin().createTopic("t", 1, 1);
        }
        return send(address);
    }

    static long send(String address) {
        try (Client client = Client.connect(address)) {
            return client.producer().send("t", null, new byte[] {7}).join().offset();
        }
    }

    /** Runs a client's work on another thread, and invokes the broker meanwhile if its mode needs that. */
    static long serve(Broker broker, ThreadingMode mode, Supplier<Long> work) {
        CompletableFuture<Long> result = CompletableFuture.supplyAsync(work);
        Cluster.await("the client is done", () -> {
            if (mode == ThreadingMode.INVOKER) {
                broker.invoke();
            }
            return result.isDone();
        });
        return result.join();
    }
}
