package io.tidemark.log.memory;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.BatchBuilder;
import io.tidemark.log.Log;
import io.tidemark.log.io.MappedFile;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.ReadOnlyBufferException;
import java.nio.file.Path;
import java.util.List;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Where the buffer without Unsafe differs from Agrona's. {@link SafeBufferPropertyTest} covers the rest. */
class SafeBufferTest {
    private static final byte[] VALUE = "two pears".getBytes(UTF_8);

    private final ByteBuffer memory = ByteBuffer.allocateDirect(VALUE.length).put(VALUE);
    private final MappedFile file = new MappedFile(memory, () -> {});

    @Test
    void shouldNameTheFlagAndAnAlternativeForWhatNeedsAnAddress() {
        assertAdvice("copy its bytes with getBytes", file.contents()::addressOffset);
        assertAdvice("wrap a byte array or a ByteBuffer", () -> file.contents().wrap(4096, 1));

        final byte[] copy = new byte[VALUE.length];
        file.contents().getBytes(0, copy);
        assertArrayEquals(VALUE, copy);
        final MutableDirectBuffer view = Buffers.empty();
        view.wrap(memory);
        assertEquals(file.contents(), view);
    }

    private static void assertAdvice(String advice, Executable call) {
        final String message =
                assertThrows(UnsupportedOperationException.class, call).getMessage();
        assertTrue(
                message.endsWith(
                        advice + ", or start the JVM with --add-exports java.base/jdk.internal.misc=ALL-UNNAMED"),
                message);
    }

    @Test
    @Tag("flag")
    void shouldHaveAnAddressWithTheFlag() {
        final MutableDirectBuffer view = Buffers.empty();
        view.wrap(file.contents().addressOffset(), VALUE.length);

        assertEquals(new UnsafeBuffer(VALUE), view);
    }

    // An agent can export the package after Tidemark has chosen its buffers.
    @Test
    @Tag("flag")
    void shouldGiveAnUnsafeBufferNoAddress() {
        final SafeBuffer safe = new SafeBuffer();
        safe.wrap(memory);
        final UnsafeBuffer unsafe = new UnsafeBuffer(new byte[VALUE.length]);
        final UnsafeBuffer bare = new UnsafeBuffer(file.contents().addressOffset(), VALUE.length);

        assertThrows(UnsupportedOperationException.class, () -> unsafe.wrap(safe, 0, 0));
        assertThrows(UnsupportedOperationException.class, () -> unsafe.putBytes(0, safe, 0, 0));
        assertThrows(UnsupportedOperationException.class, () -> safe.wrap(bare));
        safe.wrap(memory.asReadOnlyBuffer());
        assertThrows(ReadOnlyBufferException.class, () -> safe.putBytes(0, bare, 0, 1));
    }

    @Test
    void shouldRespectAReadOnlyByteBuffer() {
        for (final ByteBuffer bytes : List.of(memory, ByteBuffer.wrap(VALUE.clone()))) {
            final MutableDirectBuffer buffer = Buffers.wrap(bytes.asReadOnlyBuffer());

            assertNull(buffer.byteArray());
            assertThrows(ReadOnlyBufferException.class, () -> buffer.putLong(0, 1));
            assertThrows(ReadOnlyBufferException.class, () -> buffer.setMemory(0, 1, (byte) 1));
            assertThrows(ReadOnlyBufferException.class, () -> buffer.putBytes(0, Buffers.wrap(VALUE), 1, 8));
            assertEquals(Buffers.wrap(VALUE), buffer);
        }
    }

    @Test
    void shouldAppendBatchesFromEveryKindOfBuffer(@TempDir Path directory) {
        final BatchBuilder builder = new BatchBuilder(1024);
        builder.append(1, null, VALUE);
        builder.build(-1, (short) -1, -1);
        final int length = builder.length();
        final ByteBuffer heap = ByteBuffer.allocate(length + 3);
        builder.buffer().getBytes(0, heap, 3, length);
        final DirectBuffer readOnly = Buffers.wrap(heap.asReadOnlyBuffer(), 3, length);
        final List<DirectBuffer> batches = List.of(
                readOnly,
                ofAnotherClass(readOnly),
                ofAnotherClass(builder.buffer()),
                ofAnotherClass(Buffers.wrap(heap, 3, length)));

        try (Log log = Log.open(directory)) {
            for (final DirectBuffer batch : batches) {
                final long offset = log.replica().append(batch, 0, length, 0);
                assertArrayEquals(VALUE, log.read(offset, 1).get(0).value());
            }
        }
    }

    private static DirectBuffer ofAnotherClass(DirectBuffer buffer) {
        return (DirectBuffer) Proxy.newProxyInstance(
                DirectBuffer.class.getClassLoader(),
                new Class<?>[] {DirectBuffer.class},
                (proxy, method, arguments) -> method.invoke(buffer, arguments));
    }
}
