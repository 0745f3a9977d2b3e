package io.tidemark.sim;

import io.tidemark.client.GroupPositions;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerConfig;
import io.tidemark.client.TidemarkException;
import io.tidemark.client.internal.SteppedClient;
import io.tidemark.client.internal.producer.ProducerTransactions;
import io.tidemark.client.internal.producer.Producers;
import io.tidemark.log.TopicPartition;
import io.tidemark.sim.TransactionRules.State;
import io.tidemark.sim.TransactionRules.Transaction;
import io.tidemark.sim.TransactionRules.Write;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A process with a transactional producer, which tells {@link TransactionRules} what it does and learns. */
class TransactionClient extends SimProcess {
    final SteppedClient client;
    final String id;

    private final SimCluster cluster;
    private final TransactionRules rules;
    private final Producer producer;
    private final ProducerTransactions transactions;
    private Transaction transaction;

    /** Clients share the machines of the other clients, and so their network faults. */
    TransactionClient(TransactionWorkload workload, String id, Duration timeout) {
        super(workload.cluster.world(), workload.nextMachine(), "producer " + id);
        this.cluster = workload.cluster;
        this.rules = workload.rules;
        this.id = id;
        client = startClient(cluster);
        TransactionWorkload.TOPICS.forEach(client::follow);
        producer = client.producer(ProducerConfig.builder()
                .transactionalId(id)
                .transactionTimeout(timeout)
                .batchBytes(1024)
                .bufferBytes(256 * 1024)
                .blockTimeout(Duration.ZERO)
                .deliveryTimeout(Duration.ofSeconds(30))
                .build());
        transactions = Producers.transactionsOf(producer);
        transaction = rules.begin();
    }

    /** Returns whether a send can find its partition without waiting. */
    final boolean knowsTopics() {
        List<String> missing = TransactionWorkload.TOPICS.stream()
                .filter(topic -> client.partitions(topic) == null)
                .toList();
        missing.forEach(client::follow);
        return missing.isEmpty();
    }

    final CompletableFuture<Boolean> begin() {
        transaction = rules.begin();
        return transactions.begin();
    }

    final Write send(TopicPartition partition, int key) {
        Write write = transaction.add(partition, key);
        producer.send(
                partition.topic(),
                partition.partition(),
                ByteBuffer.allocate(Integer.BYTES).putInt(key).array(),
                write.value(),
                (position, failure) -> write.offset = position == null ? -1 : position.offset());
        return write;
    }

    final CompletableFuture<Boolean> sendOffsets(GroupPositions positions) {
        return transactions.sendOffsets(positions);
    }

    final CompletableFuture<Boolean> commit() {
        Transaction ending = transaction;
        ending.state = State.COMMITTING;
        return transactions.commit().whenComplete((done, failure) -> {
            if (failure == null) {
                ending.state = State.COMMITTED;
            } else if (failure instanceof TidemarkException known && !known.outcomeUnknown()) {
                ending.state = State.ABORTED;
            }
        });
    }

    final CompletableFuture<Boolean> abort() {
        Transaction ending = transaction;
        return transactions.abort().whenComplete((done, failure) -> {
            if (failure == null) {
                ending.state = State.ABORTED;
            }
        });
    }

    final void kill() {
        die();
        cluster.network().processDied(this);
    }
}
