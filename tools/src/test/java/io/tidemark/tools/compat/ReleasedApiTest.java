package io.tidemark.tools.compat;

import static org.junit.jupiter.api.Assertions.assertEquals;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Programs, scripts and configuration files written for the release keep working. */
class ReleasedApiTest {
    private static final String ADVICE = "released API changed; add and deprecate instead, see CONTRIBUTING.md";

    @Test
    void shouldKeepEveryTypeAndMember() throws IOException {
        Map<String, ApiSignatures> released = ApiSignatures.parse(ReleasedFiles.lines("api.txt"));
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
        assertEquals("", String.join("\n", breaks), ADVICE);
    }

    @Test
    void shouldKeepEveryName(@TempDir Path directory) throws IOException {
        Set<String> missing = new TreeSet<>(ReleasedFiles.lines("names.txt"));
        assertTrue(missing.removeAll(PublicNames.collect(directory)));
        assertEquals(Set.of(), missing, ADVICE);
    }

    @Test
    void shouldApplyEveryBrokerKey() throws IOException {
        Properties all = new Properties();
        all.load(new StringReader(String.join("\n", ReleasedFiles.lines("broker.properties"))));
        BrokerConfig config = BrokerConfig.from(all);
        assertEquals(config, BrokerConfig.from(all));
        for (String key : all.stringPropertyNames()) {
            if (!Set.of("broker.id", "data.directory", "coordination").contains(key)) {
                Properties others = (Properties) all.clone();
                others.remove(key);
                assertNotEquals(config, BrokerConfig.from(others), "the key has no effect: key=" + key);
            }
        }
    }
}
