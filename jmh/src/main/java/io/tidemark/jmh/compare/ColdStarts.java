package io.tidemark.jmh.compare;

import io.tidemark.jmh.cluster.ColdStart;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.agrona.IoUtil;

/** Runs a new JVM for each system in turns. {@link ColdStart} has a round before, to fill the page cache. */
final class ColdStarts {
    private ColdStarts() {}

    static void run(List<Source.Start> starts, Effort effort, Samples samples, Path target) {
        List<Source.Start> sources = new ArrayList<>(starts);
        long startNs = System.nanoTime();
        int firstRound = sources.stream().anyMatch(source -> source.main() == ColdStart.class) ? -1 : 0;
        for (int round = firstRound; effort.needsRound(round, System.nanoTime() - startNs); round++) {
            for (Source.Start source : sources) {
                try {
                    Map<String, Double> metrics = sample(source, target);
                    if (round >= 0) {
                        samples.add(source, metrics);
                    }
                } catch (IOException e) {
                    samples.fail(source, e.toString());
                }
            }
            sources.removeIf(samples::hasFailed);
            Collections.reverse(sources);
        }
    }

    private static Map<String, Double> sample(Source.Start source, Path target) throws IOException {
        Path directory = Files.createTempDirectory("tidemark-start");
        try (ClusterProcess process =
                new ClusterProcess(source.build(), source.type(), target, source.main(), directory)) {
            return process.nextSample("start");
        } finally {
            IoUtil.delete(directory.toFile(), true);
        }
    }
}
