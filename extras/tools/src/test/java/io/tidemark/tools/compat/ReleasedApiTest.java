package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.broker.Broker;
import io.tidemark.broker.BrokerConfig;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Programs, scripts and configuration files written for a release keep working. */
class ReleasedApiTest {
    private static final String ADVICE = "released API changed; add and deprecate instead, see CONTRIBUTING.md";

    @ParameterizedTest
    @EnumSource
    void shouldKeepEveryTypeAndMember(ReleasedFiles release) throws IOException {
        Map<String, ApiSignatures> released = ApiSignatures.parse(release.lines("api.txt"));
        assertTrue(released.containsKey(Broker.class.getName()));
        List<String> breaks = new ArrayList<>();
        released.forEach((name, api) -> {
            try {
                Class<?> type = Class.forName(name, false, getClass().getClassLoader());
                api.breaksIn(ApiSignatures.of(type)).forEach(found -> breaks.add(name + ": " + found));
            } catch (ClassNotFoundException removed) {
                breaks.add(name + ": removed");
            }
        });
        // Some records differ between releases, and a record can match only one of them.
        if (release != ReleasedFiles.NEWEST) {
            breaks.removeIf(found -> found.contains(ApiSignatures.OTHER_COMPONENTS));
        }
        assertEquals("", String.join("\n", breaks), ADVICE);
    }

    @Tag("slow")
    @Test
    void shouldKeepEveryName(@TempDir Path directory) throws IOException {
        Set<String> missing = new TreeSet<>();
        for (ReleasedFiles release : ReleasedFiles.values()) {
            missing.addAll(release.lines("names.txt"));
        }
        // Some releases recorded these too, but they need not stay.
        missing.removeIf(name -> name.startsWith("logger ") || name.startsWith("mutant "));
        assertTrue(missing.removeAll(PublicNames.collect(directory)));
        assertEquals(Set.of(), missing, ADVICE);
    }

    @ParameterizedTest
    @EnumSource
    void shouldApplyEveryBrokerKey(ReleasedFiles release) throws IOException {
        Properties all = new Properties();
        all.load(new StringReader(String.join("\n", release.lines("broker.properties"))));
        BrokerConfig config = BrokerConfig.from(all);
        assertEquals(config, BrokerConfig.from(all));
        for (String key : all.stringPropertyNames()) {
            // These are required, or other keys need them.
            if (!Set.of("broker.id", "data.directory", "coordination", "kafka.port")
                    .contains(key)) {
                Properties others = (Properties) all.clone();
                others.remove(key);
                assertNotEquals(config, BrokerConfig.from(others), "the key has no effect: key=" + key);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldReadTheSameValuesFromEveryFile(ReleasedFiles release) throws IOException {
        List<String> samples = SampleConfigurations.split(String.join("\n", release.lines("configurations.txt")));
        assertAll(samples.stream().map(sample -> () -> {
            List<String> changed = new ArrayList<>(sample.lines()
                    .filter(line -> line.startsWith(SampleConfigurations.VALUE))
                    .toList());
            assertFalse(changed.isEmpty(), sample);
            changed.removeAll(assertDoesNotThrow(() -> SampleConfigurations.values(sample), sample));
            assertEquals(List.of(), changed, () -> "these values differ from the release's: " + sample);
        }));
    }
}
