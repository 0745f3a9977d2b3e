package io.tidemark.sim;

import io.tidemark.conductor.session.StoreOpener;
import io.tidemark.coordination.ConnectionLostException;
import io.tidemark.coordination.Coordination;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The simulated cluster has one coordination store. */
final class OnlyStore implements StoreOpener {
    @Override
    public CompletionStage<Coordination> open(String uri) {
        return CompletableFuture.failedFuture(new ConnectionLostException("no such store: uri=" + uri));
    }

    @Override
    public void close(Coordination client) {
        client.close();
    }
}
