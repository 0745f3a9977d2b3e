package io.tidemark.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.wire.FrameDescriptor;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Over a real socket, each frame arrives once, whole and in order, however writes, pauses and resumes interleave. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class NettyBackPressureTest {
    private static final int FRAMES = 300;
    private static final int HEADER_BYTES = FrameDescriptor.HEADER_LENGTH_MIN;

    /** {@code -Dseed=N} runs one seed. */
    static LongStream seeds() {
        Long seed = Long.getLong("seed");
        return seed == null ? LongStream.range(0, 25) : LongStream.of(seed);
    }

    @ParameterizedTest(name = "seed={0}")
    @MethodSource("seeds")
    void shouldEchoTheStreamUnchanged(long seed) throws IOException {
        System.out.println("seed=" + seed);
        Random random = new Random(seed);
        ByteBuffer sent = randomFrames(random);
        ByteBuffer echoed = ByteBuffer.allocate(sent.limit());
        PausingEcho echo = new PausingEcho(random);
        try (Transport transport = NettyTransport.factory().open("echo");
                SocketChannel peer = SocketChannel.open(transport.listen("127.0.0.1", 0, accepted -> echo))) {
            peer.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
            while (echo.connection == null) {
                transport.park(1_000_000);
            }
            while (echoed.hasRemaining() && !Thread.currentThread().isInterrupted()) {
                switch (random.nextInt(6)) {
                    case 0, 1 -> {
                        int length = Math.min(sent.remaining(), 1 + random.nextInt(1 << random.nextInt(17)));
                        sent.position(sent.position() + peer.write(sent.slice(sent.position(), length)));
                    }
                    case 2 -> echo.setReading(random.nextInt(4) > 0);
                    case 3 -> peer.read(echoed);
                    default -> transport.poll();
                }
                assertFalse(echo.isClosed(), () -> "cause=" + echo.cause);
            }
        }
        assertEquals(-1, sent.flip().mismatch(echoed.flip()), "first differing byte");
        assertEquals(FRAMES, echo.payloads.size());
    }

    private static ByteBuffer randomFrames(Random random) {
        // A few frames are larger than one read.
        int[] lengths = new int[FRAMES];
        Arrays.setAll(
                lengths,
                i -> random.nextInt(random.nextInt(150) == 0 ? 2 * ReceiveBuffer.CAPACITY : 1 << random.nextInt(13)));
        ByteBuffer stream = ByteBuffer.allocate(
                        Arrays.stream(lengths).sum() + FRAMES * (FrameDescriptor.HEADER_OFFSET + HEADER_BYTES))
                .order(FrameDescriptor.BYTE_ORDER);
        for (int length : lengths) {
            byte[] bytes = new byte[HEADER_BYTES + length];
            random.nextBytes(bytes);
            stream.putInt((int) FrameDescriptor.frameLength(HEADER_BYTES, length))
                    .putInt(HEADER_BYTES)
                    .put(bytes);
        }
        return stream.flip();
    }

    /** Sends each frame back, and pauses and resumes from inside its callbacks, as a lane does. */
    private static final class PausingEcho extends RecordingHandler {
        private final Random random;
        private boolean reading = true;

        PausingEcho(Random random) {
            this.random = random;
        }

        void setReading(boolean on) {
            reading = on;
            connection().setReading(on);
        }

        @Override
        public void onFrame(Connection from, Frame frame) {
            assertTrue(reading, "a frame arrived while paused");
            super.onFrame(from, frame);
            from.send(
                    frame.buffer(),
                    frame.headerIndex(),
                    frame.headerLength(),
                    frame.buffer(),
                    frame.payloadIndex(),
                    frame.payloadLength());
            while (random.nextInt(4) == 0) {
                setReading(!reading);
            }
        }

        @Override
        public void onReadComplete(Connection from) {
            from.flush();
            if (random.nextInt(4) == 0) {
                setReading(!reading);
            }
        }
    }
}
