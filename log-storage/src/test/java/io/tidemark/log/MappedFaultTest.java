package io.tidemark.log;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.format.BatchChecksum;
import io.tidemark.log.memory.Buffers;
import io.tidemark.log.memory.NativeMemory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.agrona.MutableDirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every kind of access to a page that cannot be read must throw. A truncation raises the signal of a disk error. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class MappedFaultTest {
    private static final int PAGE = 64 << 10;
    private static final int LENGTH = 256;
    private static final int CALLS_TO_COMPILE = 3000;

    private static long sink;
    private static int zero;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "-Xint",
                "-Xbatch -XX:TieredStopAtLevel=1",
                "-Xbatch -XX:-TieredCompilation -XX:CompileThreshold=1000"
            })
    void shouldThrowAndNotCrash(String options, @TempDir Path root) throws Exception {
        final List<String> before = List.of("env", "JAVA_TOOL_OPTIONS=" + options);
        try (ForkedJvm jvm = ForkedJvm.start(before, root, MappedFaultTest.class, List.of(root.toString()))) {
            assertEquals(
                    List.of("silent: []"),
                    jvm.awaitSuccess()
                            .lines()
                            .filter(line -> line.startsWith("silent"))
                            .toList());
        }
    }

    @FunctionalInterface
    private interface Access {
        void run() throws IOException;
    }

    public static void main(String[] arguments) throws IOException {
        final InetSocketAddress loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        try (FileChannel file = FileChannel.open(Path.of(arguments[0], "mapped"), CREATE, READ, WRITE);
                NativeMemory mapping = NativeMemory.map(file, FileChannel.MapMode.READ_WRITE, 2 * PAGE);
                ServerSocketChannel server = ServerSocketChannel.open().bind(loopback);
                SocketChannel socket = SocketChannel.open(server.getLocalAddress())) {
            final Map<String, Access> accesses = accesses(mapping.bytes());
            for (final Access access : accesses.values()) {
                for (int i = 0; i < CALLS_TO_COMPILE; i++) {
                    access.run();
                }
            }
            accesses.put("socket", () -> socket.write(mapping.bytes().slice(PAGE, LENGTH)));
            file.truncate(PAGE);
            accesses.values().removeIf(MappedFaultTest::throwsFault);
            System.out.println("silent: " + accesses.keySet());
        }
    }

    private static Map<String, Access> accesses(ByteBuffer mapping) {
        // The ranges begin on a readable page. All bytes stay 0, so that a comparison reads to the end.
        final MutableDirectBuffer mapped = Buffers.wrap(mapping, PAGE - LENGTH / 2, LENGTH);
        final int lost = LENGTH - Long.BYTES;
        final byte[] array = new byte[LENGTH];
        final MutableDirectBuffer direct = Buffers.wrap(ByteBuffer.allocateDirect(LENGTH));
        final BatchChecksum checksum = new BatchChecksum();
        final Map<String, Access> accesses = new LinkedHashMap<>();
        accesses.put("getByte", () -> sink += mapped.getByte(lost));
        accesses.put("getShort", () -> sink += mapped.getShort(lost, ByteOrder.BIG_ENDIAN));
        accesses.put("getInt", () -> sink += mapped.getInt(lost, ByteOrder.BIG_ENDIAN));
        accesses.put("getLong", () -> sink += mapped.getLong(lost, ByteOrder.BIG_ENDIAN));
        accesses.put("putByte", () -> mapped.putByte(lost, (byte) zero));
        accesses.put("putLong", () -> mapped.putLong(lost, zero, ByteOrder.BIG_ENDIAN));
        accesses.put("few to an array", () -> mapped.getBytes(lost, array, 0, 3));
        accesses.put("to an array", () -> mapped.getBytes(0, array));
        accesses.put("to direct", () -> mapped.getBytes(0, direct, 0, LENGTH));
        accesses.put("from an array", () -> mapped.putBytes(0, array));
        accesses.put("from direct", () -> mapped.putBytes(0, direct, 0, LENGTH));
        accesses.put("compareTo", () -> sink += mapped.compareTo(direct));
        accesses.put("equals", () -> sink += direct.equals(mapped) ? 1 : 0);
        accesses.put("checksum", () -> sink += checksum.sumMapped(mapped, 0, LENGTH));
        return accesses;
    }

    private static boolean throwsFault(Access access) {
        try {
            access.run();
            // As in PendingFault.
            zero = new byte[zero][0].length;
            return false;
        } catch (final InternalError | IOException fault) {
            return true;
        }
    }
}
