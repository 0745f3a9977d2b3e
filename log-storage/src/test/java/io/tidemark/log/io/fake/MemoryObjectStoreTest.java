package io.tidemark.log.io.fake;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.log.io.ObjectStore;
import io.tidemark.log.io.ObjectStoreContract;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MemoryObjectStoreTest extends ObjectStoreContract {
    private final MemoryObjectStore shared = new MemoryObjectStore();

    @Override
    protected ObjectStore newClient() {
        return shared.newClient();
    }

    @Test
    void shouldApplyAWriteWhoseReplyIsLost() throws IOException {
        shared.use((operation, key, request) -> {
            request.run();
            throw new IOException("the reply is lost");
        });

        assertThrows(IOException.class, () -> shared.replace("key", null, bytes(1)));

        assertArrayEquals(bytes(1), store.get("key", 1).bytes());
    }

    @Test
    void shouldCheckTheConditionOfALateWriteWhenItArrives() throws IOException {
        final List<MemoryObjectStore.Request> late = new ArrayList<>();
        shared.use((operation, key, request) -> {
            late.add(request);
            throw new IOException("timed out");
        });
        assertThrows(IOException.class, () -> shared.replace("taken", null, bytes(1)));
        assertThrows(IOException.class, () -> shared.replace("free", null, bytes(1)));
        assertNull(store.get("free", 1));
        assertNotNull(store.replace("taken", null, bytes(2)));

        late.forEach(MemoryObjectStore.Request::run);

        assertArrayEquals(bytes(2), store.get("taken", 2).bytes());
        assertArrayEquals(bytes(1), store.get("free", 1).bytes());
    }
}
