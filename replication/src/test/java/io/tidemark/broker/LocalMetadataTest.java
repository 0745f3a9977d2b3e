package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.coordination.CoordinationConfig;
import io.tidemark.coordination.fixture.Processes;
import io.tidemark.migration.DirectoryInventory;
import io.tidemark.migration.MetadataRebuild;
import io.tidemark.migration.MetadataStore;
import io.tidemark.migration.MigrationOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A broker with {@code local:} keeps its metadata in its data directory. */
class LocalMetadataTest {
    @TempDir
    Path root;

    @Test
    @Tag("slow")
    @Tag("long")
    void shouldKeepTopicsAcrossCloseAbortAndAMoveOfTheDirectory() throws IOException {
        Path first = OS.WINDOWS.isCurrentOs()
                ? root.resolve("my data %20 #1")
                : Path.of("").toAbsolutePath().relativize(root.resolve("my data %20 #1?"));
        try (Broker broker = Broker.start(SingleBroker.config(first).build())) {
            SingleBroker.createAndSend(broker.address());
        }
        try (Broker broker = Broker.start(SingleBroker.config(first).build())) {
            assertEquals(1, SingleBroker.send(broker.address()));
            broker.abort();
        }
        try (Broker broker = Broker.start(
                SingleBroker.config(Files.move(first, root.resolve("moved"))).build())) {
            assertEquals(2, SingleBroker.send(broker.address()));
        }
    }

    @Test
    @Tag("slow")
    void shouldKeepTopicsWhenTheProcessIsKilled() throws Exception {
        Path data = root.resolve("my data");
        Process process = Processes.java(
                        List.of("-XX:TieredStopAtLevel=1"), SmallBrokerMain.class.getName(), data.toString())
                .redirectErrorStream(true)
                .start();
        try {
            String ready = process.inputReader(StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith("address "))
                    .findFirst()
                    .orElseThrow();
            SingleBroker.createAndSend(ready.substring("address ".length()));
        } finally {
            process.destroyForcibly().waitFor();
        }
        assertFalse(Files.exists(data.resolve("tidemark.clean-stop")));
        try (Broker broker = Broker.start(SingleBroker.config(data).build())) {
            assertEquals(1, SingleBroker.send(broker.address()));
        }
    }

    @Test
    @Tag("slow")
    void shouldRejectADirectoryWhoseMetadataWasInMemoryUntilItIsRebuilt() throws IOException {
        try (Broker broker = Broker.start(
                SingleBroker.config(root).coordination("local:memory").build())) {
            SingleBroker.createAndSend(broker.address());
        }
        Path segment = root.resolve("t-0/00000000000000000000.log");
        byte[] before = Files.readAllBytes(segment);

        String text = assertThrows(
                        BrokerStartException.class,
                        () -> Broker.start(SingleBroker.config(root).build()))
                .toString();

        assertTrue(text.contains("whose metadata it does not hold: dataDirectory=" + root), text);
        assertArrayEquals(before, Files.readAllBytes(segment));
        assertTrue(Files.exists(root.resolve("tidemark.clean-stop")));
        assertFalse(Files.exists(root.resolve(LocalMetadata.DIRECTORY)));

        String uri = "local:" + root.toRealPath().resolve("coordination");
        String unquoted = OS.WINDOWS.isCurrentOs() ? text.replace("\"", "") : text;
        assertTrue(unquoted.contains("tidemark metadata rebuild --to " + uri + " " + root.toRealPath()), text);
        try (MetadataStore store = MetadataStore.open(uri, CoordinationConfig.defaults())) {
            MetadataRebuild.from(List.of(DirectoryInventory.scan(root))).writeTo(store, MigrationOptions.defaults());
        }
        try (Broker broker = Broker.start(SingleBroker.config(root).build())) {
            assertEquals(1, SingleBroker.send(broker.address()));
        }
    }
}
