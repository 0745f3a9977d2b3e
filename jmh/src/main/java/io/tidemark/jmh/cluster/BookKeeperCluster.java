package io.tidemark.jmh.cluster;

import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.client.api.BookKeeper;
import org.apache.bookkeeper.client.api.DigestType;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.jspecify.annotations.Nullable;

/**
 * Three bookie JVMs, with the client and ZooKeeper in this one. A ledger stands for a partition. An entry is
 * acknowledged when all three bookies have fsynced their journal, as Tidemark waits for its whole ISR.
 */
final class BookKeeperCluster implements RunningCluster {
    /** The client sends each entry on its own, so an application batches. This is Kafka's {@code batch.size}. */
    private static final int BULK_ENTRY_BYTES = 16 << 10;

    /** The client has no back pressure. This is Kafka's {@code buffer.memory}. */
    private static final int ENTRIES_IN_FLIGHT_MAX = (32 << 20) / BULK_ENTRY_BYTES;

    private final BookKeeper client;

    BookKeeperCluster(Site site) throws Exception {
        String metadata = "zk+hierarchical://" + Startup.HOST + ":"
                + LoopbackZooKeeper.start(site.directory()).getClientPort() + "/ledgers";
        BookKeeperAdmin.initNewCluster(new ServerConfiguration().setMetadataServiceUri(metadata));
        for (int id = 0; id < Startup.NODES; id++) {
            Path file = site.directory().resolve(id + ".properties");
            try (Writer writer = Files.newBufferedWriter(file)) {
                bookieProperties(site, metadata, id).store(writer, null);
            }
            site.start(id, BookKeeperCluster.class, "--conf", file.toString());
        }
        client = BookKeeper.newBuilder(new ClientConfiguration().setMetadataServiceUri(metadata))
                .build();
        // A ledger cannot be created before all its bookies have registered.
        Startup.await(
                "all bookies",
                () -> createLedger()
                        .handle((ledger, failure) -> failure == null)
                        .join());
    }

    /** Runs one bookie. */
    public static void main(String[] arguments) {
        Jvm.haltWithParent();
        org.apache.bookkeeper.server.Main.main(arguments);
    }

    private static Properties bookieProperties(Site site, String metadata, int id) {
        Path data = site.dataDirectory(id);
        Properties properties = new Properties();
        properties.setProperty("metadataServiceUri", metadata);
        properties.setProperty("bookiePort", Integer.toString(site.port(id)));
        // Without an interface, a bookie listens on all of them.
        properties.setProperty("listeningInterface", "lo");
        properties.setProperty("advertisedAddress", Startup.HOST);
        properties.setProperty("allowLoopback", "true");
        properties.setProperty("journalDirectories", data.resolve("journal").toString());
        properties.setProperty("ledgerDirectories", data.resolve("ledgers").toString());
        // As in the configuration file of the distribution.
        properties.setProperty("ledgerStorageClass", "org.apache.bookkeeper.bookie.storage.ldb.DbLedgerStorage");
        // Each sample has its own ledgers. Their space must be free again before the disk is full.
        properties.setProperty("journalMaxBackups", "0");
        properties.setProperty("gcWaitTime", "10000");
        return properties;
    }

    private CompletableFuture<WriteHandle> createLedger() {
        return client.newCreateLedgerOp()
                .withEnsembleSize(Startup.NODES)
                .withWriteQuorumSize(Startup.NODES)
                .withAckQuorumSize(Startup.NODES)
                .withDigestType(DigestType.CRC32C)
                .withPassword(new byte[0])
                .execute();
    }

    @Override
    public Sender open(Load load, Runnable onCommit) {
        List<WriteHandle> ledgers = joinAll(Stream.generate(this::createLedger).limit(load.partitions()));
        joinAll(ledgers.stream().map(ledger -> ledger.appendAsync(load.newValue())));
        return new LedgerSender(ledgers, load, onCommit);
    }

    private static <T> List<T> joinAll(Stream<CompletableFuture<T>> futures) {
        return futures.toList().stream().map(CompletableFuture::join).toList();
    }

    private final class LedgerSender implements Sender {
        private final Semaphore freeEntries = new Semaphore(ENTRIES_IN_FLIGHT_MAX);
        private final AtomicLong committed = new AtomicLong();
        private final List<ByteBuffer> entries = new ArrayList<>();
        private final List<WriteHandle> ledgers;
        private final Supplier<byte @Nullable []> keys;
        private final byte[] value;
        private final int recordBytes;
        private final Runnable onCommit;

        LedgerSender(List<WriteHandle> ledgers, Load load, Runnable onCommit) {
            this.ledgers = ledgers;
            this.onCommit = onCommit;
            keys = load.newKeys();
            value = load.newValue();
            recordBytes = load.keyBytes() + value.length;
            int recordsPerEntry = load.isBatched() ? Math.max(1, BULK_ENTRY_BYTES / recordBytes) : 1;
            ledgers.forEach(ledger -> entries.add(ByteBuffer.allocate(recordsPerEntry * recordBytes)));
        }

        @Override
        public void send() throws InterruptedException {
            byte[] key = Objects.requireNonNullElse(keys.get(), new byte[0]);
            int partition = Math.floorMod(Arrays.hashCode(key), ledgers.size());
            if (!entries.get(partition).put(key).put(value).hasRemaining()) {
                append(partition);
            }
        }

        private void append(int partition) throws InterruptedException {
            ByteBuffer entry = entries.get(partition);
            byte[] bytes = new byte[entry.position()];
            entry.flip().get(bytes).clear();
            int records = bytes.length / recordBytes;
            freeEntries.acquire();
            var unused = ledgers.get(partition).appendAsync(bytes).whenComplete((entryId, failure) -> {
                if (failure == null) {
                    committed.addAndGet(records);
                }
                for (int record = 0; record < records; record++) {
                    onCommit.run();
                }
                freeEntries.release();
            });
        }

        @Override
        public void sendAndWait() throws InterruptedException {
            send();
            flush();
        }

        @Override
        public void flush() throws InterruptedException {
            for (int partition = 0; partition < ledgers.size(); partition++) {
                if (entries.get(partition).position() > 0) {
                    append(partition);
                }
            }
            freeEntries.acquire(ENTRIES_IN_FLIGHT_MAX);
            freeEntries.release(ENTRIES_IN_FLIGHT_MAX);
        }

        @Override
        public long finish() {
            joinAll(ledgers.stream().map(WriteHandle::closeAsync));
            joinAll(ledgers.stream()
                    .map(ledger -> client.newDeleteLedgerOp()
                            .withLedgerId(ledger.getId())
                            .execute()));
            return committed.get();
        }
    }
}
