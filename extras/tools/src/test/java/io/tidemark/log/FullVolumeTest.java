package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.testing.OptionalProgram;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs each case of {@link FullVolumeMain} on real file systems. Only the child process sees the mount. */
@Tag("long")
@EnabledOnOs(OS.LINUX)
@Execution(ExecutionMode.SAME_THREAD)
class FullVolumeTest {
    /** The smallest size that mkfs.xfs accepts is 300 MiB. */
    private static final long VOLUME_BYTES = 310 << 20;

    @TempDir
    Path root;

    static Stream<Arguments> cases() {
        return Stream.of("ext4", "xfs", "btrfs")
                .flatMap(type -> Stream.of(FullVolumeMain.Case.values()).map(each -> Arguments.of(type, each)));
    }

    @ParameterizedTest
    @MethodSource("cases")
    void shouldFreeAFullVolume(String type, FullVolumeMain.Case each) throws IOException, InterruptedException {
        assumeTrue(
                Files.isWritable(Path.of("/dev/loop-control")) && run("unshare", "--mount", "true") == 0,
                "mounting a loop device is not permitted; run the tests as root");
        Path mkfs = OptionalProgram.require("mkfs." + type, "install e2fsprogs, xfsprogs and btrfs-progs");
        Path image = root.resolve("image");
        try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
            file.setLength(VOLUME_BYTES);
        }
        assertEquals(0, run(mkfs.toString(), "-q", image.toString()));
        String volume = Files.createDirectory(root.resolve("volume")).toString();
        List<String> mounted = List.of(
                "unshare",
                "--mount",
                "bash",
                "-c",
                "mount -o loop \"$0\" \"$1\" && exec \"${@:2}\"",
                image.toString(),
                volume);
        try (ForkedJvm jvm = ForkedJvm.start(mounted, root, FullVolumeMain.class, List.of(each.name(), volume))) {
            assertTrue(jvm.awaitSuccess().endsWith("done\n"), jvm::output);
        }
    }

    private static int run(String... command) throws IOException, InterruptedException {
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start()
                .waitFor();
    }
}
