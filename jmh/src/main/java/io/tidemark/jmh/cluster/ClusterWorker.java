package io.tidemark.jmh.cluster;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.agrona.IoUtil;

/**
 * Starts one cluster and takes a sample for each line {@code LOAD MILLISECONDS} of standard input. For example, with
 * the argument {@code tidemark_tcp}: {@code throughput:100:3:none 2000}. A second argument replaces {@code
 * jmh/target/peers} as the directory of the peers' class paths and of the cloud disk's library.
 */
public final class ClusterWorker {
    /** Starts an output line that continues with {@code name=value} metrics. Libraries may print other lines. */
    public static final String REPLY = "sample ";

    private ClusterWorker() {}

    public static void main(String[] arguments) {
        // The nodes' threads would keep a failed worker running.
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            System.exit(1);
        });
        try {
            serve(
                    ClusterType.valueOf(arguments[0].toUpperCase(Locale.ROOT)),
                    Path.of(arguments.length > 1 ? arguments[1] : "jmh/target/peers"));
        } catch (Exception e) {
            throw new IllegalStateException("the cluster failed", e);
        }
        System.exit(0);
    }

    private static void serve(ClusterType type, Path peers) throws Exception {
        Path directory = Files.createTempDirectory("tidemark-cluster");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            ProcessHandle.current().children().forEach(node -> {
                node.destroyForcibly();
                node.onExit().join();
            });
            IoUtil.delete(directory.toFile(), true);
        }));
        Site site = new Site(directory, peers);
        RunningCluster cluster = type.start(site);
        Failovers failovers = new Failovers(site, cluster);
        QuietPartitions quiet = new QuietPartitions(site, cluster);
        Map<Load, GroupJoins> groups = new HashMap<>();
        Map<Load, Integer> seeds = new HashMap<>();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] words = line.split(" ", 2);
            Load load = Load.parse(words[0]);
            if (!type.supports(load)) {
                throw new IllegalArgumentException("unsupported load: cluster=" + type + ", load=" + load);
            }
            site.use(load.disk());
            failovers.restore();
            Map<String, Double> metrics = switch (load.pace()) {
                case FAILOVER, FIRST_FAILOVER, RESTART -> failovers.sample(load);
                case JOIN ->
                    groups.computeIfAbsent(load, key -> new GroupJoins(cluster, key))
                            .sample();
                case ROLL -> new RollingDeployment(cluster, load).sample(seeds.merge(load, 1, Integer::sum));
                case QUIET -> quiet.sample(load, Duration.ofMillis(Long.parseLong(words[1])));
                case TOOLS -> new KafkaTools(site, peers, load).sample(cluster);
                default -> LoadGenerator.sample(cluster, load, Duration.ofMillis(Long.parseLong(words[1])));
            };
            System.out.println(metrics.entrySet().stream()
                    .map(Object::toString)
                    .sorted()
                    .collect(Collectors.joining(" ", REPLY, "")));
        }
    }
}
