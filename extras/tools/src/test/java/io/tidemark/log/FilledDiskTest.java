package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs {@link FilledDiskMain} and {@link ConsumedDiskMain} on a small disk, which only the child process sees. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class FilledDiskTest {
    @TempDir
    Path root;

    @Test
    void shouldFillADiskAndRecoverByTheErrorsAdvice() throws IOException, InterruptedException {
        run(FilledDiskMain.Case.ADMIN);
    }

    @ParameterizedTest
    @EnumSource(names = "ADMIN", mode = EnumSource.Mode.EXCLUDE)
    @Tag("long")
    void shouldRecoverByTheOtherAdvice(FilledDiskMain.Case each) throws IOException, InterruptedException {
        run(each);
    }

    @Test
    void shouldCarryTenTimesTheDiskThroughTwoGroups() throws IOException, InterruptedException {
        run(16, ConsumedDiskMain.class, List.of(disk(), "2"));
    }

    @Test
    @Tag("long")
    void shouldCarryTenTimesTheDiskThroughSegmentsThatNeverFill() throws IOException, InterruptedException {
        run(64, ConsumedDiskMain.class, List.of(disk(), "40"));
    }

    private String disk() {
        return root.resolve("disk").toString();
    }

    private void run(FilledDiskMain.Case each) throws IOException, InterruptedException {
        run(64, FilledDiskMain.class, List.of(each.name(), disk()));
    }

    private void run(int diskMebibytes, Class<?> main, List<String> arguments)
            throws IOException, InterruptedException {
        String disk = Files.createDirectory(Path.of(disk())).toString();
        String script = "mount -t tmpfs -o size=" + diskMebibytes + "m tmpfs \"$0\" && exec \"$@\"";
        List<String> mounted = List.of("unshare", "--map-root-user", "--mount", "bash", "-c", script, disk);
        Process trial = new ProcessBuilder(
                        Stream.concat(mounted.stream(), Stream.of("true")).toList())
                .start();
        assumeTrue(trial.waitFor() == 0, "mounting a tmpfs is not permitted");
        try (ForkedJvm jvm = ForkedJvm.start(mounted, root, main, arguments)) {
            assertTrue(jvm.awaitSuccess().endsWith("done\n"), jvm::output);
        }
    }
}
