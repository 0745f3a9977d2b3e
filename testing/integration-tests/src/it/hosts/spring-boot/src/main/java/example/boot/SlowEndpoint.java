package example.boot;

import io.tidemark.client.Client;
import java.util.concurrent.CompletableFuture;
import org.springframework.context.SmartLifecycle;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Holds a request until graceful shutdown begins, and then produces a record for it. */
@RestController
class SlowEndpoint implements SmartLifecycle {
    private static final int GRACEFUL_SHUTDOWN_PHASE = DEFAULT_PHASE - 1024;

    final CompletableFuture<Void> entered = new CompletableFuture<>();
    private final CompletableFuture<Void> stopping = new CompletableFuture<>();
    private final Client client;

    SlowEndpoint(Client client) {
        this.client = client;
    }

    @GetMapping("/slow")
    CompletableFuture<String> slow() {
        entered.complete(null);
        return stopping.thenComposeAsync(unused -> client.producer().send("events", null, new byte[1]))
                .thenApply(sent -> "offset=" + sent.offset());
    }

    @Override
    public int getPhase() {
        return GRACEFUL_SHUTDOWN_PHASE;
    }

    @Override
    public void start() {}

    @Override
    public void stop() {
        stopping.complete(null);
    }

    @Override
    public boolean isRunning() {
        return !stopping.isDone();
    }
}
