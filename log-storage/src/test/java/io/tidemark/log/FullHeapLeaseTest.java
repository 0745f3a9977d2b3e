package io.tidemark.log;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.segment.FullHeapLeaseMain;
import io.tidemark.log.segment.FullHeapLeaseMain.Step;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A full heap neither hides a lease, whose file would be trimmed under its reader, nor leaks the mapping. */
@Tag("long")
class FullHeapLeaseTest {
    @ParameterizedTest
    @EnumSource(Step.class)
    void shouldRememberALeaseWhicheverAllocationFails(Step step, @TempDir Path root) throws Exception {
        try (Log log = Log.openSingleWriter(
                root, Unflushed.builder().indexIntervalBytes(1).build())) {
            for (int i = 0; i < 2000; i++) {
                log.append(new byte[1]);
            }
        }
        final List<String> arguments = List.of(root.resolve("log-0").toString(), step.name());
        try (ForkedJvm jvm = ForkedJvm.start(root, FullHeapLeaseMain.class, arguments)) {
            final String output = jvm.awaitSuccess();
            assertTrue(output.matches("(?s).*failures=[1-9].*"), output);
        }
    }
}
