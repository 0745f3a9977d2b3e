package io.tidemark.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fails if a Surefire execution has the wrong JVM options. Only the execution {@code flag} has Agrona's flag. */
class JvmModeTest {
    @Test
    @Tag("windows")
    void shouldRunWithoutTheFlag() {
        assertFalse(Object.class.getModule().isExported("jdk.internal.misc", UnsafeBuffer.class.getModule()));
        assertFalse(new BatchBuilder(1024).buffer() instanceof UnsafeBuffer);
    }

    @Test
    @Tag("c2")
    void shouldRunWithoutTheFlagInTheOptimizingJvm() {
        shouldRunWithoutTheFlag();
    }

    @Test
    @Tag("flag")
    void shouldUseAgronasBuffersAndAcceptThoseOfTheCallerWithTheFlag(@TempDir Path directory) {
        final byte[] value = "two pears".getBytes(UTF_8);
        final ByteBuffer memory = ByteBuffer.allocateDirect(value.length).put(value);
        final BatchBuilder builder = new BatchBuilder(1024);
        assertInstanceOf(UnsafeBuffer.class, builder.buffer());

        // A buffer on a bare address has neither an array nor a ByteBuffer.
        final UnsafeBuffer bare = new UnsafeBuffer(new UnsafeBuffer(memory).addressOffset(), value.length);
        try (Log log = Unflushed.open(directory)) {
            builder.append(1, bare, 0, value.length);
            log.append(builder);

            assertArrayEquals(value, log.read(0, 1).get(0).value());
        } finally {
            Reference.reachabilityFence(memory);
        }
    }
}
