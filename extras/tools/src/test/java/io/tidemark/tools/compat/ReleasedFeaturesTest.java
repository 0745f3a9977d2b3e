package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.LogConfig;
import io.tidemark.log.LogStore;
import io.tidemark.log.LogStoreConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The directories of {@link SampleFeatures}, as a release wrote them, open and keep their lists of features. */
@Timeout(180)
class ReleasedFeaturesTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(from = "FIFTH")
    void shouldReadAndKeepEachList(ReleasedFiles release) throws IOException {
        release.extract("features", directory);
        for (String name : List.of("none", "transactions", "archive", "both", "downgraded")) {
            List<String> lines = new ArrayList<>();
            try (LogStore store = LogStore.open(directory.resolve(name), LogStoreConfig.defaults())) {
                lines.add(SampleFeatures.features(store));
                LogConfig.Builder config = LogConfig.builder();
                if (Files.exists(SampleArchive.objects(directory, name))) {
                    config.remote(SampleArchive.store(directory, name));
                }
                lines.addAll(SampleLogs.content(store.openShared("orders", config.build())));
            }
            // A downgrade to 0.4 has removed the list, and the open stores it again.
            lines.addAll(SampleFeatures.storedList(directory.resolve(name)));
            assertEquals(Files.readAllLines(directory.resolve(name + ".txt")), lines, name);
        }
    }
}
