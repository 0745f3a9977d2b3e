package io.tidemark.conductor.session;

import io.tidemark.coordination.Coordination;
import java.util.concurrent.CompletionStage;

/** Opens clients of the stores that a cluster moves to. Thread-safe; no method blocks. */
public interface StoreOpener {
    /** Opens a client with the credentials that this broker has for that URI. */
    CompletionStage<Coordination> open(String uri);

    /** Closes a client, unless the host application owns it. */
    void close(Coordination client);
}
