package io.tidemark.tools.compat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.broker.Broker;
import io.tidemark.client.Admin;
import io.tidemark.client.Client;
import io.tidemark.client.ConsumedRecord;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerConfig;
import io.tidemark.client.IsolationLevel;
import io.tidemark.client.OffsetAndMetadata;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TransactionDescription;
import io.tidemark.coordination.Await;
import io.tidemark.log.TopicPartition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * {@code transactions.zip}: Two brokers with committed, aborted and open transactions, one after a clean stop and one
 * after a kill. The key of each record says how its transaction ended, so a test knows which records a committed reader
 * must get. The transactions also commit offsets of a group.
 */
final class SampleTransactions {
    static final String TOPIC = "invoices";
    static final String GROUP = "billing";
    static final String OPEN_ID = "billing-open";
    static final TopicPartition INPUT = new TopicPartition("orders", 0);
    static final List<TopicPartition> PARTITIONS = List.of(new TopicPartition(TOPIC, 0), new TopicPartition(TOPIC, 1));

    /** The group's offset. An aborted transaction and the open one have sent higher ones. */
    static final long COMMITTED_OFFSET = 2;

    private SampleTransactions() {}

    /** Writes both directories, and leaves the second broker running. */
    static void write(Path directory) throws IOException {
        Broker broker = SampleBroker.start(directory.resolve("closed"));
        Client client = write(broker, directory.resolve("closed"));
        // In the other order, the client would abort its open transaction.
        broker.close();
        client.close();
        write(SampleBroker.start(directory.resolve("killed")), directory.resolve("killed"));
    }

    private static Client write(Broker broker, Path directory) throws IOException {
        Client client = Client.connect(broker.address());
        client.admin().createTopic(TOPIC, 2, 1);
        client.admin().createTopic(INPUT.topic(), 1, 1);
        Producer plain = client.producer();
        for (int i = 0; i < 10; i++) {
            Await.value(plain.send(INPUT.topic(), null, ("order-" + i).getBytes(UTF_8)));
        }
        Consumer member = client.consumer(
                ConsumerConfig.builder().groupId(GROUP).enableAutoCommit(false).build());
        member.subscribe(INPUT.topic());
        Await.until(() -> "an order", () -> !member.poll(Duration.ofMillis(100)).isEmpty());

        Producer first = producer(client, "billing-1");
        Producer second = producer(client, "billing-2");
        // Both producers commit and abort, and their transactions overlap.
        for (int round = 0; round < 4; round++) {
            Producer commits = round % 2 == 0 ? first : second;
            Producer aborts = round % 2 == 0 ? second : first;
            begin(aborts, "aborted");
            begin(commits, "committed");
            send(plain, "plain");
            sendOffset(commits, member, COMMITTED_OFFSET);
            commits.commitTransaction();
            send(aborts, "aborted");
            sendOffset(aborts, member, 5);
            aborts.abortTransaction();
        }
        Producer open = producer(client, OPEN_ID);
        begin(open, "committed");
        open.commitTransaction();
        begin(open, "open");
        sendOffset(open, member, 8);
        // The open transaction hides these records, and spans several segments.
        for (int round = 0; round < 4; round++) {
            begin(first, "aborted");
            first.abortTransaction();
            begin(second, "committed");
            second.commitTransaction();
            send(plain, "plain");
            send(open, "open");
        }
        member.closeWithoutCommit();
        Await.until(
                () -> "all markers",
                () -> client.admin().listTransactions().stream()
                        .noneMatch(each -> each.state().startsWith("Prepare")));
        Files.write(directory.resolve("transactions.txt"), describe(client.admin()));
        Files.write(directory.resolve("records.txt"), lines(read(client, IsolationLevel.READ_UNCOMMITTED)));
        return client;
    }

    /** The timeout starts again when the broker starts, so the open transaction does not expire in the stored files. */
    static Producer producer(Client client, String id) {
        return client.producer(ProducerConfig.builder()
                .transactionalId(id)
                .transactionTimeout(Duration.ofHours(7))
                .build());
    }

    static void begin(Producer producer, String outcome) {
        producer.beginTransaction();
        send(producer, outcome);
    }

    private static void send(Producer producer, String outcome) {
        for (TopicPartition partition : PARTITIONS) {
            byte[] value = ("invoice-" + partition.partition()).repeat(15).getBytes(UTF_8);
            Await.value(producer.send(TOPIC, partition.partition(), outcome.getBytes(UTF_8), value));
        }
    }

    private static void sendOffset(Producer producer, Consumer member, long offset) {
        producer.sendOffsets(member.groupPositions().withOffsets(Map.of(INPUT, new OffsetAndMetadata(offset))));
    }

    /** Returns a line for each transactional id. */
    static List<String> describe(Admin admin) {
        List<String> lines = new ArrayList<>();
        for (TransactionDescription listed : admin.listTransactions()) {
            TransactionDescription each = admin.describeTransaction(listed.transactionalId());
            lines.add(each.transactionalId() + " " + each.state() + " " + each.producerId() + " " + each.producerEpoch()
                    + " " + each.timeout() + " " + each.startedAt() + " "
                    + each.partitions().stream().map(Object::toString).sorted().toList());
        }
        return lines;
    }

    /** Reads both partitions up to the end offsets of an isolation level, and sorts by partition and offset. */
    static List<ConsumedRecord> read(Client client, IsolationLevel level) {
        List<ConsumedRecord> records = new ArrayList<>();
        try (Consumer consumer =
                client.consumer(ConsumerConfig.builder().isolationLevel(level).build())) {
            consumer.assign(PARTITIONS);
            Map<TopicPartition, Long> ends = consumer.endOffsets(PARTITIONS);
            Await.until(() -> "the offsets " + ends, () -> {
                records.addAll(consumer.poll(Duration.ofMillis(10)));
                return PARTITIONS.stream().allMatch(partition -> consumer.position(partition) >= ends.get(partition));
            });
        }
        records.sort(Comparator.comparingInt(ConsumedRecord::partition).thenComparingLong(ConsumedRecord::offset));
        return records;
    }

    static List<String> lines(List<ConsumedRecord> records) {
        return records.stream().map(SampleCluster::line).toList();
    }
}
