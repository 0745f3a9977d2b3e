package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.testing.NewestRelease;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Only an upgrade step after the newest release lets one of its names or examples fail. */
final class NewestReleaseTest {
    private static final String CHANGELOG = """
            ## 1.1

            ### You must act if

            - **You set `lanes`.** Remove it.

            ### Changed

            - **Only a change.** It needs no step.

            ## 1.0 (commit abc)

            ### You must act if

            - **An earlier step.** It is released.
            """;

    @TempDir
    Path root;

    @Test
    void shouldPromiseEveryNameThatHasNoStep() throws IOException {
        NewestRelease release = withSteps("broker-key rack\n\n== You set `lanes`.\nbroker-key lanes\n");

        assertEquals(Set.of("broker-key rack"), release.promised("names.txt"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"Nowhere.", "Only a change.", "An earlier step.", "You set"})
    void shouldRejectABreakWithoutItsStep(String step) {
        AssertionError error =
                assertThrows(AssertionError.class, () -> withSteps("== " + step + "\nbroker-key lanes\n"));

        assertTrue(error.getMessage().contains("step=" + step + ";"), error::getMessage);
    }

    @Test
    void shouldBeTheLastRecordedRelease() throws IOException {
        Path directory = NewestRelease.in(Path.of("../..")).directory();

        assertEquals(ReleasedFiles.NEWEST.commit(), directory.getFileName().toString());
    }

    private NewestRelease withSteps(String steps) throws IOException {
        Path release = Files.createDirectories(root.resolve("extras/tools/src/test/resources/released/abc"));
        Files.writeString(release.resolve("names.txt"), "broker-key lanes\nbroker-key rack\n");
        Files.writeString(release.resolveSibling("upgrade-steps.txt"), steps);
        Files.writeString(root.resolve("CHANGELOG.md"), CHANGELOG);
        return NewestRelease.in(root);
    }
}
