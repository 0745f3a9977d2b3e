package io.tidemark.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RecordAllocatorTest {
    private final RecordAllocator allocator = new RecordAllocator();

    private ByteBuf record() {
        return allocator.heapBuffer(RecordAllocator.ARRAY_BYTES);
    }

    @Test
    void shouldReuseAnArrayOnlyAfterItsLastRelease() {
        ByteBuf first = record().writeByte(1).retain();
        byte[] array = first.array();
        first.release();
        assertNotSame(array, record().array());
        first.release();
        ByteBuf next = record();
        assertSame(array, next.array());
        assertEquals(0, next.readableBytes());
    }

    @Test
    void shouldNotTakeBackAnArrayFromAnotherThread() {
        ByteBuf moved = record();
        byte[] array = moved.array();
        CompletableFuture.runAsync(moved::release, task -> new Thread(task).start())
                .join();
        assertNotSame(array, record().array());
    }

    @Test
    void shouldKeepALimitedNumberOfArrays() {
        int count = RecordAllocator.FREE_MAX + 1;
        List<ByteBuf> records = Stream.generate(this::record).limit(count).toList();
        List<byte[]> arrays = records.stream().map(ByteBuf::array).toList();
        records.forEach(ByteBuf::release);
        assertEquals(
                RecordAllocator.FREE_MAX,
                Stream.generate(this::record)
                        .limit(count)
                        .map(ByteBuf::array)
                        .filter(arrays::contains)
                        .count());
    }
}
