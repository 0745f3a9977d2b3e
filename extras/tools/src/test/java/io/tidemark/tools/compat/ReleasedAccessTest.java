package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The credentials and access rules of a release allow what they allowed then, and nothing else. */
@Tag("slow")
@Timeout(180)
class ReleasedAccessTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "FIRST")
    void shouldAcceptEveryUserOfACredentialsFile(ReleasedFiles release) throws IOException {
        release.extract("standalone", directory);
        assertEquals(List.of("billing", "zo\u00eb"), SampleStandalone.logIn(directory));
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "FIRST")
    void shouldAllowWhatTheReleaseAllowedAndNothingThatNoneDid(ReleasedFiles release, @TempDir Path scratch)
            throws IOException {
        release.extract("access", directory);
        Set<String> allowed = SampleAccess.allowed(directory, scratch);

        assertEquals(
                List.of(),
                expected("allowed.txt").stream()
                        .filter(line -> !allowed.contains(line))
                        .toList(),
                "now denied");
        for (ReleasedFiles any : EnumSet.complementOf(EnumSet.of(ReleasedFiles.FIRST))) {
            Path files = Files.createDirectory(scratch.resolve(any.name()));
            any.extract("access", files);
            Files.readAllLines(files.resolve("allowed.txt")).forEach(allowed::remove);
        }
        assertEquals(Set.of(), allowed, "allowed by no release");
    }

    private List<String> expected(String name) throws IOException {
        return Files.readAllLines(directory.resolve(name));
    }
}
