package io.tidemark.log.io.fake;

import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.ObjectStoreContract;

/** The contract on a network that delivers every request twice, as a client does after a lost reply. */
class RepeatingMemoryObjectStoreTest extends ObjectStoreContract {
    private final MemoryObjectStore shared = new MemoryObjectStore();

    @Override
    protected ObjectStore newClient() {
        final MemoryObjectStore client = shared.newClient();
        client.use((operation, key, request) -> {
            request.run();
            request.run();
        });
        return client;
    }

    @Override
    protected boolean repeatsRequests() {
        return true;
    }
}
