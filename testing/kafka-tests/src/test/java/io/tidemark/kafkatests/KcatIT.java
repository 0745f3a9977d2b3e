package io.tidemark.kafkatests;

import static io.tidemark.kafkatests.Clients.sorted;
import static io.tidemark.kafkatests.Clients.values;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.junit.TidemarkCluster;
import io.tidemark.security.ScramCredentialsFile;
import io.tidemark.security.internal.DevelopmentCa;
import io.tidemark.testing.OptionalProgram;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** librdkafka, through the kcat on the PATH. */
@Tag("slow")
class KcatIT {
    @RegisterExtension
    static final TidemarkCluster CLUSTER =
            TidemarkCluster.builder().brokers(3).setting("lanes", "2").build();

    @TempDir
    Path directory;

    @BeforeEach
    void requireKcat() {
        OptionalProgram.require("kcat", "install it (Debian: apt-get install kcat)");
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
    void writesAndReadsEveryCodec(String codec) throws Exception {
        CLUSTER.client().admin().createTopic(codec, 1, 3);
        kcat(CLUSTER, "-P -t " + codec + " -X compression.codec=" + codec, values(0, 300))
                .lines();
        assertEquals(
                values(0, 300),
                kcat(CLUSTER, "-C -e -X check.crcs=true -t " + codec, List.of()).lines());
        assertEquals(values(0, 300), Clients.storedValues(CLUSTER, codec));
        assertEquals(codec, Clients.storedCodec(CLUSTER, codec));
    }

    @Test
    void aGroupResumesFromItsCommits() throws Exception {
        CLUSTER.client().admin().createTopic("jobs", 4, 3);
        for (List<String> jobs : List.of(values(0, 40), values(40, 80))) {
            List<String> keyed = jobs.stream().map(job -> job + ":" + job).toList();
            kcat(CLUSTER, "-P -t jobs -K : -X enable.idempotence=true", keyed).lines();
            Result read = kcat(CLUSTER, "-e -K : -X auto.offset.reset=earliest -G workers jobs", List.of());
            assertEquals(sorted(keyed), sorted(read.lines()));
        }
    }

    @Test
    void commitsATransactionAndSkipsAbortedOnes() throws Exception {
        CLUSTER.client().admin().createTopic("bills", 1, 3);
        try (var producer = Clients.producer(CLUSTER, "transactional.id=java")) {
            producer.initTransactions();
            for (int i = 0; i < 6; i++) {
                producer.beginTransaction();
                for (String value : values(10 * i, 10 * i + 10)) {
                    producer.send(new ProducerRecord<>("bills", value)).get();
                }
                if (i == 2 || i == 5) {
                    producer.commitTransaction();
                } else {
                    producer.abortTransaction();
                }
            }
        }
        kcat(CLUSTER, "-P -t bills -X transactional.id=kcat", values(60, 70)).lines();

        List<String> committed =
                Stream.concat(values(20, 30).stream(), values(50, 70).stream()).toList();
        for (String bytes : List.of("700", "1000000")) {
            assertEquals(
                    committed,
                    kcat(CLUSTER, "-C -c 30 -t bills -X max.partition.fetch.bytes=" + bytes, List.of())
                            .lines());
        }
    }

    @Test
    void readsARestoredCompactedTopicToItsEnd() throws Exception {
        RestoredTopic topic = RestoredTopic.create(CLUSTER, Files.createDirectories(directory.resolve("backup")));
        for (String options : RestoredTopic.READS) {
            Result read = kcat(
                    CLUSTER,
                    "-C -e -f %p:%o:%k:%s\\n -X check.crcs=true -t " + RestoredTopic.NAME + " -X "
                            + options.replace(" ", " -X "),
                    List.of());
            assertEquals(topic.records(), sorted(read.lines()), options);
            topic.endOffsets()
                    .forEach((partition, end) ->
                            assertTrue(read.errors().contains("[" + partition + "] at offset " + end), read.errors()));
        }
    }

    @Test
    void logsInWithEveryMechanismOverTls() throws Exception {
        DevelopmentCa ca = DevelopmentCa.create(directory);
        Path users = directory.resolve("users");
        ScramCredentialsFile.at(users).put("alice", "correct-password".toCharArray());
        try (var secure = TidemarkCluster.builder()
                .setting("ssl.keystore.location", ca.issue("broker").toString())
                .setting("ssl.truststore.location", ca.trustStore().toString())
                .setting("sasl.credentials.file", users.toString())
                // librdkafka 2.0 does not match IP addresses against a certificate.
                .setting("kafka.advertised.host", "localhost")
                .topic("secrets", 1)
                .build()
                .start()) {
            String login = " -X security.protocol=SASL_SSL -X ssl.ca.location="
                    + ca.trustStore().getFileName()
                    + " -X sasl.username=alice -X sasl.mechanism=";
            String password = " -X sasl.password=correct-password";
            kcat(secure, "-P -t secrets" + login + "SCRAM-SHA-256" + password, values(0, 300))
                    .lines();
            Result rejected =
                    kcat(secure, "-P -t secrets" + login + "PLAIN -X sasl.password=wrong", List.of("rejected"));
            assertNotEquals(0, rejected.exitCode());
            assertTrue(rejected.errors().contains("SASL authentication error"), rejected.errors());
            for (String mechanism : List.of("SCRAM-SHA-512", "PLAIN")) {
                assertEquals(
                        values(0, 300),
                        kcat(secure, "-C -e -t secrets" + login + mechanism + password, List.of())
                                .lines());
            }
        }
    }

    private record Result(int exitCode, List<String> output, String errors) {
        /** Returns the output of a run that must have succeeded. */
        List<String> lines() {
            assertEquals(0, exitCode, errors);
            return output;
        }
    }

    private Result kcat(TidemarkCluster cluster, String arguments, List<String> input) throws Exception {
        String line = "kcat -m 60 -X broker.address.family=v4 -X fetch.wait.max.ms=20 -b " + cluster.kafkaAddresses()
                + " " + arguments;
        Path output = directory.resolve("output");
        Path errors = directory.resolve("errors");
        Process process = new ProcessBuilder(line.split(" ", -1))
                .directory(directory.toFile())
                .redirectInput(Files.write(directory.resolve("input"), input).toFile())
                .redirectOutput(output.toFile())
                .redirectError(errors.toFile())
                .start();
        try {
            boolean hasEnded = process.waitFor(Clients.WAIT.toSeconds(), TimeUnit.SECONDS);
            assertTrue(hasEnded, line + " timed out: " + Files.readString(errors));
            return new Result(process.exitValue(), Files.readAllLines(output), Files.readString(errors));
        } finally {
            process.destroyForcibly();
        }
    }
}
