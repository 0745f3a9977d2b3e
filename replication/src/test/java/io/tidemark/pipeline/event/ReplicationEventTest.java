package io.tidemark.pipeline.event;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.transport.Frame;
import io.tidemark.wire.KafkaAppend;
import io.tidemark.wire.MessageReader;
import io.tidemark.wire.MessageWriter;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ReplicationEventTest {
    /** Receives each mutable field of an event and its parts. */
    private interface Visitor {
        void visit(Object owner, Field field) throws ReflectiveOperationException;
    }

    // A slot is reused, so a field that clear() forgets would leak into an unrelated request.
    @Test
    void shouldBeEqualToANewEventOnceCleared() throws ReflectiveOperationException {
        Map<String, Object> empty = values(new ReplicationEvent());
        ReplicationEvent event = new ReplicationEvent();
        visit(event, (owner, field) -> field.set(owner, otherThan(field.get(owner), field.getType())));
        values(event).forEach((name, value) -> assertNotEquals(empty.get(name), value, name));
        event.clear();
        assertEquals(empty, values(event));
    }

    @Test
    void shouldDecodeTheOriginFromTheLeaderEpoch() {
        ProduceRequest request = new ProduceRequest();
        fill(request, KafkaAppend.OLDEST_BATCH);
        assertEquals(AppendOrigin.RESUMING_CLIENT, request.origin());
        assertEquals(ProduceRequest.ANY, request.leaderEpoch());
        assertTrue(request.isOldestBatch());
        fill(request, KafkaAppend.ANY_BATCH);
        assertEquals(AppendOrigin.RESUMING_CLIENT, request.origin());
        assertFalse(request.isOldestBatch());
        fill(request, 4);
        assertEquals(AppendOrigin.CLIENT, request.origin());
        assertEquals(4, request.leaderEpoch());
    }

    private static void fill(ProduceRequest request, int leaderEpoch) {
        MessageWriter writer = new MessageWriter();
        writer.produceRequest().leaderEpoch(leaderEpoch);
        request.fill(new MessageReader().produceRequest(writer.buffer(), 0, writer.length()), new Frame(), 0);
    }

    private static Map<String, Object> values(ReplicationEvent event) throws ReflectiveOperationException {
        Map<String, Object> values = new TreeMap<>();
        visit(event, (owner, field) -> {
            Object value = field.get(owner);
            // The stand-ins for references are not initialized, so their methods must not be called.
            boolean isValue = value == null
                    || field.getType().isPrimitive()
                    || field.getType().isEnum();
            values.put(
                    owner.getClass().getSimpleName() + "." + field.getName(),
                    isValue ? value : "object " + System.identityHashCode(value));
        });
        return values;
    }

    private static void visit(Object owner, Visitor visitor) throws ReflectiveOperationException {
        for (Field field : owner.getClass().getDeclaredFields()) {
            field.setAccessible(true);
            if (!Modifier.isFinal(field.getModifiers())) {
                visitor.visit(owner, field);
            } else if (!Modifier.isStatic(field.getModifiers())) {
                visit(field.get(owner), visitor);
            }
        }
    }

    private static Object otherThan(Object value, Class<?> type) throws ReflectiveOperationException {
        if (type.isPrimitive()) {
            return value instanceof Boolean flag ? (Object) !flag : (Object) 7;
        } else if (type.isEnum()) {
            return type.getEnumConstants()[type.getEnumConstants()[0].equals(value) ? 1 : 0];
        } else if (type.isArray()) {
            return new byte[0];
        } else if (type.isInterface()) {
            return Proxy.newProxyInstance(
                    ReplicationEvent.class.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> null);
        }
        Field unsafe = Class.forName("sun.misc.Unsafe").getDeclaredField("theUnsafe");
        unsafe.setAccessible(true);
        return unsafe.getType().getMethod("allocateInstance", Class.class).invoke(unsafe.get(null), type);
    }
}
