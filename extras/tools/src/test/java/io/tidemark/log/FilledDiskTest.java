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

/** Runs {@link FilledDiskMain} on a disk of 64 MiB, which only the child process sees. */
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

    private void run(FilledDiskMain.Case each) throws IOException, InterruptedException {
        String disk = Files.createDirectory(root.resolve("disk")).toString();
        String script = "mount -t tmpfs -o size=64m tmpfs \"$0\" && exec \"$@\"";
        List<String> mounted = List.of("unshare", "--map-root-user", "--mount", "bash", "-c", script, disk);
        Process trial = new ProcessBuilder(
                        Stream.concat(mounted.stream(), Stream.of("true")).toList())
                .start();
        assumeTrue(trial.waitFor() == 0, "mounting a tmpfs is not permitted");
        try (ForkedJvm jvm = ForkedJvm.start(mounted, root, FilledDiskMain.class, List.of(each.name(), disk))) {
            assertTrue(jvm.awaitSuccess().endsWith("done\n"), jvm::output);
        }
    }
}
