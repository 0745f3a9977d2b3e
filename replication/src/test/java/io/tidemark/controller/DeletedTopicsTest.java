package io.tidemark.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.UUID;
import org.junit.jupiter.api.Test;

class DeletedTopicsTest {
    @Test
    void shouldForgetOnlyTheOldestAboveTheLimit() {
        DeletedTopics deleted = new DeletedTopics();
        for (int i = 0; i < DeletedTopics.KEPT; i++) {
            assertTrue(deleted.add(new UUID(0, i)));
        }
        assertFalse(deleted.add(new UUID(0, 0)));

        deleted.add(new UUID(1, 0));

        assertFalse(deleted.contains(new UUID(0, 0)));
        assertTrue(deleted.contains(new UUID(0, 1)));
        assertEquals(DeletedTopics.KEPT, deleted.all().size());
    }
}
