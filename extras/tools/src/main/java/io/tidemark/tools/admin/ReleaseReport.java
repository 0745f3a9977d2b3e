package io.tidemark.tools.admin;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.metadata.Release;
import io.tidemark.tools.cli.JsonText;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;

/**
 * The releases of the brokers in {@code cluster describe}.
 *
 * @param brokers includes those that are down, because they may return with any release
 * @param replies the release of each broker that replied
 */
record ReleaseReport(SortedSet<Integer> brokers, Map<Integer, String> replies) {
    String of(int broker) {
        return replies.getOrDefault(broker, Release.UNKNOWN);
    }

    void lines(PrintStream out) {
        byRelease()
                .forEach(
                        (release, ids) -> out.println("release " + release + ": brokers=" + TopicPrinter.brokers(ids)));
    }

    void write(JsonGenerator json) throws IOException {
        json.writeObjectFieldStart("releases");
        for (Map.Entry<String, List<Integer>> release : byRelease().entrySet()) {
            JsonText.writeBrokers(json, release.getKey(), release.getValue());
        }
        json.writeEndObject();
    }

    private Map<String, List<Integer>> byRelease() {
        Map<String, List<Integer>> ids = new TreeMap<>();
        brokers.forEach(broker ->
                ids.computeIfAbsent(of(broker), release -> new ArrayList<>()).add(broker));
        return ids;
    }
}
