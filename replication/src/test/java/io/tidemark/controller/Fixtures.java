package io.tidemark.controller;

import io.tidemark.log.replica.shared.FileNames;
import io.tidemark.metadata.image.BrokerRegistration;
import io.tidemark.partition.AcceptedRecords;
import io.tidemark.partition.Durability;
import io.tidemark.partition.PartitionState;
import io.tidemark.partition.RecordLoss;
import io.tidemark.partition.RepairOutcome;
import io.tidemark.partition.Replica;
import io.tidemark.wire.Schema;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Broker registrations and partition states for tests. */
final class Fixtures {
    private Fixtures() {}

    static BrokerRegistration broker(int id, long incarnation, long intactSince) {
        return broker(id, incarnation, intactSince, intactSince);
    }

    static BrokerRegistration broker(int id, long incarnation, long intactSince, long storedSince) {
        return new BrokerRegistration(
                id,
                incarnation,
                intactSince,
                storedSince,
                "host" + id,
                9_000 + id,
                1,
                "",
                "storage-" + id,
                BrokerRegistration.Status.RUNNING,
                Schema.VERSION,
                null,
                0,
                0,
                FileNames.CASE_SENSITIVE,
                /* knowsLostEntries= */ false,
                "",
                null);
    }

    static BrokerRegistration inRack(int id, String rack) {
        return new BrokerRegistration(
                id,
                1,
                1,
                1,
                "host" + id,
                9_000 + id,
                1,
                rack,
                "storage-" + id,
                BrokerRegistration.Status.RUNNING,
                Schema.VERSION,
                null,
                0,
                0,
                FileNames.CASE_SENSITIVE,
                /* knowsLostEntries= */ false,
                "",
                null);
    }

    static BrokerRegistration leaving(BrokerRegistration broker) {
        return new BrokerRegistration(
                broker.broker(),
                broker.incarnation(),
                broker.intactSince(),
                broker.storedSince(),
                broker.host(),
                broker.port(),
                1,
                broker.rack(),
                broker.storageId(),
                BrokerRegistration.Status.LEAVING,
                Schema.VERSION,
                null,
                0,
                0,
                FileNames.CASE_SENSITIVE,
                /* knowsLostEntries= */ false,
                "",
                null);
    }

    static Map<Integer, BrokerRegistration> brokers(BrokerRegistration... registrations) {
        Map<Integer, BrokerRegistration> brokers = new TreeMap<>();
        for (BrokerRegistration registration : registrations) {
            brokers.put(registration.broker(), registration);
        }
        return brokers;
    }

    /** Returns the partition as a repair of release 0.7 holds it, which hides any reassignment. */
    static PartitionState held(PartitionState before) {
        return new PartitionState(
                before.assignment(),
                List.of(),
                List.of(),
                Replica.NONE,
                100_000,
                100_000,
                before.assignment().stream()
                        .map(broker -> new Replica(broker, Replica.LOST))
                        .toList(),
                List.of(),
                before.minIsr(),
                before.durability(),
                1,
                List.of(),
                RecordLoss.NONE,
                Replica.NONE,
                AcceptedRecords.NONE,
                new RepairOutcome(-1, "the repair waits", false, List.of(), Optional.of(before)));
    }

    /** Three replicas on brokers 1, 2, 3, minIsr 2, epoch 4. */
    static PartitionState state(Replica leader, List<Replica> isr, List<Replica> elr) {
        return state(leader, isr, elr, Durability.REPLICATED);
    }

    static PartitionState state(Replica leader, List<Replica> isr, List<Replica> elr, Durability durability) {
        return new PartitionState(
                List.of(1, 2, 3),
                List.of(),
                List.of(),
                leader,
                4,
                9,
                isr,
                elr,
                2,
                durability,
                1,
                List.of(),
                RecordLoss.NONE,
                Replica.NONE,
                AcceptedRecords.NONE,
                RepairOutcome.NONE);
    }
}
