package io.tidemark.jmh.cluster;

import io.tidemark.jmh.cluster.KafkaClients.KafkaSender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs Kafka's producer performance test on a new topic, and then its consumer performance test, each in a new JVM.
 * The metrics {@code produce-rate} and {@code consume-rate} are the records per second that the tools print. {@code
 * produce-cpu} and {@code consume-cpu} are the brokers' CPU time without their compilers, in ns per byte of the values.
 */
final class KafkaTools {
    private static final int BYTES = 50_000_000;

    /** Each has the number of records, and their rate. The consumer's last column is its rate while it fetches. */
    private static final Pattern PRODUCED = Pattern.compile("(?m)^(\\d+) records sent, ([\\d.]+) records/sec.* 99th");

    private static final Pattern CONSUMED = Pattern.compile("(?m)^(?:[^,\\n]+, ){4}(\\d+), .*, ([\\d.]+)$");

    private final Site site;
    private final String classPath;
    private final Load load;
    private final int records;
    private final Map<String, Double> metrics = new HashMap<>();

    KafkaTools(Site site, Path peers, Load load) throws IOException {
        this.site = site;
        this.load = load;
        classPath = Files.readString(peers.resolve("kafka-tools.classpath")).strip();
        records = BYTES / load.valueBytes();
    }

    Map<String, Double> sample(RunningCluster cluster) throws Exception {
        KafkaSender topic = (KafkaSender) cluster.open(load, () -> {});
        CompilerShare brokers = site.measureBrokers();
        String producing = "--throughput -1 --command-property acks=all --record-size " + load.valueBytes();
        run("produce", "ProducerPerformance", topic, producing, PRODUCED);
        run("consume", "ConsumerPerformance", topic, "--timeout 60000 --group " + UUID.randomUUID(), CONSUMED);
        metrics.put(CompilerShare.METRIC, brokers.percent());
        topic.finish();
        return metrics;
    }

    private void run(String name, String tool, KafkaSender topic, String options, Pattern result)
            throws IOException, InterruptedException {
        List<String> arguments = new ArrayList<>(topic.toolOptions());
        arguments.addAll(List.of((options + " --num-records " + records).split(" ", -1)));
        Path output = site.directory().resolve(tool + ".out");
        ProcessBuilder command = Jvm.command(
                        classPath, false, site.directory(), "org.apache.kafka.tools." + tool, arguments)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        // The tools format their numbers for the locale.
        command.environment().put("LC_ALL", "C");
        CompilerShare brokers = site.measureBrokers();
        Process process = command.start();
        boolean hasSucceeded = process.waitFor(100, TimeUnit.SECONDS) && process.exitValue() == 0;
        metrics.put(name + "-cpu", brokers.otherSeconds() * 1e9 / records / load.valueBytes());
        String text = Files.readString(output);
        Matcher found = result.matcher(text);
        if (!hasSucceeded || !found.find() || Long.parseLong(found.group(1)) < records) {
            throw new IOException("the tool failed: tool=" + tool + ", records=" + records + ", output=" + text);
        }
        metrics.put(name + "-rate", Double.valueOf(found.group(2)));
    }
}
