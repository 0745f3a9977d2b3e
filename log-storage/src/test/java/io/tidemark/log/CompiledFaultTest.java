package io.tidemark.log;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.memory.Buffers;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Optimized code reads a truncated mapping through the buffer without Unsafe. Windows cannot truncate one. */
@Tag("slow")
@DisabledOnOs(OS.WINDOWS)
class CompiledFaultTest {
    /** The program of the other process. */
    static final class Reader {
        private static final int WARM_UP_READS = 100_000_000;

        private Reader() {}

        public static void main(String[] arguments) throws IOException {
            try (FileChannel file = FileChannel.open(Path.of(arguments[0]), CREATE, READ, WRITE)) {
                final DirectBuffer buffer = Buffers.wrap(file.map(FileChannel.MapMode.READ_WRITE, 0, 4096));
                long sum = 0;
                for (int i = 0; i <= WARM_UP_READS; i += 1000) {
                    sum += sum(buffer, 1000);
                }
                file.truncate(0);
                // The JVM throws the error by the time that it has allocated an array of arrays.
                System.out.println(new byte[(int) (sum + sum(buffer, 1)) & 1][0].length);
            } catch (final InternalError e) {
                System.out.println("caught the fault");
            }
        }

        private static long sum(DirectBuffer buffer, int count) {
            long sum = 0;
            for (int i = 0; i < count; i++) {
                sum += buffer.getInt(i);
            }
            return sum;
        }
    }

    @Test
    void shouldThrowWhenAnIntThatIsWidenedCannotBeRead(@TempDir Path directory) throws Exception {
        try (ForkedJvm jvm = ForkedJvm.start(
                directory, Reader.class, List.of(directory.resolve("file").toString()))) {
            final String output = jvm.awaitSuccess();
            assertTrue(output.contains("caught the fault"), output);
        }
    }
}
