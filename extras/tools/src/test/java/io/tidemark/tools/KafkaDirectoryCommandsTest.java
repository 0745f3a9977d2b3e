package io.tidemark.tools;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.BatchBuilder;
import io.tidemark.tools.verify.TestSegment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The log commands on files that only Kafka writes. */
class KafkaDirectoryCommandsTest {
    @TempDir
    Path root = Path.of("");

    private Path partition() throws IOException {
        Path partition = Files.createDirectories(root.resolve("orders-0"));
        Files.writeString(partition.resolve("partition.metadata"), "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ");
        return partition;
    }

    /** Writes a segment of one batch; as a control batch it is an abort marker. */
    private Path segment(long offset, int attributes) throws IOException {
        BatchBuilder builder = new BatchBuilder(256);
        builder.append(1000, new byte[4], new byte[6]);
        byte[] bytes = new byte[builder.build(7, (short) 0, 0)];
        builder.buffer().getBytes(0, bytes);
        bytes[22] = (byte) attributes;
        CRC32C crc = new CRC32C();
        crc.update(bytes, 21, bytes.length - 21);
        ByteBuffer.wrap(bytes).putLong(0, offset).putInt(12, 0).putInt(17, (int) crc.getValue());
        return Files.write(partition().resolve(String.format("%020d.log", offset)), bytes);
    }

    @ParameterizedTest
    @CsvSource({"3 2,false", "3 3,false", "3 4,false", "3 1,true", "0 3,true"})
    void shouldAcceptDeletedEpochsAndPreallocatedIndexes(String entry, boolean isWrong) throws IOException {
        Path partition = partition();
        TestSegment.at(0).batch(0, "a", "b").batch(3, "c", "d").write(partition, 0);
        Files.writeString(partition.resolve("leader-epoch-checkpoint"), "0\n1\n" + entry + "\n");
        Files.write(partition.resolve("00000000000000000000.index"), new byte[2400]);
        Files.write(partition.resolve("00000000000000000000.timeindex"), new byte[2400]);

        CommandRun verify = CommandRun.of("log", "verify", partition.toString());
        assertEquals(0, verify.exitCode(), verify.describe());
        assertEquals(isWrong, !verify.out().isEmpty(), verify.describe());
        CommandRun dump = CommandRun.of("log", "dump", "--indexes", partition.toString());
        assertEquals(0, dump.exitCode(), dump.describe());
    }

    @Test
    void shouldMarkRecordsThatALaterSegmentAborts() throws IOException {
        Path first = segment(0, 0x10);
        segment(1, 0x30);
        segment(2, 0x10);
        for (Path path : List.of(first, root)) {
            CommandRun run = CommandRun.of("log", "dump", "--records", path.toString());
            assertEquals(
                    2,
                    run.outLines().stream()
                            .filter(line -> line.contains("aborted=true"))
                            .count(),
                    run.describe());
        }
    }

    @Test
    void shouldNotRecoverAnUnknownCodec() throws IOException {
        Files.writeString(root.resolve("meta.properties"), "version=0\nbroker.id=0\n");
        Path file = segment(0, 7);
        byte[] before = Files.readAllBytes(file);

        CommandRun run = CommandRun.of("log", "recover", root.toString());

        assertEquals(1, run.exitCode(), run.describe());
        assertTrue(run.out().contains("UNSUPPORTED") && run.out().contains("codec"), run.describe());
        assertArrayEquals(before, Files.readAllBytes(file));
    }
}
